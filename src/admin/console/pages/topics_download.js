// Saves a whole payload as a file, also if the page has only its beginning.
import { Button, Notice, ask, download, html, sentence, useState, useStream } from '../kit.js';

const FILE_NAME = 'payload.bin';

export const payloadBytes = ({ payload, payload_base64: binary }) => (binary === undefined
  ? new TextEncoder().encode(payload) : Uint8Array.from(atob(binary), (one) => one.charCodeAt(0)));

// The broker keeps a whole payload only if it is retained. Otherwise the button waits for the next.
export function DownloadPayload({ message, isCut }) {
  const { topic, retain } = message;
  const [isWaiting, setWaiting] = useState(false);
  const saveFile = (whole) => download(FILE_NAME, payloadBytes(whole));
  let isSaved = false;  // More rows may arrive before the stream is closed.
  const { error } = useStream(isWaiting ? 'subscribe' : null, { filter: [topic] }, (rows) => {
    const next = rows.find((row) => row.topic === topic && !row.retain);
    if (!next || !isWaiting || isSaved) return;
    isSaved = true;
    setWaiting(false);
    saveFile(next);
  });
  if (isWaiting || (isCut && !retain)) {
    return html`<${Button} small icon=${isWaiting ? 'close' : 'download'} onClick=${() => setWaiting(!isWaiting)}>
      ${isWaiting ? 'Stop waiting for the next message' : 'Download the next message'}<//>
      ${error && html`<${Notice} tone="bad">${sentence(error)}<//>`}`;
  }
  return html`<${Button} small icon="download" onClick=${async () => saveFile(isCut ? (await ask('retained get', { topic }))[0] : message)}>
    ${isCut ? 'Download the retained message' : 'Download'}<//>`;
}
