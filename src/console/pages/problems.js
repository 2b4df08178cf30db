// Problems: what is wrong and what to do; the doctor's findings; dropped messages; the node's events.
import './problems.css';
import {
  Badge, Button, Card, DeviceLink, Empty, Icon, Loaded, Page, Segments, Sentence, Table, Tabs, Time, TopicLink,
  capital, confirm, count, deviceLink, harmless, hasRole, html, link, may, plural, run, shorten, toast, useCommand,
  useState,
} from '../kit.js';
import { NAVIGATION } from '../navigation.js';
import { openProblems } from '../shell/pair_state.js';

const PROBLEMS_MAX = 200;
const ADDRESS = /^\[?[\da-f]+[.:][\da-f.:\]]+$/i;
// The kinds whose subject can be a client id, and those that endanger all clients.
const OF_CLIENTS = new RegExp('^(queue_|sink_|loop|shared_client_id|login_failed|refused|reconnects|keep_alive|half_open'
  + '|bad_|device_|denied|rate_limited|unacknowledged|slow_reader|too_large|untrusted_bridge'
  + '|orphaned_session|filter_mismatch|publisher_blocked|pubrel_ignored|unknown_topic_alias|closes_in_burst)');
const SEVERE = new RegExp('^(no_primary|no_standby|disk_|store_damaged|certificate_expired|two_primary|standby_not_ready'
  + '|standby_behind|unreachable|port_blocked|vip_conflict|set_aside|tls_file_expired)');
// The page on which a kind of problem is solved.
const REMEDY_PAGES = [[/^denied/, 'Access rules'], [/^login_failed/, 'Users'], [/^certificate_/, 'Certificates'],
  [/^bridge_|^invalid_bridge/, 'Bridges'], [/^sparkplug_/, 'Sparkplug'], [/^no_backup/, 'Backups'], [/^alert/, 'Alerts']];
const FINDING_TONES = { ok: 'good', warning: 'warn', error: 'bad' };
const DROP_REASONS = {
  queue_full: 'The queue was full', expired: 'Expired', packet_too_large: 'Too large for the client',
  outbox_full: 'The client reads too slowly', not_authorized: 'Denied by the access rules',
  session_ended: 'The session ended', purged: 'The queue was purged', disk_full: 'The disk was full',
};

const words = (name) => capital(name.replaceAll('_', ' ')
  .replace(/\b(tls|http|mqtt|api|vip|id)\b/g, (word) => word.toUpperCase()));
export const dropReason = (reason) => DROP_REASONS[reason] ?? words(reason);

function Subject({ problem: { kind, subject } }) {
  if (!subject) return null;
  return ADDRESS.test(subject) || !OF_CLIENTS.test(kind)
    ? html`<span class="name">${harmless(shorten(subject, 100))}</span>`
    : html`<${DeviceLink} client=${subject} />`;
}

function remedyPage(kind) {
  const [, title] = REMEDY_PAGES.find(([kinds]) => kinds.test(kind)) ?? [];
  return NAVIGATION.flatMap(({ pages }) => pages).find((page) => page.title === title && hasRole(page.role));
}

const replay = () => confirm({
  title: 'Replay the messages?', submit: 'Replay',
  text: 'They arrive after newer ones, so an old command may undo a newer one.',
  action: async () => {
    const [{ published, skipped }] = await run('diverged replay');
    toast(`Replayed ${plural(published, 'message')}, and skipped ${count(skipped)}.`);
  },
});
const dismiss = () => confirm({
  title: 'Dismiss the messages?', submit: 'Dismiss', danger: true,
  text: 'They are not delivered, but stay on the disk.', action: () => run('diverged dismiss'),
});

