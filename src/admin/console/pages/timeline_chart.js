// The charts of the load in a period, with marks for its outages, problems and changes.
import { Plot, bytes, harmless, html, shorten, useCommand, useMemo } from '../kit.js';
import { timeArgument, useEvents } from './timeline_events.js';
import { beginsOutage, headingOf, withGaps } from './timeline_words.js';

export const SAMPLE_MS = 10_000;  // The broker samples this often.
const HOUR_MS = 3_600_000;
const POLL_MAX_MS = 120_000;
const SHORTEST_MS = 120_000;  // The chart of a new broker.
const POINTS = 360;
const MARKS_MAX = 300;
const TITLE_MAX = 60;

export const PERIODS = [['1h', '1 hour', 1], ['6h', '6 hours', 6], ['24h', '24 hours', 24], ['7d', '7 days', 168], ['30d', '30 days', 720]];
export const CHARTS = {
  Clients: { lines: [['connections', 'Clients']] },
  Messages: { lines: [['received_per_s', 'In/s'], ['sent_per_s', 'Out/s']] },
  Queued: { lines: [['queued', 'Queued']] },
  Dropped: { lines: [['dropped_per_s', 'Per second']] },
  Disk: { lines: [['disk_free_bytes', 'Free']], format: bytes },
  Memory: { lines: [['memory_bytes', 'In use']], format: bytes },
};

// Takes {period} with a name in PERIODS, which ends now by the broker's clock, or {since, until} in ms.
export const periodArguments = ({ period, since, until }) => (period ? { since: `-${period}` }
  : { since: since && timeArgument(since), until: until && timeArgument(until) });
export const periodStart = ({ period, since }) => (period
  ? Date.now() - PERIODS.find(([name]) => name === period)[2] * HOUR_MS : since);

function markOf(row) {
  const { tone, title, client, name = '' } = headingOf(row);
  return { at: row.at, tone, title: harmless(shorten(`${title} ${client ?? name}`, TITLE_MAX)) };
}

// Returns {samples, marks, span, lacksMarks, error}. `samples` is undefined until they are loaded.
export function useLoad(range) {
  const args = periodArguments(range);
  args.since ??= timeArgument(0);
  const length = range.until ? range.until - (range.since ?? 0) : Date.now() - periodStart(range);
  const options = { every: length < 2 * HOUR_MS ? SAMPLE_MS : POLL_MAX_MS, keep: true };
  const { rows, error } = useCommand('history', { ...args, limit: POINTS }, options);
  // Outages have a request of their own, so that many problems cannot hide them.
  const outages = useEvents({ ...args, kind: 'outage', limit: MARKS_MAX }, options);
  const others = useEvents({ ...args, kind: 'problem,change', limit: MARKS_MAX }, options);
  const drawn = useMemo(() => {
    const marks = [...outages.rows?.filter(beginsOutage) ?? [], ...others.rows ?? []].map(markOf);
    const times = [...rows ?? [], ...marks].map(({ at }) => at);
    const end = range.until ?? Math.max(Date.now(), ...times);
    return { samples: rows ? withGaps(rows) : undefined, marks, span: [range.since ?? Math.min(end - SHORTEST_MS, ...times), end] };
  }, [rows, outages.rows, others.rows]);
  return { ...drawn, lacksMarks: outages.hasMore || others.hasMore, error: error ?? outages.error ?? others.error };
}

export function LoadChart({ name, load: { samples, marks, span }, ...rest }) {
  const { lines, format } = CHARTS[name];
  const chart = useMemo(() => ({
    times: (samples ?? []).map(({ at }) => at),
    series: lines.map(([key, label]) => ({ label, values: (samples ?? []).map((sample) => sample[key] ?? null) })),
  }), [samples, name]);
  return html`<${Plot} label=${`Chart: ${name}`} fromZero format=${format} marks=${marks} span=${span} ...${chart} ...${rest} />`;
}

export const MarkLegend = ({ load }) => html`<p class="mark-legend muted small">
  <span class="bad">Outage or severe problem</span><span class="warn">Problem</span><span>Change</span>
  ${load.lacksMarks && 'Only the newest events are marked. '}Click or drag to see what happened.</p>`;
