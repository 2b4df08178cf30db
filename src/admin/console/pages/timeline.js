// Timeline: what happened on both nodes, by time, device, topic and kind. The address holds the filter.
import {
  Button, Card, Empty, Field, Form, Loaded, Notice, Page, Segments, html, link, moment, query, sentence, timelineLink,
  useDraft, useMemo, useState,
} from '../kit.js';
import { CHARTS, LoadChart, MarkLegend, PERIODS, periodArguments, periodStart, useLoad } from './timeline_chart.js';
import { EventList, Notes, useEvents } from './timeline_events.js';
import { Outage } from './timeline_outage.js';
import { crowdsIn, isIncident } from './timeline_words.js';

const DEFAULT_PERIOD = '24h';
const POLL_MS = 10_000;
const CROWDS_POLL_MS = 60_000;
const INCIDENTS = 'role,outage,problem,change';
const PAGE_ROWS = 1000;
const ROWS_MAX = 3000;  // Older entries replace these.
const KINDS = [
  ['all', 'Everything'], ['outage,missing', 'Outages'], ['role', 'Starts and role changes'], ['problem,resolved', 'Problems'],
  ['alert', 'Alerts'], ['change', 'Changes by people'], ['connected,disconnected,refused', 'Connections'],
  ['disconnected', 'Disconnections'], ['refused,denied', 'Refusals and denials'], ['dropped', 'Dropped messages'],
];

const show = (filter) => { location.hash = timelineLink(filter); };
const timeOf = (text) => (/^\d{1,14}$/.test(text) ? Number(text) : undefined);
// Returns the value of a datetime-local field.
const localText = (ms) => (ms ? new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 16) : '');

function rangeOf({ period, since, until }) {
  if (timeOf(since) || timeOf(until)) return { since: timeOf(since), until: timeOf(until) };
  return { period: PERIODS.some(([name]) => name === period) ? period : DEFAULT_PERIOD };
}

function Filter({ range, selection }) {
  const { client = '', topic = '', kind = '' } = selection;
  const apply = ({ from, to, ...chosen }) => {
    const [since, until] = [from && Date.parse(from), to && Date.parse(to) + 59_999];  // "To" includes its minute.
    if (until && since > until) throw new Error('The period ends before it begins.');
    show({ ...(since || until ? { since, until } : { period: range.period }), ...chosen });
  };
  const kinds = [['', client || topic ? 'Any kind' : 'Incidents'], ...KINDS];
  if (!kinds.some(([value]) => value === kind)) kinds.push([kind, kind]);
  // A new address replaces the fields, but not the button, which may have the focus.
  const address = timelineLink({ ...range, ...selection });
  return html`<div class="card timeline-filter"><${Form} submit="Show" onSubmit=${apply}
      actions=${(client || topic || kind || !range.period) && html`<${Button} href=${link('timeline')}>Reset<//>`}>
    <div class="timeline-fields" key=${address}>
      <${Field} name="from" label="From" type="datetime-local" initial=${localText(range.since)} />
      <${Field} name="to" label="To" type="datetime-local" initial=${localText(range.until)} />
      <${Field} name="client" label="Device" placeholder="Exact client ID" initial=${client} />
      <${Field} name="topic" label="Topic" placeholder="Such as hall/#" initial=${topic} />
      <${Field} name="kind" label="Kind" options=${kinds} initial=${kind} /></div><//></div>`;
}

function Chart({ range, selection }) {
  const [name, setName] = useDraft('timeline chart', 'Clients');
  const load = useLoad(range);
  return html`<${Card} title="Load of the broker" actions=${html`
      <${Segments} label="Chart" options=${Object.keys(CHARTS)} value=${name} onInput=${setName} />`}>
    ${load.error && html`<${Notice} tone="bad">${sentence(load.error)}<//>`}
    <${LoadChart} name=${name} load=${load} height=${120} onPick=${(since, until) => show({ since, until, ...selection })} />
    <${MarkLegend} load=${load} /><//>`;
}

function Events({ range, selection }) {
  const [limit, setLimit] = useState(PAGE_ROWS);
  const isBrief = Object.keys(selection).length === 0;
  const period = periodArguments(range);
  const events = useEvents({ ...period, ...(isBrief ? { kind: INCIDENTS } : selection), limit }, { every: POLL_MS, keep: true });
  // Disconnections have a request of their own, so that they cannot push the other incidents out.
  const left = useEvents(isBrief ? { ...period, kind: 'disconnected', limit: ROWS_MAX } : null, { every: CROWDS_POLL_MS });
  const rows = useMemo(() => {
    if (!isBrief || !events.rows) return events.rows;
    const crowds = crowdsIn(left.rows ?? []).filter(({ at }) => !events.hasMore || at >= events.rows[0].at);
    return [...events.rows.filter(isIncident), ...crowds].sort((a, b) => a.at - b.at);
  }, [events.rows, left.rows]);
  const showOlder = () => {
    if (limit < ROWS_MAX) return setLimit(limit + PAGE_ROWS);
    // The next page repeats the oldest time, which more entries may share, unless that time fills a page.
    const [{ at }] = events.rows;
    return show({ since: periodStart(range), until: at === events.rows.at(-1).at ? at - 1 : at, ...selection });
  };
  const ends = `${range.since ? ` from ${moment(range.since)}` : ''}${range.until ? ` until ${moment(range.until)}` : ''}`;
  return html`<${Card} flush title=${`Events${ends}`} description=${`Newest first, in the time zone ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`}
      actions=${isBrief && html`<${Button} small href=${timelineLink({ ...range, kind: 'all' })}>Show everything<//>`}>
    <${Loaded} of=${events}>${({ notes, hasMore, loading }) => html`
      <${EventList} rows=${rows} />
      ${rows.length === 0 && html`<${Empty} icon="history" title="No such events are recorded in this period" />`}
      <${Notes} notes=${notes} />
      ${left.error && html`<${Notice} tone="bad">The disconnections could not be read. ${sentence(left.error)}<//>`}
      ${left.hasMore && html`<${Notice}>Devices that left together are listed only since ${moment(left.rows[0].at)}.
        ${' '}For earlier ones, choose an earlier period.<//>`}
      ${hasMore && html`<div class="table-more"><span>The list goes back to ${moment(events.rows[0].at)}.</span>
        <${Button} small busy=${loading} onClick=${showOlder}>Show older<//></div>`}`}<//><//>`;
}

export function Timeline({ path: [view, at] }) {
  if (view === 'outage' && timeOf(at)) return html`<${Outage} key=${at} at=${timeOf(at)} />`;
  const range = rangeOf(query.value);
  const selection = Object.fromEntries(Object.entries(query.value).filter(([key, value]) => value && ['client', 'topic', 'kind'].includes(key)));
  const filter = { range, selection };
  return html`<${Page} title="Timeline" description="What happened on both nodes, also before their last restart." actions=${html`
      <${Segments} label="Period" options=${PERIODS} value=${range.period} onInput=${(period) => show({ period, ...selection })} />`}>
    <${Filter} ...${filter} /><${Chart} ...${filter} /><${Events} key=${JSON.stringify(filter)} ...${filter} /><//>`;
}
