// Line icons on a grid of 24 by 24. They are decoration: the text beside an icon names it.
import { html } from 'htm/preact';

const ring = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
const box = (x, y, width, height) => `M${x + 2} ${y}h${width - 4}q2 0 2 2v${height - 4}q0 2-2 2`
  + `h${4 - width}q-2 0-2-2v${4 - height}q0-2 2-2`;

const PATHS = {
  overview: box(3, 3, 8, 10) + box(3, 16, 8, 5) + box(14, 3, 7, 5) + box(14, 11, 7, 10),
  problems: 'M12 3.5 21.5 20h-19zM12 10v4.5M12 17.2v.1',
  devices: `${box(6, 6, 12, 12)}M10 10h4v4h-4zM9.5 3v3M14.5 3v3M9.5 18v3M14.5 18v3M3 9.5h3M3 14.5h3M18 9.5h3M18 14.5h3`,
  topics: `${box(3, 3, 8, 5)}${box(13, 9.5, 8, 5)}${box(13, 17, 8, 5)}M7 8v9.5q0 2 2 2h4M7 12h6`,
  sparkplug: 'M13.5 3 5 13.5h6L10.5 21 19 10.5h-6z',
  users: `${ring(9, 8, 3.5)}M2.5 20q.5-5.5 6.5-5.5t6.5 5.5M16 4.8a3.5 3.5 0 0 1 0 6.4M18 15q3 1.2 3.5 5`,
  rules: 'M12 3 4.5 6v6q0 6.5 7.5 9 7.5-2.5 7.5-9V6zM9 12l2.2 2.2L15 10',
  bridges: 'M2 16h20M6 5v15M18 5v15M6 7q6 9 12 0M6 7q-1 4-4 5.5M18 7q1 4 4 5.5M12 11.5V16',
  sinks: 'M4.5 6a7.5 3 0 1 0 15 0a7.5 3 0 1 0-15 0v12a7.5 3 0 0 0 15 0V6M4.5 12a7.5 3 0 0 0 15 0',
  certificates: `${ring(12, 9, 6)}M8.5 14l-1 7 4.5-2.3 4.5 2.3-1-7`,
  settings: `M3 7h10M18 7h3M3 17h3M11 17h10${ring(15.5, 7, 2.5)}${ring(8.5, 17, 2.5)}`,
  backups: `${box(3, 4, 18, 5)}M5 9v9q0 2 2 2h10q2 0 2-2V9M10 13h4`,
  alerts: 'M4 17q2-2 2-7a6 6 0 0 1 12 0q0 5 2 7zM10 20.5h4',
  accounts: `${ring(12, 12, 9)}${ring(12, 10, 3)}M6 18.5q2-2.7 6-2.7t6 2.7`,
  server: `${box(3, 4, 18, 7)}${box(3, 13, 18, 7)}M7 7.5h.1M7 16.5h.1`,
  witness: `M2.5 12q3.5-6.5 9.5-6.5t9.5 6.5q-3.5 6.5-9.5 6.5T2.5 12${ring(12, 12, 2.5)}`,
  globe: `${ring(12, 12, 9)}M3 12h18M12 3q-8 9 0 18M12 3q8 9 0 18`,
  key: `${ring(7.5, 15.5, 4.5)}M11 12.5 20 3.5M16.5 7l3 3`,
  history: `${ring(12, 12, 9)}M12 7v5l3.5 2`,
  search: `${ring(10.5, 10.5, 6.5)}M15.5 15.5 20.5 20.5`,
  info: `${ring(12, 12, 9)}M12 11v5.5M12 7.7v.1`,
  good: `${ring(12, 12, 9)}M8 12.3l2.8 2.7L16 9.5`,
  check: 'M5 12.5l4.5 4.5L19 7.5',
  plus: 'M12 5v14M5 12h14',
  close: 'M6 6l12 12M18 6 6 18',
  menu: 'M4 6h16M4 12h16M4 18h16',
  right: 'M9.5 6l6 6-6 6',
  left: 'M14.5 6l-6 6 6 6',
  down: 'M6 9.5l6 6 6-6',
  copy: `${box(8, 8, 13, 13)}M16 5q0-2-2-2H5Q3 3 3 5v9q0 2 2 2`,
  edit: 'M4 20l1-4.5L16.5 4 20 7.5 8.5 19zM14 6.5l3.5 3.5',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5M14 11v5',
  upload: 'M12 15V4M7.5 8.5 12 4l4.5 4.5M4 15v5h16v-5',
  download: 'M12 4v11M7.5 10.5 12 15l4.5-4.5M4 15v5h16v-5',
  send: 'M21 3 3 10.5l7.5 3 3 7.5zM10.5 13.5 21 3',
  swap: 'M4 8h15M15 4l4 4-4 4M20 16H5M9 12l-4 4 4 4',
  play: 'M7 4.5v15L19 12z',
  pause: 'M8.5 5v14M15.5 5v14',
  plot: 'M3 4v16h18M7 15l4-5 3.5 3L20 6',
  leave: 'M10 4H5v16h5M10 12h10M16 8l4 4-4 4',
};

export const Icon = ({ name }) => html`
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${PATHS[name]} /></svg>`;

export const Logo = () => html`<span class="logo"><svg viewBox="0 0 30 20" aria-hidden="true">
  <circle cx="10" cy="10" r="9" /><circle cx="20" cy="10" r="7.75" /></svg>tandemq</span>`;
