// The topic tree, as an ARIA tree of flat rows. The focus stays on the tree, which names the active row.
// The document holds only the active row and the rows in view, because hundreds of rows are slow to draw.
import {
  Empty, Icon, Loading, bytes, classes, compact, count, duration, harmless, html, plural, shorten, topicLink,
  useEffect, useRef, useState,
} from '../kit.js';
import { metricsText } from './topics_sparkplug.js';
import { isListable } from './topics_store.js';

const NAME_MAX = 80;
const VALUE_MAX = 120;
const HIGHLIGHT_MS = 1000;
const RETAINED_COUNT_MAX = 10_000;  // The broker stops counting here.
const REVEALED_LEVELS = 14;  // The number of branches that always fit into a request.
const ROW_PX = matchMedia('(pointer: coarse)').matches ? 38 : 28;
const MARGIN_ROWS = 4;  // Drawn above and below the view.
const PAGE_STEP = 15;  // Rows, for Page Up and Page Down.

export function rateText(perSecond) {
  if (!perSecond) return '';
  const [factor, unit] = [[1, 's'], [60, 'min']].find(([one]) => perSecond * one >= 0.95) ?? [3600, 'h'];
  const rate = perSecond * factor;
  return `${compact(rate < 10 ? Number(rate.toPrecision(2)) : Math.round(rate))}/${unit}`;
}

function ageText({ busy, last_at: at }) {
  if (!at) return '';
  return busy || Date.now() - at < 2000 ? 'now' : duration(Date.now() - at).split(' ', 2).join(' ');
}

export function countsText({ topics_below: live, retained_below: retained }) {
  const atLeast = retained >= RETAINED_COUNT_MAX ? '+' : '';
  return [live > 0 && plural(live, 'live topic'), retained > 0 && `${count(retained)}${atLeast} retained`]
    .filter(Boolean).join(', ');
}

export function Preview({ of: { payload, payload_base64: binary, payload_bytes: size, sparkplug } }) {
  if (sparkplug?.metrics.length > 0) return html`<span class="mono">${harmless(shorten(metricsText(sparkplug), VALUE_MAX))}</span>`;
  if (payload) return html`<span class="mono">${harmless(shorten(payload.replace(/\s+/g, ' '), VALUE_MAX))}</span>`;
  return html`<span class="muted">${size === 0 ? 'empty' : `${binary ? 'binary, ' : ''}${bytes(size)}`}</span>`;
}

// Returns the visible items in order: topics, and the items that turn the pages of a large branch.
function itemsOf(store, prefix = '', level = 1) {
  const { names = [], next } = store.listings.get(prefix) ?? {};
  const pages = store.open.get(prefix);
  const topics = names.filter((name) => store.rows.has(prefix + name)).map((name) => {
    const row = store.rows.get(prefix + name);
    const below = row.has_more && isListable(`${row.topic}/`) ? `${row.topic}/` : null;
    return { key: `=${row.topic}`, name, row, below, isOpen: store.open.has(below) };
  });
  const siblings = [
    pages.length > 0 && { key: `<${prefix}`, text: 'Show earlier topics', pages: pages.slice(0, -1) },
    ...topics,
    next !== undefined && isListable(prefix + next) && { key: `>${prefix}`, pages: [...pages, next],
      text: `Show more topics, from ${harmless(shorten(next, NAME_MAX))}` }].filter(Boolean);
  return siblings.flatMap((item, at) => [{ ...item, prefix, level, position: at + 1, size: siblings.length },
    ...(item.isOpen ? itemsOf(store, item.below, level + 1) : [])]);
}

// Opens the next branch on the way to `topic`, at the page that has it. Returns false when done.
function revealStep(store, topic) {
  let prefix = '';
  for (const name of topic.split('/', REVEALED_LEVELS)) {
    if (!isListable(prefix + name)) return false;
    if (!store.open.has(prefix)) {
      store.show(prefix);
      return true;
    }
    if (!store.isCurrent(prefix)) return true;
    const { start, names, next } = store.listings.get(prefix);
    if (!names.includes(name)) {
      if (prefix + name < start || name >= next) store.show(prefix, [name]);
      return true;  // The topic may appear with its next message.
    }
    prefix += `${name}/`;
  }
  return false;
}

function Row({ item: { row, name, below, isOpen } }) {
  const isFresh = Date.now() - row.changedAt < HIGHLIGHT_MS;
  return html`<span class="tree-toggle">${below !== null && html`<${Icon} name=${isOpen ? 'down' : 'right'} />`}</span>
    <span class="tree-name">${name ? harmless(shorten(name, NAME_MAX)) : html`<i class="muted">(empty)</i>`}</span>
    <span class="tree-value">
      ${row.value_at && html`<span key=${row.changedAt} class=${classes(isFresh && 'changed')}><${Preview} of=${row} /></span>`}
      ${row.retained && html`<span class="tree-retained">retained</span>`}
      ${row.has_more && html`<span class=${classes('muted', isFresh && !row.value_at && 'changed')}>${countsText(row)}</span>`}
    </span>
    <span class="tree-figure">${ageText(row)}</span><span class="tree-figure">${rateText(row.in_per_s)}</span>`;
}

