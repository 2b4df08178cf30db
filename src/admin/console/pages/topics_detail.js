// The selected topic: its value, a plot, its recent messages and those below it, and its clients.
import {
  Badge, Button, Card, DeviceLink, Facts, Field, Notice, Plot, Sentence, Time, bytes, confirm, formDialog,
  harmless, html, may, moment, run, shorten, timelineLink, toast, topicLink, useCommand, useState, useStream,
} from '../kit.js';
import { payloadBytes } from './topics_download.js';
import { metricLines } from './topics_sparkplug.js';
import { Preview, countsText, rateText } from './topics_tree.js';
import { Value, jsonLines } from './topics_value.js';

const NAME_MAX = 300;
const MESSAGES_MAX = 50;
const POINTS_MAX = 3600;
const FIELDS_MAX = 100;  // The numbers of a message that are kept, besides those being plotted.
const PLOTS_MAX = 4;
const CLIENTS_MAX = 20;
const EARLIER_POINT_MS = 60_000;  // An older value would squeeze the plot.
const RESERVED = /^\$(SYS|share|bridge|sink|sparkplug)(\/|$)/;

const nameOf = (text) => harmless(shorten(text, NAME_MAX));
// The broker ends a name with "..." when it cuts it at 512 bytes.
const isExcerpt = (topic) => topic.endsWith('...') && new TextEncoder().encode(topic).length > 500;

// The command `publish` uses this name, and no device has it.
const Client = ({ client }) => (client === 'tandemqctl' ? html`<span>The console or tandemqctl</span>`
  : html`<${DeviceLink} client=${client} />`);

export const publishDialog = ({ topic = '', payload = '', qos = 0, retain = false }) => formDialog({
  title: 'Publish a message', submit: 'Publish',
  fields: html`<${Field} name="topic" label="Topic" initial=${topic} required mono />
    <${Field} name="payload" label="Payload" type="textarea" initial=${payload} mono />
    <${Field} name="qos" label="QoS" initial=${String(qos)}
      options=${[['0', '0: at most once'], ['1', '1: at least once'], ['2', '2: exactly once']]} />
    <${Field} name="retain" label="Retain" type="checkbox" initial=${retain}
      hint="New subscribers get the retained message. An empty payload deletes it." />`,
  onSubmit: async (message) => {
    const [{ result }] = await run('publish', { ...message, qos: Number(message.qos) });
    toast(`Published ${result}.`);
  },
});

const deleteDialog = (topic) => confirm({
  title: 'Delete the retained message?', submit: 'Delete', danger: true,
  text: `New subscribers of ${nameOf(topic)} get no value until the next message. Topics below it are not affected.`,
  action: async () => {
    const [{ deleted }] = await run('retained delete', { filter: topic });
    toast(deleted ? 'The retained message was deleted.' : 'There was no retained message.');
  },
});

function addPoint(points, message, plotted) {
  if (message.earlier && Date.now() - message.at > EARLIER_POINT_MS) return;
  const numbers = (metricLines(message.sparkplug) ?? jsonLines(message.payload) ?? []).filter(({ number }) => Number.isFinite(number))
    .filter(({ field }, at) => at < FIELDS_MAX || plotted.includes(field));
  if (numbers.length === 0 || payloadBytes(message).length < message.payload_bytes) return;
  // The clock of a new primary may be behind.
  const at = Math.max(message.at, (points.at(-1)?.at ?? 0) + 1);
  points.push({ at, numbers: new Map(numbers.map(({ field, number }) => [field, number])) });
  if (points.length > POINTS_MAX) points.shift();
}

const hasSamePayload = (one, other) => one.payload === other.payload && one.payload_base64 === other.payload_base64;

