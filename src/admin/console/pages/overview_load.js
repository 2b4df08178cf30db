// The key numbers of the overview, each with a chart from the timeline.
import { Notice, Segments, bytes, count, html, plural, sentence, timelineLink, useCommand, useDraft } from '../kit.js';
import { LoadChart, MarkLegend, PERIODS, SAMPLE_MS, useLoad } from './timeline_chart.js';

const openTimeline = (since, until) => { location.hash = timelineLink({ since, until }); };

const Stat = ({ title, value, format = count, note, chart, load }) => html`<section class="card stat"><h3>${title}</h3>
  <p><b>${value == null ? '–' : format(value)}</b><span>${note}</span></p>
  <${LoadChart} name=${chart} load=${load} height=${104} onPick=${openTimeline} /></section>`;

export function Load({ details }) {
  const [period, setPeriod] = useDraft('overview range', PERIODS[0][0]);
  const load = useLoad({ period });
  // The last point of a chart may be an average, or older than an outage.
  const now = useCommand('history', { minutes: 1, limit: 6 }, { every: SAMPLE_MS }).rows?.at(-1) ?? {};
  const dropped = load.samples?.length > 0 ? load.samples.reduce((sum, row) => sum + (row.dropped ?? 0), 0) : null;
  return html`<div class="load-head"><h2>Load</h2>
      <${Segments} label="Time range" options=${PERIODS} value=${period} onInput=${setPeriod} /></div>
    ${load.error && html`<${Notice} tone="bad">${sentence(load.error)}<//>`}
    <div class="stats">
      <${Stat} title="Connected clients" value=${details?.connections} chart="Clients" load=${load}
        note=${details?.sessions != null && `of ${plural(details.sessions, 'session')}`} />
      <${Stat} title="Messages per second" value=${now.received_per_s} chart="Messages" load=${load}
        note=${now.at && html`<span class="swatch-0">in</span><span class="swatch-1">${count(now.sent_per_s)} out</span>`} />
      <${Stat} title="Queued messages" value=${now.queued ?? details?.queued} chart="Queued" load=${load}
        note=${now.deepest_queue > 0 && `longest queue ${count(now.deepest_queue)}`} />
      <${Stat} title="Dropped messages" value=${dropped} chart="Dropped" load=${load}
        note=${`in ${PERIODS.find(([name]) => name === period)[1]}`} />
      <${Stat} title="Free disk space" value=${details?.disk?.free_bytes} format=${bytes} chart="Disk" load=${load}
        note=${details?.disk?.low_bytes > 0 && `limit ${bytes(details.disk.low_bytes)}`} />
      <${Stat} title="Memory in use" value=${details?.memory_bytes} format=${bytes} chart="Memory" load=${load} />
    </div><${MarkLegend} load=${load} />`;
}
