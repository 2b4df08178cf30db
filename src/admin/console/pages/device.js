// The page of one device: why it did not get a message, its subscriptions and queue, and a live trace.
import {
  Badge, Button, Card, Empty, Facts, Loaded, Notice, Page, Segments, Sentence, Table, Time, TopicLink, bytes,
  capital, cell, confirm, count, go, harmless, html, link, may, plural, run, sentence, shorten, timelineLink, toast,
  useCommand, useState, useStream,
} from '../kit.js';
import { dropReason } from './problems.js';

const NAME_MAX = 200;
const PAYLOAD_MAX = 200;
const TRACE_ROWS = 100;
const TOPIC = { key: 'topic', title: 'Topic', render: (row) => (row.topic ? html`<${TopicLink} topic=${row.topic} />` : '–') };

function Actions({ client, name, session }) {
  const button = (label, command, text, done, force) => may(command) && html`
    <${Button} danger=${command !== 'clients kick'} onClick=${() => confirm({ title: `${label}?`, submit: label, text,
    danger: true, action: async () => done((await run(command, { client, force }))[0]) })}>${label}<//>`;
  return html`
    ${session.connected && button('Disconnect', 'clients kick',
    `The broker closes the connection of ${name} and publishes its will. The device may reconnect at once.`,
    () => toast('The device was disconnected.'))}
    ${session.queued > 0 && button('Purge queue', 'queue purge',
    `${name} will never receive the messages in its queue (now ${count(session.queued)}).`,
    ({ purged }) => toast(`Deleted ${plural(purged, 'message')}.`), true)}
    ${button('Delete session', 'sessions delete',
    `${name} is disconnected, and loses its subscriptions and its queued messages (now ${count(session.queued + session.inflight)}).`,
    () => { toast('The session was deleted.'); go('devices'); }, true)}`;
}

function Details({ session }) {
  const connection = session.protocol ? session : null;
  const expiry = cell(session, { key: 'expiry_s', show: 'seconds' });
  const kept = expiry === 'never' ? 'Persistent, never expires' : `Persistent, kept for ${expiry} offline`;
  return html`<${Card} title="Details"><${Facts} items=${[
    ['User', harmless(session.user) || 'Anonymous'],
    connection && ['Address', html`<span class="mono">${connection.address}</span>`],
    connection && ['Protocol', `MQTT ${connection.protocol}, keep-alive ${connection.keep_alive_s ? `${connection.keep_alive_s} s` : 'off'}`],
    connection && ['Connected', html`<${Time} at=${connection.connected_at} />`],
    connection && ['Messages', `${count(connection.received)} published, ${count(connection.sent)} delivered`],
    connection && ['Will', capital(harmless(shorten(connection.will, NAME_MAX)))],
    !session.connected && ['Disconnected', html`<${Time} at=${session.suspended_at} />`],
    ['Session', session.persistent ? kept : 'Ends with the connection'],
    session.expires_at > 0 && ['Expires', html`<${Time} at=${session.expires_at} />`],
    ['Queue', `${plural(session.queued, 'message')} (${bytes(session.queued_bytes)}), ${count(session.inflight)} in flight`],
  ]} /><//>`;
}

