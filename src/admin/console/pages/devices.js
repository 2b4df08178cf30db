// Devices: connected and offline clients in one list, and the busiest ones.
import './devices.css';
import {
  Badge, DeviceLink, Page, Segments, Table, Tabs, capital, count, html, link, sentence, useCommand, useDraft,
} from '../kit.js';
import { Device } from './device.js';
import { FirstDevice } from './devices_first.js';

const BUSIEST = 50;
const STATES = [['', 'All'], ['connected', 'Connected'], ['offline', 'Offline']];
const NAME = { key: 'client', title: 'Device', render: (row) => html`<${DeviceLink} client=${row.client} />` };

const COLUMNS = [
  NAME,
  { key: 'state', title: 'State', render: ({ state }) => html`
    <${Badge} tone=${state === 'connected' ? 'good' : undefined}>${capital(state)}<//>` },
  { key: 'since_at', title: 'Since', show: 'ago' },
  { key: 'user', title: 'User' },
  { key: 'address', title: 'Address', mono: true, minor: true },
  { key: 'last_seen_at', title: 'Last seen', show: 'ago', minor: true },
  { key: 'subscriptions', title: 'Subscriptions', show: 'count', minor: true },
  { key: 'queued', title: 'Queued', show: 'count', render: ({ queued }) => (queued > 0 ? html`<b>${count(queued)}</b>` : '–') },
  { key: 'reason', title: 'Why it left', sort: false, wide: true,
    render: ({ reason }) => (reason ? html`<span class="muted">${capital(sentence(reason))}</span>` : '–') },
];

function All() {
  const [state, setState] = useDraft('devices state', '');
  const empty = state ? { title: `No device is ${state}` }
    : { title: 'No devices yet', text: 'Each MQTT client appears here when it connects, and stays after it leaves.' };
  const { record: details } = useCommand('status', {}, { every: 0 });
  return html`<${FirstDevice} details=${details} />
  <${Table} command="devices list" args=${state ? { state } : {}} label="Devices" rowKey="client"
    search="Search devices" columns=${COLUMNS} order=${{ key: 'client' }} empty=${{ icon: 'devices', ...empty }}
    toolbar=${html`<${Segments} label="State" options=${STATES} value=${state} onInput=${setState} />`} />`;
}

const Share = ({ share_percent: percent }) => html`
  <span class="share"><i><i style=${{ width: `${percent}%` }} /></i>${percent} %</span>`;

const Busiest = () => html`<${Table} command="clients top" args=${{ limit: BUSIEST }} label="Busiest devices"
  rowKey="client" columns=${[NAME, { key: 'share_percent', title: 'Share of all messages', render: Share },
    { key: 'in_per_s', title: 'Published/s', show: 'count' }, { key: 'out_per_s', title: 'Delivered/s', show: 'count' },
    { key: 'bytes_per_s', title: 'Payload/s', show: 'bytes' }]}
  empty=${{ icon: 'plot', title: 'All quiet', text: 'No message was sent in the last second.' }} />`;

export function Devices({ path: [view, client] }) {
  if (view === 'client' && client) return html`<${Device} key=${client} client=${client} />`;
  const isBusiest = view === 'busiest';
  return html`<${Page} title="Devices" description="Every MQTT client that is connected, or was recently.">
    <${Tabs} tabs=${[{ label: 'All devices', href: link('devices'), current: !isBusiest },
    { label: 'Busiest', href: link('devices', 'busiest'), current: isBusiest }]} />
    <${isBusiest ? Busiest : All} /><//>`;
}