// Collects the messages since the topic was selected. They outlive a failover.
function useMessages(topic, plotted) {
  const [seen] = useState(() => ({ messages: [], points: [], publishers: new Set(), count: 0 }));
  const [, setDraws] = useState(0);
  const { error } = useStream(may('topics follow') ? 'topics follow' : null, { topic }, (rows) => {
    for (const row of rows) {
      if (row.note) {
        seen.isRetained = row.retained ?? seen.isRetained;
        seen.isSampled ||= row.sampled;
        continue;
      }
      const isOwn = row.topic === topic;
      const isKnown = row.earlier && seen.last && (row.at <= seen.last.at || hasSamePayload(row, seen.last));
      if (isKnown) continue;
      if (isOwn) seen.last = row;
      if (isOwn) addPoint(seen.points, row, plotted);
      if (row.publisher && seen.publishers.size < CLIENTS_MAX) seen.publishers.add(row.publisher);
      seen.messages = [Object.assign(row, { key: ++seen.count }), ...seen.messages.slice(0, MESSAGES_MAX - 1)];
    }
    setDraws((old) => old + 1);
  });
  return { ...seen, error };
}

function propertiesOf({ at, qos, payload_bytes: size, publisher, expires_at: expiresAt, properties = {} }) {
  return [
    ['Received', html`<${Time} at=${at} />`], ['Size', bytes(size)], qos !== undefined && ['QoS', String(qos)],
    publisher && ['Publisher', html`<${Client} client=${publisher} />`],
    expiresAt && ['Expires', html`<${Time} at=${expiresAt} />`],
    ...[['Content type', properties.content_type], ['Payload format', properties.payload_format && 'UTF-8'],
      ['Response topic', properties.response_topic], ['Correlation data (base64)', properties.correlation_base64]]
      .filter(([, value]) => value).map(([label, value]) => [label, nameOf(value)]),
    ...(properties.user ?? []).slice(0, MESSAGES_MAX).map(([name, value]) => [`Property ${nameOf(name)}`, nameOf(value)])];
}

function Plots({ points, plotted, onRemove }) {
  return plotted.map((field) => {
    const own = points.filter(({ numbers }) => numbers.has(field));
    const label = nameOf(field) || 'Value';
    const values = own.map(({ numbers }) => numbers.get(field));
    return own.length > 0 && html`<${Card} key=${field} title=${label}
        actions=${html`<${Button} small quiet icon="close" label=${`Remove the plot of ${label}`} onClick=${() => onRemove(field)} />`}>
      ${own.length < 2 ? html`<p class="muted">The plot begins with the next message.</p>`
    : html`<${Plot} label=${`${label} over time, from ${values[0]} to ${values.at(-1)}`} height=${160}
        times=${own.map(({ at }) => at)} series=${[{ label, values }]} />`}<//>`;
  });
}

function Messages({ topic, isBranch, messages, isSampled }) {
  const [frozen, setFrozen] = useState(null);
  const shown = frozen ?? messages;
  return html`<${Card} flush title=${isBranch ? `Live messages of ${nameOf(topic)}/#` : 'Recent messages'}
      description=${isSampled && 'Messages arrive too fast to show all, so this is a sample.'}
      actions=${shown.length > 0 && html`<${Button} small icon=${frozen ? 'play' : 'pause'}
        onClick=${() => setFrozen(frozen ? null : messages)}>${frozen ? 'Resume' : 'Pause'}<//>`}>
    ${shown.length === 0 ? html`<p class="topic-messages muted">Waiting for the next message.</p>`
    : html`<ol class="topic-messages" tabindex="0" aria-label="Messages, newest first">${shown.map((one) => html`
      <li key=${one.key}><time class="muted">${moment(one.at)}</time>
        ${one.topic !== topic && html`<a class="mono" href=${topicLink(one.topic)}>${nameOf(one.topic.slice(topic.length))}</a>`}
        <${Preview} of=${one} /></li>`)}</ol>`}<//>`;
}

const links = (clients, none) => (clients.length === 0 ? html`<span class="muted">${none}</span>`
  : html`<span class="row">${clients.map((client) => html`<${Client} client=${client} />`)}
    ${clients.length >= CLIENTS_MAX && 'and maybe more'}</span>`);