const History = ({ explained }) => html`<${Table} rows=${explained.error ? [] : explained.rows?.filter(({ event }) => event).toReversed()}
  label="History" columns=${[
    { key: 'event', title: 'Event', sort: false, render: ({ event }) => (event === 'dropped'
      ? html`<${Badge} tone="warn">Dropped<//>` : capital(harmless(event))) },
    { key: 'at', title: 'Time', show: 'time' }, TOPIC, { key: 'qos', title: 'QoS', minor: true },
    { key: 'detail', title: 'Detail', wide: true, sort: false, render: ({ event, detail }) => (
      detail ? shorten(event === 'dropped' ? dropReason(detail) : sentence(detail).replace(/^the /, 'The '), NAME_MAX) : '–') }]}
  empty=${{ icon: 'history', title: 'No recent events' }} />`;

const Subscriptions = ({ client }) => html`<${Table} command="subscriptions list" args=${{ client }}
  label="Subscriptions" rowKey="filter" columns=${[
    { key: 'filter', title: 'Topic filter', mono: true, wide: true }, { key: 'qos', title: 'QoS' },
    { key: 'granted', title: 'Access', render: ({ granted }) => html`
      <${Badge} tone=${granted ? 'good' : 'bad'}>${granted ? 'Allowed' : 'Denied by the access rules'}<//>` },
    { key: 'no_local', title: 'No local', minor: true },
    { key: 'retain_as_published', title: 'Retain as published', minor: true }]}
  empty=${{ icon: 'topics', title: 'No subscriptions', text: 'This device receives no messages.' }} />`;

const Queue = ({ client }) => html`<${Table} command="queue peek" args=${{ client }} label="Queue" columns=${[
  TOPIC, { key: 'payload', title: 'Payload', mono: true, wide: true, sort: false,
    render: (row) => shorten(cell(row, { key: 'payload', show: 'payload' }), PAYLOAD_MAX) },
  { key: 'payload_bytes', title: 'Size', show: 'bytes' }, { key: 'qos', title: 'QoS', minor: true },
  { key: 'phase', title: 'State', minor: true }, { key: 'published_at', title: 'Published', show: 'ago' }]}
  empty=${{ icon: 'good', title: 'The queue is empty', text: 'Messages wait here while the device is offline or slow.' }} />`;

function Trace({ client }) {
  const [rows, setRows] = useState([]);
  const [isPaused, setPaused] = useState(false);
  const { state, error } = useStream(isPaused ? null : 'trace', { subject: 'client', value: client },
    (fresh) => setRows((old) => [...fresh.toReversed(), ...old].slice(0, TRACE_ROWS)));
  return html`${error && html`<${Notice} tone="bad">${sentence(error)}<//>`}
    <${Table} rows=${rows} label="Live trace" columns=${[{ key: 'at', title: 'Time', show: 'time', sort: false },
    { key: 'text', title: 'Packet', wide: true, mono: true, sort: false }, { ...TOPIC, sort: false }]}
      toolbar=${html`<${Button} small icon=${isPaused ? 'play' : 'pause'} onClick=${() => setPaused(!isPaused)}>
        ${isPaused ? 'Resume' : 'Pause'}<//><${Badge} tone=${state === 'live' ? 'good' : undefined}>${capital(state)}<//>`}
      empty=${{ icon: 'plot', title: 'Waiting for packets', text: 'Each packet to or from this device appears here.' }} />`;
}

const notesAbout = (rows, about) => rows.filter((row) => row.about === about).map(({ note }) => note);

const Diagnosis = ({ explained }) => html`<${Card} title="Diagnosis" description="Why this device did or did not get its messages.">
  <${Loaded} of=${explained}>${({ rows, notes }) => html`
    ${notesAbout(rows, 'problem').map((note) => html`<${Notice} tone="warn"><${Sentence} text=${note} /><//>`)}
    <ul class="diagnosis">${notes.map((note) => html`
      <li><${Sentence} text=${note} /></li>`)}</ul>
    <p class="muted small">${sentence(notesAbout(rows, 'search').join(' '))}</p>`}<//><//>`;

export function Device({ client }) {
  const name = harmless(shorten(client, NAME_MAX));
  const { record: session, error } = useCommand('clients show', { client });
  const explained = useCommand(may('explain') ? 'explain' : null, { client });
  const views = [
    may('explain') && ['History', History], session && ['Subscriptions', Subscriptions],
    session && may('queue peek') && ['Queue', Queue], may('trace') && ['Live trace', Trace]].filter(Boolean);
  const [chosen, setChosen] = useState(null);
  const [current, View] = views.find(([label]) => label === chosen) ?? views[0] ?? [];
  const badge = session && html`<${Badge} tone=${session.connected ? 'good' : undefined}>
    ${session.connected ? 'Connected' : 'Offline'}<//>`;
  return html`<${Page} title=${name} badge=${badge} back=${['Devices', link('devices')]}
      actions=${html`<${Button} icon="history" href=${timelineLink({ period: '30d', client })}>Timeline<//>
        ${session && html`<${Actions} client=${client} name=${name} session=${session} />`}`}>
    <div class="device-top">
      ${may('explain') && html`<${Diagnosis} explained=${explained} />`}
      ${session && html`<${Details} session=${session} />`}
      ${!session && error && html`<${Card}><${Empty} icon="devices" title="No session to show" text=${sentence(error)} /><//>`}
    </div>
    ${views.length > 0 && html`<div class="device-views">
      <${Segments} label="View" options=${views.map(([label]) => label)} value=${current} onInput=${setChosen} /></div>
      <${View} client=${client} explained=${explained} />`}<//>`;
}
