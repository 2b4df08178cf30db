// Certificates: what the TLS listeners present to devices, and the CA that devices must trust.
import {
  Badge, Button, Card, Dialog, Empty, Facts, Field, Form, Loaded, Notice, Page, Upload,
  ago, ask, day, download, harmless, html, may, openDialog, save, sentence, useCommand, useDraft,
} from '../kit.js';

const SOON_MS = 30 * 86_400_000;
const PEM_FILES = '.pem,.crt,.cer,.key';
const NO_UPLOAD = { cert: '', key: '', port: '', pkcs12: null, passphrase: '' };

const commonName = (subject) => harmless(/(?:^|,)CN=((?:\\.|[^,])+)/.exec(subject)?.[1] ?? subject);
const spaced = (name) => harmless(name).replace(/(?<!\\),/g, ', ');
const isConsole = ({ listener }) => listener.startsWith('https:');
const isReplaceable = (row) => row.item && !row.managed && !isConsole(row);

// Returns one list of listeners for each certificate.
function byCertificate(rows) {
  const groups = new Map();
  for (const row of rows) groups.set(row.fingerprint, [...(groups.get(row.fingerprint) ?? []), row]);
  return [...groups.values()];
}

function Validity({ valid, expires_at: end }) {
  if (end < Date.now()) return html`<${Badge} tone="bad">Expired<//>`;
  if (!valid) return html`<${Badge} tone="bad">Not valid yet<//>`;
  return end < Date.now() + SOON_MS ? html`<${Badge} tone="warn">Expires soon<//>` : html`<${Badge} tone="good">Valid<//>`;
}

function Replace({ listeners, close }) {
  const [{ cert, key, port, pkcs12, passphrase }, setUpload, discard] = useDraft('certificate upload', NO_UPLOAD);
  const setter = (name) => (value) => setUpload((old) => ({ ...old, [name]: value }));
  const leave = () => { discard(); close(); };  // The draft holds a private key.
  const hasKey = cert.includes('PRIVATE KEY');
  const choose = async (text, name, file) => {
    if (!/\.(p12|pfx)$/i.test(name)) return setUpload((old) => ({ ...old, cert: text, pkcs12: null }));
    const characters = Array.from(new Uint8Array(await file.arrayBuffer()), (byte) => String.fromCharCode(byte));
    return setter('pkcs12')({ name, base64: btoa(characters.join('')) });
  };
  const review = async () => {
    const files = pkcs12 ? { pkcs12_base64: pkcs12.base64, ...(passphrase && { passphrase }) }
      : { cert_pem: cert, key_pem: key || cert };
    const args = { ...files, ...(port && { port: Number(port) }) };
    const saved = await save('tls set', args, { title: 'Replace the certificate', submit: 'Replace certificate',
      done: 'The certificate was replaced.', extra: html`<p class="muted">Connected devices stay connected. New
        connections get the new certificate, so each device must trust its CA.</p>` })
      .catch((error) => { throw new Error(error.message.replace(/\bthe (key|certificate) file: (?=is |has )/, 'The $1 file ')); });
    if (saved) leave();
  };
  const choices = [['', 'All listeners'], ...listeners.map((row) => [String(row.port), row.listener])];
  return html`<${Dialog} title="Upload a certificate" wide onClose=${leave}>
    <${Form} submit="Review" onSubmit=${review} onCancel=${leave}>
      ${!pkcs12 && html`
        <${Field} label="Certificate" type="textarea" mono required value=${cert} onInput=${setter('cert')}
          placeholder="-----BEGIN CERTIFICATE-----"
          hint="In PEM: the server's certificate, followed by those of its CAs. Or choose a .pfx or .p12 file." />`}
      <div><${Upload} small label="Choose the certificate file" accept=${`${PEM_FILES},.p12,.pfx`} onText=${choose} /></div>
      ${pkcs12 ? html`
        <${Field} label=${`Passphrase of ${pkcs12.name}`} type="password" value=${passphrase} onInput=${setter('passphrase')} />`
    : html`
        <${Field} label="Private key" type="textarea" mono required=${!hasKey} value=${key} onInput=${setter('key')}
          hint=${hasKey ? 'The text above includes a key, so this may stay empty.' : 'In PEM, without a pass phrase.'} />
        <div><${Upload} small label="Choose the key file" accept=${PEM_FILES} onText=${setter('key')} /></div>`}
      ${listeners.length > 1 && html`
        <${Field} label="Use it for" options=${choices} value=${port} onInput=${setter('port')} />`}<//><//>`;
}

function Certificate({ listeners }) {
  const [first] = listeners;
  const downloadCa = async () => download('ca.crt', (await ask('tls ca', { port: first.port }))[0].pem);
  const warnings = [...new Set(listeners.flatMap((row) => row.warnings))];
  const managed = listeners.find((row) => row.managed)?.managed;
  return html`<${Card} title=${commonName(first.subject) || harmless(first.names[0])}
      badge=${html`<${Validity} ...${first} />`}
      actions=${first.has_ca && html`<${Button} small icon="download" onClick=${downloadCa}>Download CA certificate<//>`}>
    ${warnings.map((text) => html`<${Notice} tone="warn">${sentence(text)}<//>`)}
    <${Facts} items=${[
    ['Valid for', harmless(first.names.join(', '))],
    ['Expires', `${day(first.expires_at)} (${ago(first.expires_at)})`],
    ['Used by', listeners.map((row) => (isConsole(row) ? 'this console' : harmless(row.listener))).join(', ')],
    ['Subject', spaced(first.subject)],
    ['Issued by', spaced(first.issuer)],
    ['SHA-256 fingerprint', html`<span class="mono">${first.fingerprint}</span>`]]} />
    <p class="muted small">${first.has_ca ? 'Devices need the CA certificate to verify the broker. '
    : 'The file does not include the root CA. Devices usually know a public CA; get a private one from its owner. '}
      ${managed && sentence(managed)}
      ${listeners.every((row) => !row.item) && html`This file is not shared: replace
        ${' '}<code>${harmless(first.certificate)}</code> on each node, and reload.`}</p><//>`;
}

export function Certificates() {
  const result = useCommand('tls list');
  const listeners = result.rows?.filter(isReplaceable) ?? [];
  const upload = () => { openDialog((close) => html`<${Replace} listeners=${listeners} close=${close} />`); };
  return html`<${Page} title="Certificates" description="How the broker proves its identity to devices that use TLS."
      actions=${may('tls set') && listeners.length > 0 && html`
        <${Button} primary icon="upload" onClick=${upload}>Upload certificate<//>`}>
    <${Loaded} of=${result}>${({ rows }) => (rows.length > 0
    ? byCertificate(rows).map((group) => html`<${Certificate} key=${group[0].fingerprint} listeners=${group} />`)
    : html`<${Card}><${Empty} icon="certificates" title="No listener has a certificate" text=${html`To use TLS, add
      ${' '}<code>listener = mqtts://0.0.0.0:8883?cert=FILE&key=FILE</code> to tandemq.conf on each node, and restart.
      You can then replace the certificate here.`} /><//>`)}<//><//>`;
}
