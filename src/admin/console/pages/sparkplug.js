// Sparkplug: the host applications, and the edge nodes with their devices.
import './sparkplug.css';
import {
  Badge, Card, DeviceLink, Empty, Loaded, Notice, Page, Table, capital, count, harmless, html, sentence, shorten,
  useCommand,
} from '../kit.js';

const ROWS_MAX = 5000;
const NAME_MAX = 100;
const TONES = { online: 'good', connected: 'warn', vanished: 'bad', offline: 'bad' };

const STATE = { key: 'state', title: 'State', sort: false,
  render: ({ state }) => html`<${Badge} tone=${TONES[state]}>${capital(state)}<//>` };
const SINCE = { key: 'since_at', title: 'Since', show: 'ago', sort: false };
const CLIENT = { key: 'client', title: 'MQTT client', sort: false,
  render: ({ kind, client }) => (client && kind !== 'device' ? html`<${DeviceLink} client=${client} />` : '–') };

// A device follows its node in the broker's order, so the columns do not sort.
const NAME = { key: 'name', title: 'Name', sort: false, render: ({ kind, name }) => (kind === 'device'
  ? html`<span class="edge-device" title=${harmless(name)}>${harmless(shorten(name.split('/').at(-1), NAME_MAX))}</span>`
  : html`<strong>${harmless(shorten(name, NAME_MAX))}</strong>`) };
const NODE_COLUMNS = [NAME, STATE, SINCE, ...[
  { key: 'data_at', title: 'Last data', show: 'ago' }, { key: 'birth_at', title: 'Last birth', show: 'ago', minor: true },
  { key: 'birth_seen_by', title: 'Birth seen by', minor: true },
  { key: 'gaps', title: 'Gaps', show: 'count' }, { key: 'rebirths', title: 'Rebirths', show: 'count', minor: true },
].map((column) => ({ ...column, sort: false })), CLIENT];

function online(rows, kind, noun) {
  const all = rows.filter((row) => row.kind === kind);
  return `${count(all.filter((row) => row.state === 'online').length)} of ${count(all.length)} ${noun}`;
}

function Plant({ rows, notes }) {
  if (rows.length === 0) {
    return html`<${Card}><${Empty} icon="sparkplug" title="No Sparkplug traffic yet"
      text="Hosts, edge nodes and devices appear here when they publish below spBv1.0. Nothing has to be enabled." /><//>`;
  }
  const keyOf = ({ kind, name }) => `${kind} ${name}`;
  return html`${notes.map((note) => html`<${Notice}>${sentence(note)}<//>`)}
    ${rows.length >= ROWS_MAX && html`<${Notice} tone="warn">Only the first ${count(ROWS_MAX)} entries are shown.<//>`}
    <${Card} title="Host applications" description=${`${online(rows, 'host', 'hosts')} online`} flush>
      <${Table} rows=${rows.filter((row) => row.kind === 'host')} label="Hosts" rowKey=${keyOf}
        columns=${[NAME, STATE, SINCE, CLIENT]} empty=${{ icon: 'server', title: 'No host has published its state' }} /><//>
    <${Card} title="Edge nodes and their devices" flush
        description=${`${online(rows, 'node', 'nodes')} and ${online(rows, 'device', 'devices')} online`}>
      <${Table} rows=${rows.filter((row) => row.kind !== 'host')} label="Edge nodes" rowKey=${keyOf}
        search="Search nodes and devices" columns=${NODE_COLUMNS}
        empty=${{ icon: 'sparkplug', title: 'No edge node has published a birth' }} /><//>`;
}

export function Sparkplug() {
  const listed = useCommand('sparkplug', { limit: ROWS_MAX });
  return html`<${Page} title="Sparkplug" description="The Sparkplug B hosts, edge nodes and devices that the broker has seen.">
    <${Loaded} of=${listed}>${(result) => html`<${Plant} ...${result} />`}<//><//>`;
}
