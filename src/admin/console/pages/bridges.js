// Bridges: their list, and one bridge in detail.
import {
  Badge, Button, Card, Facts, Field, Loaded, Managed, Notice, Page, Table, Time, bytes, capital, confirm, count,
  duration, formDialog, go, harmless, html, link, may, plural, run, sentence, statement, toast, useCommand, useManaged,
  useState,
} from '../kit.js';
import { BridgeForm, DIRECTIONS, Steps, runTest } from './bridges_form.js';
import { parseBridge } from './bridges_text.js';
import './bridges.css';

const POLL_MS = 2000;
const STATES = { connected: ['good', 'Connected'], connecting: ['info', 'Connecting'], waiting: ['bad', 'Not reachable'],
  refused: ['bad', 'Refused'], stalled: ['warn', 'Stalled'], paused: [null, 'Paused'], stopped: ['warn', 'Stopped'] };

const State = ({ state }) => html`<${Badge} tone=${STATES[state]?.[0]}>${STATES[state]?.[1] ?? state}<//>`;

const pause = ({ name }) => confirm({ title: `Pause ${name}?`, submit: 'Pause',
  text: 'The bridge disconnects until you resume it, even after a failover. Messages wait in its queue.',
  action: () => run('bridge pause', { name }) });

async function retry({ name }) {
  const [{ result, next }] = await run('bridge retry', { name });
  toast(capital(next ? `${result}; ${next}.` : `${result}.`), next && 'warn');
}

// The broker refuses to delete messages without `force`, also those that arrive while the dialog is open.
const remove = ({ name, queued, refused_kept: kept = 0 }) => formDialog({
  title: `Remove ${name}?`, submit: 'Remove', danger: true,
  text: 'This deletes the bridge and its session at both sites. The history can restore its settings, but not its messages.',
  fields: html`<${Field} type="checkbox" name="force" required=${queued + kept > 0}
    label=${queued + kept > 0 ? `Also delete ${plural(queued + kept, 'waiting message')}` : 'Also delete waiting messages'} />`,
  onSubmit: async ({ force }) => {
    const [{ remote }] = await run('bridge delete', { name, force });
    toast(`Removed. At the other site, ${remote}.`);
    go('bridges');
  },
});

function Actions({ bridge, isManaged, small }) {
  const { name, state } = bridge;
  const button = (icon, label, props) => html`<${Button} small=${small} icon=${icon} ...${props}>${label}<//>`;
  const runs = state !== 'stopped';
  return html`
    ${runs && may('bridge pause') && (state === 'paused'
    ? button('play', 'Resume', { onClick: () => run('bridge resume', { name }) })
    : button('pause', 'Pause', { onClick: () => { pause(bridge); } }))}
    ${runs && !isManaged && may('bridge set') && button('edit', 'Edit', { href: link('bridges', 'edit', name) })}
    ${(!runs || !(small || isManaged)) && may('bridge delete') && button('trash', 'Remove', { danger: true, onClick: () => { remove(bridge); } })}`;
}

function BridgeList() {
  const isManaged = useManaged('bridges');
  const add = may('bridge set') && !isManaged
    && html`<${Button} primary icon="plus" href=${link('bridges', 'add')}>Add bridge<//>`;
  const problem = ({ reason, refused_kept: kept }) => (reason ? statement(reason)
    : kept > 0 && `The bridge could not deliver ${plural(kept, 'message')}.`);
  return html`<${Page} title="Bridges" actions=${add}
      description="Bridges carry topics between this broker and brokers at other sites.">
    <${Managed} item="bridges" />
    <${Table} command="bridge list" args=${{ all: true }} every=${POLL_MS} rowKey="name" label="Bridges"
      order=${{ key: 'name' }} columns=${[
    { key: 'name', title: 'Name', render: ({ name, state }) => (state === 'stopped' ? name
      : html`<a class="name" href=${link('bridges', 'show', name)}>${name}</a>`) },
    { key: 'state', title: 'State', render: ({ state }) => html`<${State} state=${state} />` },
    { key: 'address', title: 'Other site', mono: true, minor: true },
    { key: 'queued', title: 'Waiting', show: 'count' },
    { key: 'sent', title: 'Sent', show: 'count', minor: true },
    { key: 'received', title: 'Received', show: 'count', minor: true },
    { title: 'Problem', wide: true, render: problem }]}
      actions=${may('bridge pause') && ((row) => html`<${Actions} small bridge=${row} isManaged=${isManaged} />`)}
      empty=${{ icon: 'bridges', title: 'No bridges yet', action: add,
    text: 'A bridge sends topics to a central broker or a cloud service, and queues them while the line is down.' }} />
  <//>`;
}