function Problem({ problem, brief, onOthers }) {
  const { kind, resolved, finding, remedy, others, since_at: since, last_at: last } = problem;
  const page = !brief && !resolved && remedyPage(kind);
  const tone = SEVERE.test(kind) ? 'bad' : 'warn';
  return html`<li class=${resolved ? 'neutral' : tone}><${Icon} name=${resolved ? 'check' : 'problems'} />
    <div>
      <div class="problem-head"><strong>${words(kind)}</strong><${Subject} problem=${problem} />
        ${resolved && html`<${Badge}>Resolved<//>`}
        <span class="problem-time">${problem.count > 1 && `${count(problem.count)} times · `}
          ${resolved ? 'last ' : 'began '}<${Time} at=${resolved ? last : since} /></span></div>
      <p><${Sentence} text=${finding} /></p>
      ${!brief && !resolved && html`<p class="problem-remedy"><b>What to do</b> <${Sentence} text=${remedy} /></p>`}
      ${page && html`<${Button} small icon=${page.icon} href=${link(page.path)}>Open ${page.title}<//>`}
      ${!brief && !resolved && kind === 'queue_full' && problem.subject && html`
        <${Button} small icon="devices" href=${deviceLink(problem.subject)}>Open the device<//>`}
      ${!brief && !resolved && kind === 'set_aside' && may('diverged replay') && html`
        <${Button} small onClick=${() => { replay(); }}>Replay<//>
        ${' '}<${Button} small onClick=${() => { dismiss(); }}>Dismiss<//>`}
      ${others > 0 && onOthers && html`<${Button} small onClick=${onOthers}>Show ${plural(others, 'other')}<//>`}
    </div></li>`;
}

export const ProblemList = ({ rows, ...rest }) => (rows.length === 0
  ? html`<${Empty} icon="good" title="No problems" text="The broker watches clients, queues, certificates and the pair." />`
  : html`<ul class="problems">${rows.map((problem) => html`
      <${Problem} key=${`${problem.kind} ${problem.subject}`} problem=${problem} ...${rest} />`)}</ul>`);

function Current() {
  const [all, setAll] = useState(false);
  const listed = useCommand('problems', { all, limit: PROBLEMS_MAX }, { keep: true });
  return html`<${Card} title="Worst first" flush actions=${html`<${Segments} label="Problems shown" value=${all}
      onInput=${setAll} options=${[[false, 'One of each kind'], [true, 'All']]} />`}>
    <${Loaded} of=${listed}>${({ rows }) => html`<${ProblemList} rows=${rows} onOthers=${() => setAll(true)} />
      ${rows.length >= PROBLEMS_MAX && html`<p class="table-more">These are the worst ${PROBLEMS_MAX}.</p>`}`}<//><//>`;
}

const Doctor = () => html`<${Table} command="findings" label="Findings" search="Search findings" columns=${[
  { key: 'state', title: 'Result', sort: false,
    render: ({ state }) => html`<${Badge} tone=${FINDING_TONES[state]}>${state === 'ok' ? 'OK' : capital(state)}<//>` },
  { key: 'node', title: 'Node' }, { key: 'check', title: 'Check' },
  { key: 'finding', title: 'Finding', wide: true, sort: false, render: (row) => html`<${Sentence} text=${row.finding} />` },
  { key: 'checked_at', title: 'Checked', show: 'ago', minor: true }]}
  empty=${{ icon: 'good', title: 'The doctor has found nothing' }} />`;

// A limit would cut off the newest drops.
const Drops = () => html`<${Table} command="drops" args=${{ limit: undefined }} label="Dropped messages" rowKey="sequence"
  search="Search devices and topics" order=${{ key: 'at', descending: true }} columns=${[
    { key: 'client', title: 'Device', render: (row) => html`<${DeviceLink} client=${row.client} />` },
    { key: 'topic', title: 'Topic', render: (row) => html`<${TopicLink} topic=${row.topic} />` },
    { key: 'reason', title: 'Reason', render: (row) => dropReason(row.reason) },
    { key: 'count', title: 'Messages', show: 'count' }, { key: 'at', title: 'Time', show: 'time' }]}
  empty=${{ icon: 'good', title: 'No dropped messages', text: 'A message that cannot be delivered appears here, with the reason.' }} />`;

const Events = () => html`<${Table} command="events" label="Events" order=${{ key: 'at', descending: true }} columns=${[
  { key: 'event', title: 'Event', render: (row) => html`<span class="name">${capital(row.event)}</span>` },
  { key: 'at', title: 'Time', show: 'time' }, { key: 'to', title: 'New state' },
  { key: 'reason', title: 'Reason', wide: true, sort: false, render: (row) => html`<${Sentence} text=${capital(row.reason)} />` },
  { key: 'downtime_ms', title: 'Downtime', show: 'count',
    render: ({ downtime_ms: ms }) => (ms == null ? '–' : `${(ms / 1000).toFixed(2)} s`) },
  { key: 'term', title: 'Term', show: 'count', minor: true }]}
  empty=${{ icon: 'history', title: 'No events', text: 'Starts and failovers of a pair appear here.' }} />`;

const VIEWS = [
  ['', 'Problems', Current, 'What is wrong right now, and what to do about it.'],
  ['doctor', 'Doctor', Doctor, 'The latest checks of both machines. The package runs them every 10 minutes.'],
  ['drops', 'Drops', Drops, 'Recent messages that were not delivered, and why.'],
  ['events', 'Events', Events, 'The starts, failovers and switchovers of this node.'],
];

export function Problems({ path: [tab = ''] }) {
  const [current, , View, description] = VIEWS.find(([name]) => name === tab) ?? VIEWS[0];
  return html`<${Page} title="Problems" description=${description}>
    <${Tabs} tabs=${VIEWS.map(([name, label]) => ({ label, current: name === current,
    href: name ? link('problems', name) : link('problems'), count: name ? 0 : openProblems.value?.length }))} />
    <${View} /><//>`;
}
