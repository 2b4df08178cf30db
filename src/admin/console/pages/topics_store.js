// The open branches of the topic tree, and their rows, which one stream keeps current.
// A branch is named by its prefix: its path and a '/', or '' for the root.
import { may, useDraft, useEffect, useState, useStream } from '../kit.js';

const BRANCHES_MAX = 64;  // These three are limits of the broker.
const START_BYTES_MAX = 512;
const REQUEST_BYTES_MAX = 15_000;
const NAMES_MAX = 200;  // For one branch, including those that only the page remembers.
const ROWS_MAX = 20_000;  // Beyond this, the rows of closed branches are forgotten.
const TICK_MS = 1000;
const ONLY_ROOT = new Map([['', []]]);

const byteSize = (text) => new TextEncoder().encode(text).length;
const prefixOf = (path) => path.slice(0, path.lastIndexOf('/') + 1);
export const isListable = (start) => byteSize(JSON.stringify(start)) <= START_BYTES_MAX && !/[+#]/.test(start);
// `open` maps a prefix to the first names of the pages that the user has turned to.
const startOf = ([prefix, pages]) => prefix + (pages.at(-1) ?? '');

// Closes the branches that were opened first, except those above `prefix`, until the request fits.
function withinLimits(open, prefix) {
  const fits = () => open.size <= BRANCHES_MAX && byteSize(JSON.stringify([...open].map(startOf))) <= REQUEST_BYTES_MAX;
  while (!fits()) {
    const closed = [...open.keys()].find((one) => !prefix.startsWith(one)) ?? [...open.keys()].at(-1);
    for (const one of open.keys()) if (one.startsWith(closed)) open.delete(one);
  }
  return open;
}

function takeRow({ rows, listings }, row) {
  const old = rows.get(row.topic);
  // A new primary does not know the last value, and a crowded broker may have discarded it.
  const hasPayload = 'payload' in row || 'payload_base64' in row;
  if (old?.value_at && (old.value_at > (row.value_at ?? 0) || (old.value_at === row.value_at && !hasPayload))) {
    const { value_at, payload_bytes, payload, payload_base64, sparkplug } = old;
    Object.assign(row, { value_at, payload_bytes, payload, payload_base64, sparkplug });
  }
  const hasChanged = old ? row.value_at !== old.value_at || (!row.busy && row.last_at > old.last_at)
    : listings.has(prefixOf(row.topic));
  rows.set(row.topic, { retained_below: row.has_more ? old?.retained_below : 0, ...row,
    changedAt: hasChanged ? Date.now() : old?.changedAt });
}

// Topics that were seen live stay listed although the broker has forgotten them, as after a failover.
function takeListing({ rows, listings }, { start, names, next }) {
  const prefix = prefixOf(start);
  const listed = new Set(names);
  for (const name of listings.get(prefix)?.names ?? []) {
    if (listed.has(name)) continue;
    const row = rows.get(prefix + name);
    const wasLive = row && ((row.value_at && !row.retained) || row.topics_below > 0);
    if (wasLive && prefix + name >= start && !(name >= next) && listed.size < NAMES_MAX) {
      listed.add(name);
      rows.set(row.topic, { ...row, in_per_s: 0, busy: false });
    } else {
      rows.delete(prefix + name);
    }
  }
  listings.set(prefix, { start, next, names: listed.size > names.length ? [...listed].sort() : names });
}

function forgetClosed({ rows, listings }, open) {
  if (rows.size <= ROWS_MAX) return;
  for (const prefix of listings.keys()) if (!open.has(prefix)) listings.delete(prefix);
  for (const topic of rows.keys()) if (!open.has(prefixOf(topic))) rows.delete(topic);
}

export function useTopicStore() {
  const [open, setOpen] = useDraft('topics open', ONLY_ROOT);
  const [known] = useState(() => ({ rows: new Map(), listings: new Map(), leftOut: false }));
  const [, setDraws] = useState(0);
  const draw = () => setDraws((old) => old + 1);
  const { state, error } = useStream(may('topics values') ? 'topics values' : 'topics watch',
    { start: [...open].map(startOf) }, (lines) => {
      for (const line of lines) {
        if ('topic' in line) takeRow(known, line);
        else if (line.names) takeListing(known, line);
        else known.leftOut = line.left_out;
      }
      draw();
    }, { onOpen: () => forgetClosed(known, open) });
  useEffect(() => {
    const timer = setInterval(draw, TICK_MS);  // The ages grow.
    return () => clearInterval(timer);
  }, []);
  const without = (all, prefix) => new Map([...all].filter(([one]) => !one.startsWith(prefix)));
  return {
    ...known, open, error, isLive: state === 'live',
    // Returns true once the broker has listed the page of the branch that is open.
    isCurrent: (prefix) => open.has(prefix) && known.listings.get(prefix)?.start === startOf([prefix, open.get(prefix)]),
    // Returns the row of a topic, unless its branch is closed and the row may be stale.
    rowOf: (topic) => (open.has(prefixOf(topic)) ? known.rows.get(topic) : undefined),
    // Opens a branch, or turns to another page of it.
    show: (prefix, pages = []) => setOpen((all) => withinLimits(without(all, prefix).set(prefix, pages), prefix)),
    close: (prefix) => setOpen((all) => without(all, prefix)),
  };
}
