// Converts between the text of one bridge (docs/reference/bridges.md) and the draft that the form edits.
export const STORED = '(stored)';
export const NEW_TOPIC = { filter: '', direction: 'out', qos: '1', local: '', remote: '', demand: false };
export const NEW_BRIDGE = { name: '', addresses: [''], topics: [NEW_TOPIC], values: {}, order: [] };

function parseTopic(raw) {
  const words = [...raw.matchAll(/"([^"]*)"?|\S+/g)].map((found) => found[1] ?? found[0]);
  const demand = words.length > 3 && words.at(-1) === 'demand' && !raw.endsWith('"');
  const [filter, direction, qos, local = '', remote = ''] = demand ? words.slice(0, -1) : words;
  return { filter, direction, qos, local, remote, demand, raw };
}

// A line that was not edited keeps its spelling, so that the diff does not show it.
function topicText({ filter, direction, qos, local, remote, demand, raw }) {
  const word = (text) => (text === '' || text === 'demand' || /\s/.test(text) ? `"${text}"` : text);
  return raw ?? [word(filter), direction, qos, ...(local || remote ? [word(local), word(remote)] : []),
    ...(demand && direction === 'in' ? ['demand'] : [])].join(' ');
}

// Returns the bridge `name` among the lines of `bridge settings`, or null.
export function parseBridge(lines, name) {
  const first = lines.indexOf(`[${name}]`);
  if (first < 0) return null;
  const bridge = { name, addresses: [], topics: [], values: {}, order: [] };
  for (const line of lines.slice(first + 1)) {
    if (line.startsWith('[')) break;
    const [, key, value] = /^(\S+) = (.*)$/s.exec(line);
    if (key === 'address') bridge.addresses.push(value);
    else if (key === 'topic') bridge.topics.push(parseTopic(value));
    else bridge.values[key] = value;
    if (!bridge.order.includes(key)) bridge.order.push(key);
  }
  return bridge;
}

// Leaves out empty values, which then have their defaults.
export function bridgeText({ name, addresses, topics, values, order }) {
  const all = { address: addresses, ...values, topic: topics.map(topicText) };
  const lines = [...new Set([...order, ...Object.keys(all)])].flatMap((key) => [all[key] ?? '']
    .flat().filter((value) => value.trim()).map((value) => `${key} = ${value.trim()}`));
  return [`[${name}]`, ...lines, ''].join('\n');
}

// Returns whether the draft connects only to the stored servers, and trusts the same CA. Only then
// does the broker keep the stored password.
export const hasSameServers = (draft, stored) => (draft.values['tls.ca'] || '') === (stored.values['tls.ca'] || '')
  && draft.addresses.every((address) => !address.trim() || stored.addresses.includes(address.trim()));

// Returns the PEM blocks of this kind in base64. One file may hold a certificate and its key.
export function pemValue(text, kind) {
  const blocks = text.match(new RegExp(`-----BEGIN [A-Z ]*${kind}-----[ -~\\s]*?-----END [A-Z ]*${kind}-----`, 'g'));
  if (!blocks) throw new Error(`This file has no ${kind.toLowerCase()} in PEM format.`);
  return btoa(`${blocks.join('\n')}\n`);
}
