// The last 24 hours in four charts, with the values of now or of the time below the mouse.
import { signal } from '@preact/signals';
import { html } from 'htm/preact';
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { ask } from './api.js';
import { count, moment } from './words.js';

const HEIGHT = 92;
const GAP_S = 300;  // A longer silence is a gap in the line.
const DAY_S = 86_400;
const SHORTEST_S = 300;  // The chart of a new broker.
const POINTS = 720;
const PER_MINUTE = 6;  // As the broker takes them.
const COLOURS = ['--first', '--second'];

// Each line with its unit, which makes a sentence of its last value, or of the sum of all.
const CHARTS = [
  [['connections', 'clients connected']],
  [['received_per_s', 'messages/s in'], ['sent_per_s', 'out']],
  [['queued', 'messages queued']],
  [['dropped', 'dropped in 24 hours', true]],
];

const pointed = signal(null);  // The place in the samples.
const colour = (name) => () => getComputedStyle(document.documentElement).getPropertyValue(name);

function columns(samples, keys) {
  const data = [[], ...keys.map(() => [])];
  samples.forEach((sample, at) => {
    const [time, before] = [sample, samples[at - 1] ?? sample].map((one) => one.at / 1000);
    if (time - before > GAP_S) data.forEach((column, row) => column.push(row ? null : before + 1));
    data.forEach((column, row) => column.push(row ? sample[keys[row - 1]] ?? null : time));
  });
  return data;
}

function Chart({ lines, samples }) {
  const box = useRef();
  const plot = useRef();
  const data = columns(samples, lines.map(([key]) => key));
  useEffect(() => {
    const axis = { stroke: colour('--soft'), font: '11px system-ui', ticks: { show: false },
      grid: { stroke: colour('--line'), width: 1 } };
    const drawn = new uPlot({
      width: box.current.clientWidth, height: HEIGHT, padding: [6, 0, 0, 0],
      legend: { show: false },
      cursor: { y: false, sync: { key: 'day' }, drag: { x: false }, points: { size: 5 } },
      scales: { x: { range: (_, first) => {
        const now = Date.now() / 1000;
        return [Math.max(now - DAY_S, Math.min(first, now - SHORTEST_S)), now];
      } },
        y: { range: (_, low, high) => [0, Math.max(high, 1) * 1.1] } },
      axes: [{ ...axis, size: 20, gap: 5, space: 60,
        values: (_, times) => times.map((time) => new Date(time * 1000).toTimeString().slice(0, 5)) },
      { ...axis, size: 38, gap: 4, space: 30, values: (_, values) => values.map((value) =>
        (value < 10_000 ? count(value) : `${count(value / 1000)}k`)) }],
      series: [{}, ...lines.map((_, at) => (
        { stroke: colour(COLOURS[at]), width: 1.5, points: { show: false } }))],
      hooks: { setCursor: [({ cursor }) => { pointed.value = cursor.idx; }] },
    }, data, box.current);
    plot.current = drawn;
    const observer = new ResizeObserver(() =>
      drawn.setSize({ width: box.current.clientWidth, height: HEIGHT }));
    observer.observe(box.current);
    const scheme = matchMedia('(prefers-color-scheme: dark)');
    scheme.onchange = () => drawn.redraw();
    return () => { scheme.onchange = null; observer.disconnect(); drawn.destroy(); };
  }, []);
  useEffect(() => plot.current.setData(data), [samples]);
  const at = pointed.value;
  const shown = (row, isSum) => (at != null || !isSum ? data[row].at(at ?? -1)
    : data[row].reduce((sum, value) => sum + value, 0));
  return html`<figure><figcaption>${lines.map(([, title, isSum], row) => {
    const number = count(shown(row + 1, isSum) ?? 0);
    const unit = isSum && at != null ? 'dropped' : title;
    return html`<span><b>${number}</b> ${number === '1' ? unit.replace(/^(\w+)s /, '$1 ') : unit}</span>`;
  })}
      ${at != null && html`<time>${moment(data[0][at] * 1000)}</time>`}</figcaption>
    <div ref=${box} aria-hidden="true" /></figure>`;
}

// With what has come since the newest of `known`.
export async function getDay(known, abort) {
  const since = known.at(-1)?.at ?? 0;
  const minutes = Math.min(Math.ceil((Date.now() - since) / 60_000), DAY_S / 60);
  const rows = await ask('history', { minutes, rows: Math.min(minutes * PER_MINUTE, POINTS) }, abort);
  const fresh = rows.filter((row) => row.at > since);
  const first = Date.now() - DAY_S * 1000;
  return [...known.filter((row) => row.at > first), ...fresh.map((row, at) => ({ ...row,
    dropped: row.dropped_per_s * (row.at - (fresh[at - 1] ?? known.at(-1) ?? row).at) / 1000 }))];
}

export const Day = ({ samples }) => samples.length > 0 && html`<div class="day">
  ${CHARTS.map((lines) => html`<${Chart} lines=${lines} samples=${samples} />`)}</div>`;
