// A payload as Sparkplug metrics, formatted JSON, text or hex, and the numbers in it that can be plotted.
import { Copy, Segments, bytes, harmless, html, shorten, useMemo, useState } from '../kit.js';
import { DownloadPayload, payloadBytes } from './topics_download.js';
import { metricLines, metricsNote } from './topics_sparkplug.js';

const JSON_VALUES_MAX = 2000;  // A larger document is shown as text.
const STRING_MAX = 2000;
const INDENT_MAX = 20;
const HEX_BYTES_MAX = 4096;
const HEX_ROW = 16;

// Keeps a number as it was written, because a 64-bit integer does not survive JSON.parse.
class Numeral {
  constructor(value, source) { Object.assign(this, { value, source }); }
}

// Returns the lines of a JSON text, or null if it is none. A line that can be plotted has `number`,
// and `field`, which is '' if the whole payload is that number.
export function jsonLines(text) {
  const lines = [];
  const add = (value, depth, label, field, comma) => {
    const line = { depth, label, comma };
    if (value instanceof Numeral) return lines.push({ ...line, field, text: value.source, number: value.value });
    if (typeof value === 'boolean') return lines.push({ ...line, field, text: String(value), number: Number(value) });
    if (value === null || typeof value === 'string') return lines.push({ ...line, text: JSON.stringify(value), isText: value !== null });
    const isList = Array.isArray(value);
    const entries = Object.entries(value);
    if (entries.length === 0) return lines.push({ ...line, text: isList ? '[]' : '{}' });
    lines.push({ depth, label, text: isList ? '[' : '{' });
    entries.forEach(([key, one], at) => {
      const step = /^[a-z_]\w*$/i.test(key) ? `${field && '.'}${key}` : `[${isList ? key : JSON.stringify(key)}]`;
      add(one, depth + 1, isList ? '' : `${JSON.stringify(key)}: `, field + step, at < entries.length - 1);
    });
    return lines.push({ depth, comma, text: isList ? ']' : '}' });
  };
  let values = 0;
  try {
    add(JSON.parse(text, (_, value, context) => {
      if (++values > JSON_VALUES_MAX) throw new RangeError('too many values');
      return typeof value === 'number' ? new Numeral(value, context?.source ?? String(value)) : value;
    }), 0, '', '', false);
    return lines;
  } catch {
    // Devices also write numbers that JSON forbids, such as "+21.5" and "007".
    const isNumber = /^\s*[+-]?\d*\.?\d+\s*$/.test(text?.length < 40 ? text : '');
    return isNumber ? [{ depth: 0, field: '', text: text.trim(), number: Number(text) }] : null;
  }
}

function hexText(data) {
  const rows = [];
  for (let at = 0; at < Math.min(data.length, HEX_BYTES_MAX); at += HEX_ROW) {
    const row = [...data.subarray(at, at + HEX_ROW)];
    const hex = row.map((one) => one.toString(16).padStart(2, '0')).join(' ');
    const text = row.map((one) => (one >= 32 && one < 127 ? String.fromCharCode(one) : '.')).join('');
    rows.push(`${at.toString(16).padStart(4, '0')}  ${hex.padEnd(3 * HEX_ROW)} ${text}`);
  }
  return rows.join('\n');
}

const JsonView = ({ lines, plotted, onPlot }) => lines.map(({ depth, label, text, field, isText, comma, remark }) => html`
  <span class="json-line">${'  '.repeat(Math.min(depth, INDENT_MAX))}${harmless(shorten(label ?? '', STRING_MAX))}${
  field === undefined ? html`<span class=${isText ? 'json-text' : null}>${harmless(shorten(text, STRING_MAX))}</span>`
    : html`<button type="button" class="json-number" aria-pressed=${String(plotted.includes(field))}
        title=${`Plot ${harmless(shorten(field, STRING_MAX)) || 'the value'}`} onClick=${() => onPlot(field)}>${text}</button>`
}${comma && ','}${remark && html`<span class="muted">${`  ${remark}`}</span>`}</span>`);

export function Value({ message, plotted, onPlot }) {
  const [chosen, setChosen] = useState(null);
  const data = useMemo(() => payloadBytes(message), [message]);
  const isCut = data.length < message.payload_bytes;
  const lines = useMemo(() => metricLines(message.sparkplug) ?? (isCut ? null : jsonLines(message.payload)), [message]);
  const structured = message.sparkplug ? 'Sparkplug' : 'JSON';
  const note = message.sparkplug && metricsNote(message.sparkplug);
  if (message.payload_bytes === 0) return html`<p class="muted">The payload is empty.</p>`;
  const views = [lines && structured, message.payload !== undefined && 'Text', 'Hex'].filter(Boolean);
  const view = views.includes(chosen) ? chosen : views[0];
  const shown = view === 'Hex' ? Math.min(data.length, HEX_BYTES_MAX) : data.length;
  return html`<div class="row"><${Segments} label="Format" options=${views} value=${view} onInput=${setChosen} />
      ${message.payload !== undefined && html`<${Copy} text=${message.payload} />`}
      <${DownloadPayload} message=${message} isCut=${isCut} /></div>
    <pre class=${`code topic-value as-${view.toLowerCase()}`} tabindex="0" role="group" aria-label="Payload">${
  view === structured ? html`<${JsonView} lines=${lines} plotted=${plotted} onPlot=${onPlot} />`
    : view === 'Text' ? message.payload.split(/\r?\n/).map(harmless).join('\n') : hexText(data)}</pre>
    ${shown < message.payload_bytes && html`<p class="muted small">These are the first ${bytes(shown)} of
      ${' '}${bytes(message.payload_bytes)}.${isCut && !message.retain && ' The broker has not kept the rest.'}</p>`}
    ${view === structured && note && html`<p class="muted small">${note}</p>`}
    ${view === structured && plotted.length === 0 && lines.some(({ field }) => field)
    && html`<p class="muted small">Click a number to plot it.</p>`}`;
}