export function Tree({ store, selected }) {
  const items = itemsOf(store);
  const [activeKey, setActiveKey] = useState(null);
  const wanted = useRef(null);  // The topic that the tree is being opened for.
  const tree = useRef(null);
  const [topRow, setTopRow] = useState(0);
  const active = Math.max(items.findIndex(({ key }) => key === activeKey), 0);
  const hasActive = items[active]?.key === activeKey;

  useEffect(() => {
    wanted.current = selected;
    if (selected !== null) setActiveKey(`=${selected}`);
  }, [selected]);
  useEffect(() => {
    if (wanted.current !== null && !revealStep(store, wanted.current)) wanted.current = null;
  });
  // Scrolls only the tree, because on a phone the page would jump.
  useEffect(() => {
    const row = hasActive && tree.current?.querySelector('.active');
    if (!row) return;
    const { scrollTop, clientHeight } = tree.current;
    tree.current.scrollTop = Math.max(Math.min(scrollTop, row.offsetTop), row.offsetTop + row.offsetHeight - clientHeight);
  }, [activeKey, hasActive, store.listings.get(items[active]?.prefix)?.start]);

  const moveTo = (at) => setActiveKey(items[Math.min(Math.max(at, 0), items.length - 1)].key);
  const toggle = ({ below, isOpen }) => {
    wanted.current = null;
    if (below) (isOpen ? store.close : store.show)(below);
  };
  const choose = (item) => {
    wanted.current = null;
    if (item.pages) {
      store.show(item.prefix, item.pages);
      const first = item.pages.length > 0 ? `<${item.prefix}` : `=${item.prefix.slice(0, -1)}`;
      return setActiveKey(first);
    }
    setActiveKey(item.key);
    if (!item.isOpen || item.row.topic === selected) toggle(item);
    location.hash = topicLink(item.row.topic);
  };
  const onKeyDown = (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const item = items[active];
    const parent = items.findIndex(({ below }) => below === item.prefix);
    const beginsWithKey = ({ name }) => name?.toLowerCase().startsWith(event.key.toLowerCase());
    const typeAhead = () => setActiveKey(
      ([...items.slice(active + 1), ...items].find(beginsWithKey) ?? item).key);
    const action = {
      ArrowDown: () => moveTo(active + 1), ArrowUp: () => moveTo(active - 1),
      PageDown: () => moveTo(active + PAGE_STEP), PageUp: () => moveTo(active - PAGE_STEP),
      Home: () => moveTo(0), End: () => moveTo(items.length),
      ArrowRight: () => (item.isOpen ? moveTo(active + 1) : toggle(item)),
      ArrowLeft: () => (item.isOpen ? toggle(item) : parent >= 0 && moveTo(parent)),
      Enter: () => choose(item), ' ': () => choose(item),
    }[event.key] ?? (/^[^/]$/u.test(event.key) && typeAhead);
    if (!action) return;
    event.preventDefault();
    action();
  };

  if (items.length === 0) {
    return !store.listings.has('') ? html`<${Loading} />` : html`<${Empty} icon="topics" title="No topics yet"
      text="A topic appears here as soon as a device publishes to it." />`;
  }
  const rowsInView = Math.ceil((tree.current?.clientHeight || innerHeight) / ROW_PX);
  const first = Math.min(topRow, items.length - rowsInView);
  const drawn = [...items.entries()]
    .filter(([at]) => at === active || (at >= first - MARGIN_ROWS && at <= first + rowsInView + MARGIN_ROWS));
  return html`<div class="tree-head" aria-hidden="true"><span>Topic and last value</span><span>Age</span><span>Rate</span></div>
    <div ref=${tree} class="tree" role="tree" aria-label="Topics" tabindex="0" aria-busy=${String(!store.isLive)}
        aria-activedescendant=${`topic-${active}`} onKeyDown=${onKeyDown}
        style=${{ '--row': `${ROW_PX}px`, '--rows': items.length }}
        onScroll=${({ target }) => setTopRow(Math.floor(target.scrollTop / ROW_PX))}>
      ${drawn.map(([at, item]) => html`<div key=${item.key} id=${`topic-${at}`} role="treeitem"
          class=${classes(at === active && 'active', item.pages && 'tree-page')} style=${{ '--level': item.level, '--at': at }}
          aria-level=${item.level} aria-posinset=${item.position} aria-setsize=${item.size}
          aria-expanded=${item.below ? String(item.isOpen) : null} aria-selected=${String(item.row?.topic === selected)}
          onClick=${({ target }) => (item.below && target.closest('.tree-toggle') ? toggle : choose)(item)}>
        ${item.pages ? item.text : html`<${Row} item=${item} />`}</div>`)}</div>`;
}
