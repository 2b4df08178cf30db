// A line chart over time, with marks for events. The values and events under the pointer appear
// beside it.
import { html } from 'htm/preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { bytes, compact, moment } from './format.js';
import { isDark } from './theme.js';

const COLOURS = 4;
const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const NEAR_PX = 8;  // A mark or a point within this distance is under the pointer.
const BYTE_STEPS = Array.from({ length: 50 }, (_, power) => 2 ** power);
const NAMED_MARKS = 3;
const TONES = ['info', 'good', 'warn', 'bad'];  // A later tone is drawn over an earlier one.

const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

function tickText(time, step) {
  const at = new Date(time);
  const clock = at.toTimeString();
  if (step >= DAY_MS || clock.startsWith('00:00:00')) return at.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' });
  return clock.slice(0, step < MINUTE_MS ? 8 : 5);
}

function drawMarks(plot, marks) {
  const { ctx, bbox: { left, top, width, height } } = plot;
  const pixel = devicePixelRatio;
  ctx.save();
  for (const tone of TONES) {
    ctx.fillStyle = colour(tone === 'info' ? '--muted' : `--${tone}-mark`);
    const places = marks.filter((mark) => mark.tone === tone).map(({ at }) => Math.round(plot.valToPos(at, 'x', true)));
    for (const x of new Set(places.filter((place) => place >= left && place <= left + width))) {
      ctx.globalAlpha = 0.35;
      if (tone === 'bad') ctx.fillRect(x, top, pixel, height);
      ctx.globalAlpha = 1;
      ctx.fill(new Path2D(`M${x + pixel / 2} ${top}l${-3.5 * pixel} ${-6 * pixel}h${7 * pixel}z`));
    }
  }
  ctx.restore();
}

// Returns the indexes of the values between two gaps, which no line would show.
const lonePoints = ({ data }, line) => [...data[line].keys()]
  .filter((at) => data[line][at] != null && data[line][at - 1] == null && data[line][at + 1] == null);

const periodAt = (plot, from, to) => [from, to].map((x) => Math.round(plot.posToVal(x, 'x')));
const periodNear = (plot, x) => periodAt(plot, x - NEAR_PX, x + NEAR_PX);

function optionsOf(latest, onPoint) {
  const { series, height, format, fromZero, onPick } = latest.current;
  const font = `11px ${getComputedStyle(document.body).fontFamily}`;
  const axis = { stroke: colour('--muted'), font, ticks: { show: false } };
  const widest = (labels) => Math.max(2, ...(labels ?? []).map((text) => text.length));
  return {
    width: 0, height, ms: 1, padding: [8, 24, 0, 0], legend: { show: false },
    cursor: { y: false, drag: { x: Boolean(onPick), setScale: false, dist: NEAR_PX }, points: { size: 6 } },
    scales: {
      x: { range: (_, first, last) => latest.current.span ?? [Math.min(first, last - 10_000), last] },
      y: { range: (_, low, high) => (fromZero ? [0, high > 0 ? Math.max(high, 1) * 1.1 : 10]
        : uPlot.rangeNum(low ?? 0, high ?? 1, 0.1, true)) },
    },
    axes: [
      { ...axis, size: 22, gap: 6, space: (_, at, first, last) => (last - first < 10 * MINUTE_MS ? 70 : 48),
        grid: { show: false },
        values: (_, times, at, space, step) => times.map((time) => tickText(time, step)) },
      { ...axis, gap: 6, space: 22, grid: { stroke: colour('--line'), width: 1 }, ...(format === bytes && { incrs: BYTE_STEPS }),
        size: (_, labels) => 10 + 7 * widest(labels), values: (_, values) => values.map(latest.current.format) }],
    series: [{}, ...series.map((_, at) => {
      const stroke = colour(`--plot-${at % COLOURS}`);
      return { stroke, width: 1.5, fill: fromZero && at === 0 ? `${stroke}1c` : undefined,
        points: { show: false, size: 3, fill: stroke, filter: lonePoints } };
    })],
    hooks: {
      draw: [(plot) => drawMarks(plot, latest.current.marks)],
      setCursor: [(plot) => onPoint(plot.cursor.left < 0 ? {} : { index: plot.cursor.idx, near: periodNear(plot, plot.cursor.left) })],
      setSelect: [(plot) => {
        const { left, width } = plot.select;
        plot.setSelect({ width: 0 }, false);
        if (width > 0) latest.current.onPick(...periodAt(plot, left, left + width));
      }],
      ready: [(plot) => plot.over.addEventListener('click', ({ offsetX }) => latest.current.onPick?.(...periodNear(plot, offsetX)))],
    },
  };
}

export function Plot({ label, times, series, height = 200, format = compact, fromZero, span, marks = [], onPick }) {
  const box = useRef(null);
  const plot = useRef(null);
  const latest = useRef(null);
  const [{ index: pointed, near }, setPointed] = useState({});
  const data = [times, ...series.map((one) => one.values)];
  latest.current = { series, height, format, fromZero, span, marks, onPick };
  useEffect(() => {
    const element = box.current;
    const drawn = new uPlot({ ...optionsOf(latest, setPointed), width: element.clientWidth }, data, element);
    const observer = new ResizeObserver(() => drawn.setSize({ width: element.clientWidth, height }));
    observer.observe(element);
    plot.current = drawn;
    return () => { observer.disconnect(); drawn.destroy(); };
  }, [series.length, height, fromZero, format === bytes, isDark.value]);
  useEffect(() => { plot.current.setData(data); },
    [times, times.length, times.at(-1), series[0]?.values, String(span), marks.length, marks.at(-1)?.at]);
  const named = near ? marks.filter(({ at }) => at >= near[0] && at <= near[1])
    .sort((a, b) => TONES.indexOf(b.tone) - TONES.indexOf(a.tone)) : [];
  return html`<div class=${onPick ? 'plot pickable' : 'plot'} role="img" aria-label=${label}>
    <div ref=${box} style=${{ height: `${height}px` }} />
    ${times[pointed] != null && html`<div class="plot-values"><time>${moment(times[pointed])}</time>
      ${series.map(({ label: name, values }, at) => html`<span class=${`swatch-${at % COLOURS}`}>
        ${name} <b>${values[pointed] == null ? '–' : format(values[pointed])}</b></span>`)}</div>`}
    ${named.length > 0 && html`<div class="plot-values plot-marks">
      ${named.slice(0, NAMED_MARKS).map(({ at, tone, title }) => html`<span class=${tone}>${moment(at)} <b>${title}</b></span>`)}
      ${named.length > NAMED_MARKS && `and ${named.length - NAMED_MARKS} more`}</div>`}</div>`;
}