const Warnings = ({ bridge }) => html`
  ${bridge.reason && bridge.state !== 'paused' && html`<${Notice} tone="bad" title="The bridge is not working">
    ${statement(bridge.text)}<//>`}
  ${bridge.denied && html`<${Notice} tone="warn" title="The other site denies these topics">${harmless(bridge.denied)}<//>`}
  ${bridge.standby && html`<${Notice} tone="warn" title="This bridge would not survive a failover">
    ${statement(bridge.standby)}<//>`}
  ${bridge.refused_kept > 0 && html`<${Notice} tone="warn" title=${`${plural(bridge.refused_kept, 'message')} not delivered`}
      actions=${may('bridge retry') && html`<${Button} small onClick=${() => retry(bridge)}>Send again<//>`}>
    The other site has refused them, or no topic of the bridge matches them. They are kept.<//>`}
  ${bridge.caveats.map((text) => html`<${Notice}>${statement(text)}<//>`)}`;

const withRate = (total, perSecond) => count(total) + (perSecond >= 1 ? ` (${count(perSecond)} per second)` : '');

const Traffic = ({ bridge }) => html`<div class="columns">
  <${Card} title="Connection"><${Facts} items=${[
    ['Other site', harmless(bridge.address)],
    ['State changed', html`<${Time} at=${bridge.since} />`],
    bridge.protocol && ['Protocol', bridge.protocol],
    ['Subscriptions there', count(bridge.subscriptions)],
    bridge.sessions_lost > 0 && ['Sessions lost there', count(bridge.sessions_lost)],
    bridge.last_error && ['Last error', html`${capital(sentence(bridge.last_error))} (<${Time} at=${bridge.last_error_at} />)`]]} /><//>
  <${Card} title="Messages"><${Facts} items=${[
    ['Waiting', `${count(bridge.queued)} (${bytes(bridge.queued_bytes)})`],
    bridge.oldest_at && ['Oldest', html`<${Time} at=${bridge.oldest_at} />`],
    bridge.empty_in_ms && ['Queue empty in', duration(bridge.empty_in_ms)],
    ['Sent', withRate(bridge.sent, bridge.sent_per_s)],
    ['Received', withRate(bridge.received, bridge.received_per_s)],
    ['Dropped', count(bridge.dropped)]]} /><//></div>`;

function BridgeTopics({ name }) {
  const topics = parseBridge(useCommand('bridge settings', {}, { every: 0 }).notes, name)?.topics;
  return topics && html`<${Card} flush title="Topics"><${Table} rows=${topics} label="Topics" columns=${[
    { title: 'Here', mono: true, render: ({ local, filter }) => harmless(local + filter) },
    { title: 'Direction', render: ({ direction, demand }) => Object.fromEntries(DIRECTIONS)[direction] + (demand ? ', on demand' : '') },
    { title: 'There', mono: true, render: ({ remote, filter }) => harmless(remote + filter) },
    { key: 'qos', title: 'QoS', sort: false }]} /><//>`;
}

function Bridge({ name }) {
  const shown = useCommand('bridge show', { name }, { every: POLL_MS });
  const isManaged = useManaged('bridges');
  const [steps, setSteps] = useState(null);
  const bridge = shown.record;
  const actions = bridge && html`
    ${may('bridge test') && html`<${Button} icon="check" onClick=${() => runTest('bridge test', { name }, setSteps)}>Test<//>`}
    <${Actions} bridge=${bridge} isManaged=${isManaged} />`;
  return html`<${Page} title=${harmless(name)} back=${['Bridges', link('bridges')]} actions=${actions}
      badge=${bridge && html`<${State} state=${bridge.state} />`}>
    ${steps && html`<${Card} flush title="Connection test" description="The test sends no messages.">
      <${Steps} steps=${steps} /><//>`}
    <${Loaded} of=${shown}>${() => html`<${Warnings} bridge=${bridge} /><${Traffic} bridge=${bridge} />`}<//>
    ${may('bridge settings') && html`<${BridgeTopics} name=${name} />`}<//>`;
}

export function Bridges({ path: [view, name] }) {
  if (view === 'show' && name) return html`<${Bridge} key=${name} name=${name} />`;
  if (may('bridge set') && (view === 'add' || view === 'edit')) return html`<${BridgeForm} key=${name} name=${name} />`;
  return html`<${BridgeList} />`;
}
