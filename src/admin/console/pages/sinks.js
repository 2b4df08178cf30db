// Sinks: the programs that copy messages to PostgreSQL or Kafka, with their backlogs and problems.
import {
  Badge, Button, Card, Empty, Facts, Loaded, Notice, Page, Sentence, Time, bytes, capital, count, deviceLink, harmless,
  html, plural, sentence, shorten, timelineLink, useCommand,
} from '../kit.js';
import { ProblemList } from './problems.js';

const PREFIX = '$sink/';
const LIST_MS = 15_000;  // The search examines every client.
const SINKS_MAX = 50;
const SESSIONS_MAX = 2000;
const FILTERS_MAX = 20;
const NAME_MAX = 100;

// A Kafka sink has a further session, named below its own, for each partition that it imports.
const isPartOf = (sink, client) => client.startsWith(`${sink.client}/`);
const concerns = (sink, { subject }) => subject === sink.client || isPartOf(sink, subject);

// `problems` is undefined if they could not be read.
function stateOf(sink, problems) {
  if (sink.state !== 'connected') return ['bad', 'Offline'];
  if (!problems) return [undefined, 'Connected'];
  return problems.length > 0 ? ['warn', 'Needs attention'] : ['good', 'Connected'];
}

function Sink({ sink, parts, problems }) {
  const { client, persistent } = sink;
  const hasSession = persistent || sink.state === 'connected';
  const { record: queue, error } = useCommand(hasSession ? 'clients show' : null, { client });
  const { rows: filters } = useCommand(hasSession ? 'subscriptions list' : null, { client, limit: FILTERS_MAX }, { every: LIST_MS });
  const [tone, label] = stateOf(sink, problems);
  const limits = queue && [queue.max_messages && plural(queue.max_messages, 'message'), queue.max_bytes && bytes(queue.max_bytes)];
  return html`<${Card} flush title=${harmless(shorten(client.slice(PREFIX.length), NAME_MAX))}
      badge=${html`<${Badge} tone=${tone}>${label}<//>`} actions=${html`
      <${Button} small icon="history" href=${timelineLink({ client })}>Timeline<//>
      <${Button} small icon="devices" href=${deviceLink(client)}>Details<//>`}>
    ${error && html`<${Notice} tone="bad">${sentence(error)}<//>`}
    <div class="card-body"><${Facts} items=${[
    [sink.state === 'connected' ? 'Connected' : 'Disconnected', html`<${Time} at=${sink.since_at} />`],
    sink.reason && ['Why it left', capital(sentence(sink.reason))],
    filters && ['Topics', html`<span class="mono">${filters.map(({ filter }) => harmless(shorten(filter, NAME_MAX))).join(', ') || '–'}
      ${filters.length >= FILTERS_MAX && ', …'}</span>`],
    queue && ['Backlog', `${plural(queue.queued, 'message')} (${bytes(queue.queued_bytes)}), ${count(queue.inflight)} in flight`],
    queue?.oldest_at && ['Oldest message', html`<${Time} at=${queue.oldest_at} />`],
    parts.length > 0 && ['Imports and replays', `${count(parts.filter(({ state }) => state === 'connected').length)} of ${plural(parts.length, 'session')} connected`],
    queue && ['Queue limit', limits.filter(Boolean).join(' or ') || 'None']]} /></div>
    ${problems?.length > 0 && html`<${ProblemList} rows=${problems} />`}<//>`;
}

const NoSinks = () => html`<${Card}><${Empty} icon="sinks" title="No sink has connected" text=${html`
  Install the package <code>tandemq-sink-postgresql</code> or <code>tandemq-kafka</code> on both machines, edit
  ${' '}its file in <code>/etc/tandemq</code>, and start the service of the same name.`} /><//>`;

export function Sinks() {
  const listed = useCommand('devices list', { search: PREFIX, sort: 'client', limit: SESSIONS_MAX }, { every: LIST_MS });
  const found = useCommand('problems', { all: true }, { every: LIST_MS });
  const problems = found.error ? undefined : found.rows?.filter(({ resolved, kind, subject }) => (
    !resolved && (subject?.startsWith(PREFIX) || kind.includes('sink'))));
  const sinks = listed.rows?.filter(({ client }) => client.startsWith(PREFIX) && !listed.rows.some((sink) => isPartOf(sink, client)))
    .slice(0, SINKS_MAX);
  const others = problems?.filter((problem) => !sinks?.some((sink) => concerns(sink, problem)));
  return html`<${Page} title="Sinks" description="The programs that copy messages to PostgreSQL or Kafka.">
    ${found.error && html`<${Notice} tone="bad"><${Sentence} text=${found.error} /><//>`}
    <${Loaded} of=${listed}>${({ rows }) => html`
      ${(sinks.length >= SINKS_MAX || rows.length >= SESSIONS_MAX) && html`<${Notice}>Only the first sinks are shown.<//>`}
      ${sinks.length === 0 && html`<${NoSinks} />`}
      ${sinks.map((sink) => html`<${Sink} key=${sink.client} sink=${sink} parts=${rows.filter(({ client }) => isPartOf(sink, client))}
        problems=${problems?.filter((problem) => concerns(sink, problem))} />`)}
      ${others?.length > 0 && html`<${Card} flush title="Problems of other sinks"><${ProblemList} rows=${others} /><//>`}`}<//><//>`;
}