// Both commands examine every client, so they are not repeated automatically.
function Clients({ topic, isTopic, seenPublishers }) {
  const subscribed = useCommand(isTopic ? 'clients list' : null, { topic, limit: CLIENTS_MAX }, { every: 0 });
  const explained = useCommand(isTopic && may('explain') ? 'explain' : null, { topic, since: '-10min' }, { every: 0 });
  const earlier = (explained.rows ?? []).filter(({ event, client }) => event === 'PUBLISH in' && client);
  const publishers = [...new Set([...seenPublishers, ...earlier.map(({ client }) => client)])].slice(0, CLIENTS_MAX);
  const error = subscribed.error ?? explained.error;
  if (!isTopic && publishers.length === 0) return null;
  return html`<${Card} title="Publishers and subscribers" actions=${isTopic && html`
      <${Button} small icon="history" href=${timelineLink({ topic })}>Drops and denials<//>
      <${Button} small onClick=${() => { subscribed.reload(); explained.reload(); }}>Refresh<//>`}>
    ${error && html`<${Notice} tone="bad">${harmless(error)}<//>`}
    <${Facts} items=${[may('explain') && ['Published by', links(publishers, 'No device recently')],
    subscribed.rows && ['Connected subscribers', links(subscribed.rows.map(({ client }) => client), 'None')]]} />
    ${explained.notes.length > 0 && html`<details><summary>Offline subscribers, and filters that almost match</summary>
      ${[...explained.notes, ...explained.rows.flatMap((row) => row.note ?? [])]
    .map((note) => html`<p class="small"><${Sentence} text=${note} /></p>`)}</details>`}<//>`;
}

// `row` is the topic's row in the tree, if the tree has it.
export function Detail({ topic, row }) {
  const [plotted, setPlotted] = useState(['']);
  const { last, messages, points, publishers, isRetained = row?.retained, isSampled, error } = useMessages(topic, plotted);
  const isBranch = row?.has_more || messages.some((one) => one.topic !== topic);
  const isName = topic !== '' && !isExcerpt(topic) && !/[+#]/.test(topic);
  const mayChange = isName && !RESERVED.test(topic);
  const togglePlot = (field) => setPlotted((old) => (old.includes(field) ? old.filter((one) => one !== field)
    : [...old, field].slice(-PLOTS_MAX)));
  const visible = plotted.filter((field) => field !== '' || points.some(({ numbers }) => numbers.has('')));
  const publish = () => publishDialog({ topic, qos: last?.qos, retain: Boolean(isRetained),
    payload: last && payloadBytes(last).length === last.payload_bytes ? last.payload : '' });
  return html`<div class="stack">
    <${Card} title=${html`<span class="topic-title">${nameOf(topic) || '(empty)'}</span>`}
      badge=${isRetained && html`<${Badge} tone="info">Retained<//>`}
      actions=${mayChange && html`
        ${isRetained && may('retained delete') && html`
          <${Button} small danger icon="trash" onClick=${() => { deleteDialog(topic); }}>Delete retained<//>`}
        ${may('publish') && html`<${Button} small icon="send" onClick=${() => { publish(); }}>Publish here<//>`}`}>
      ${error && html`<${Notice} tone="bad">${harmless(error)}<//>`}
      ${last && html`<${Value} message=${last} plotted=${visible} onPlot=${togglePlot} />`}
      <${Facts} items=${[
    ...(last ? propertiesOf(last) : []),
    !last && row?.value_at && ['Received', html`<${Time} at=${row.value_at} />`],
    !last && row?.value_at && ['Size', bytes(row.payload_bytes)],
    row && ['Rate', rateText(row.in_per_s)], row?.has_more && ['Below it', countsText(row)]]} />
      ${!last && !row && !isBranch && html`<p class="muted">No value yet. It appears with the next message.</p>`}
      ${!may('topics follow') && html`<p class="muted small">Payloads are shown to operators and admins only.</p>`}
      ${RESERVED.test(topic) && html`<p class="muted small">The broker maintains this topic itself.</p>`}
      ${isExcerpt(topic) && html`<p class="muted small">This name is cut off, and stands for all topics that begin like it.</p>`}
    <//>
    <${Plots} points=${points} plotted=${visible} onRemove=${togglePlot} />
    ${may('topics follow') && html`<${Messages} topic=${topic} isBranch=${isBranch} messages=${messages} isSampled=${isSampled} />`}
    <${Clients} topic=${topic} seenPublishers=${publishers} isTopic=${isName && Boolean(last || row?.value_at || !isBranch)} />
  </div>`;
}
