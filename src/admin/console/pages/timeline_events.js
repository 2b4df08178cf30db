// Reads the timeline's events, and lists them newest first.
import './timeline.css';
import {
  DeviceLink, Icon, Notice, Sentence, TopicLink, count, day, harmless, html, link, moment, plural, sentence, shorten,
  statement, timelineLink, useCommand, useMemo, useState,
} from '../kit.js';
import { beginsOutage, headingOf, inRuns } from './timeline_words.js';

const NAME_MAX = 100;
const NAMED_SUBJECTS = 5;
const AROUND_MS = 120_000;

// Returns a time in milliseconds as a value of `since` or `until`.
export const timeArgument = (ms) => `@${(ms / 1000).toFixed(3)}`;
export const linkAround = (since, until = since, kind = 'all') => timelineLink({ since: since - AROUND_MS, until: until + AROUND_MS, kind });

// Works like useCommand, and adds `hasMore`. The `notes` say what the rows lack. Null asks nothing.
export function useEvents(args, options) {
  const result = useCommand(args && 'events', args, options);
  return { ...result, ...useMemo(() => ({
    rows: result.rows?.filter(({ kind }) => kind !== 'note'), hasMore: Boolean(result.rows?.[0]?.has_more),
    notes: result.rows?.filter(({ kind }) => kind === 'note').map(({ text }) => text) ?? [],
  }), [result.rows]) };
}

export const Notes = ({ notes }) => notes.map((note) => html`<${Notice}>${sentence(note)}<//>`);

const textOf = (text) => statement(text.replace(/^Resolved: /, ''));

const Subject = ({ client, name }) => (client ? html`<${DeviceLink} client=${client} />`
  : name && html`<span class="name">${harmless(shorten(name, NAME_MAX))}</span>`);

const Line = ({ at, heading: { tone, icon, title }, children }) => html`<li class=${tone}>
  <a class="event-time" href=${linkAround(at)} title="Show everything around this time">${new Date(at).toLocaleTimeString('en-GB')}</a>
  <${Icon} name=${icon} /><div><strong>${harmless(title)}</strong>${children}</div></li>`;

function Event({ row, isInReport }) {
  const { at, kind, topic, text, last_at: last } = row;
  const heading = headingOf(row);
  return html`<${Line} at=${at} heading=${heading}><${Subject} ...${heading} />
    ${topic && (/[+#]/.test(topic) ? html`<code>${harmless(shorten(topic, NAME_MAX))}</code>` : html`<${TopicLink} topic=${topic} />`)}
    ${text && html`<span class="event-text"><${Sentence} text=${textOf(text)} /></span>`}
    ${row.count > 1 && html`<span class="counter">
      ${plural(row.count, kind === 'dropped' ? 'message' : 'time')}${last > at && ` until ${moment(last)}`}</span>`}
    ${!isInReport && (kind === 'missing' || beginsOutage(row) || (kind === 'outage' && heading.tone === 'bad'))
    && html`<a class="small" href=${link('timeline', 'outage', at)}>Outage report</a>`}
    ${kind === 'problem' && html`<a class="small" href=${link('problems', 'at', at, row.subject)}>What to do</a>`}<//>`;
}

function Run({ rows }) {
  const [isOpen, setOpen] = useState(false);
  const subjects = [...new Map(rows.map((row) => [row.subject, row])).values()];
  const [{ at, text }] = rows;
  const end = moment(Math.max(...rows.map((row) => row.last_at ?? row.at)));
  return html`<${Line} at=${at} heading=${headingOf(rows[0])}>
      ${subjects.slice(0, NAMED_SUBJECTS).map((row) => html`<${Subject} ...${headingOf(row)} />`)}
      ${subjects.length > NAMED_SUBJECTS && html`<span>and ${plural(subjects.length - NAMED_SUBJECTS, 'other')}</span>`}
      ${text && html`<span class="event-text">${rows.some((row) => row.text !== text) && 'First entry: '}${textOf(text)}</span>`}
      <button type="button" class="small" aria-expanded=${String(isOpen)} onClick=${() => setOpen(!isOpen)}>
        ${isOpen ? 'Hide' : 'Show'} ${count(rows.length)} entries${end !== moment(at) && ` until ${end}`}</button><//>
    ${isOpen && html`<li class="event-run"><ol class="events">${rows.toReversed().map((row) => html`<${Event} row=${row} />`)}</ol></li>`}`;
}

// Takes the rows oldest first, as the broker sends them.
export const EventList = ({ rows, isInReport }) => useMemo(() => (
  [...Map.groupBy(rows, ({ at }) => new Date(at).toDateString())].reverse().map(([date, ofDay]) => html`
    <div key=${date}><h3 class="event-day">${day(ofDay[0].at)}</h3>
      <ol class="events">${inRuns(ofDay).reverse().map((run) => (run.length === 1 ? html`<${Event} row=${run[0]} isInReport=${isInReport} />`
    : html`<${Run} key=${`${run[0].kind} ${run[0].code} ${run[0].at} ${run[0].subject}`} rows=${run} />`))}</ol></div>`)), [rows]);
