// Hooks that keep a page's data current, across failovers, and only while the tab is visible.
import { signal } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ask, may, primary, revision, session } from '../api.js';
import { readLive } from './streams.js';

const POLL_MS = 5000;
const SLOW_POLL_MS = 30_000;
const LONG_LIST = 5000;  // Rows.
const RETRY_MS = 1000;
const TIMEOUT_MS = 30_000;  // A dead machine does not close its connections.

export const isVisible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => { isVisible.value = !document.hidden; });

// The broker connects an internal client for each live view of messages.
const isOwnClient = ({ client, address }) => (address ? address === 'tandemqctl'
  : /^tandemqctl-\d+$/.test(client));

// Calls `step(abort)` repeatedly. It returns the pause before the next call, or 0 to stop.
export function repeat(step) {
  const abort = new AbortController();
  let timer;
  const next = async () => {
    const pause = await step(abort.signal);
    if (pause && !abort.signal.aborted) timer = setTimeout(next, pause);
  };
  next();
  return () => { clearTimeout(timer); abort.abort(); };
}

export function useCommand(name, args = {}, { every = POLL_MS, keep = false } = {}) {
  const key = JSON.stringify([name, args]);
  const [result, setResult] = useState({});
  const [reloads, setReloads] = useState(0);
  useEffect(() => (!name || !isVisible.value ? undefined : repeat(async (abort) => {
    try {
      const all = await ask(name, args, AbortSignal.any([abort, AbortSignal.timeout(TIMEOUT_MS)]));
      const isNote = (row) => row.note && Object.keys(row).length === 1;
      if (abort.aborted) return 0;
      setResult({ key, received: all.length, notes: all.filter(isNote).map((row) => row.note),
        rows: all.filter((row) => !isNote(row) && !isOwnClient(row)) });
      // To return the first rows in order, the broker has had to read the whole list.
      const isCostly = all.length > LONG_LIST || (args.sort && all.length >= args.limit);
      return every && isCostly ? Math.max(every, SLOW_POLL_MS) : every;
    } catch (error) {
      if (abort.aborted) return 0;
      // Old rows stay during a failover, but not after the broker has refused the command.
      const isRefused = error.status < 500;
      setResult((old) => ({ ...(old.key === key && !isRefused && old), key, error: error.message }));
      return isRefused ? every : RETRY_MS;
    }
  })), [key, every, reloads, primary.value, revision.value, isVisible.value]);
  const { rows = null, notes = [], received = 0, error } = result.key === key || keep ? result : {};
  return { rows, record: rows?.[0], notes, received, error, loading: Boolean(name) && result.key !== key,
    reload: () => setReloads((old) => old + 1) };
}

export function useStream(name, args, onRows, { onOpen } = {}) {
  const [result, setResult] = useState({ state: 'connecting' });
  const latest = useRef(null);
  latest.current = { onRows, onOpen };
  const isOn = Boolean(name) && isVisible.value;
  useEffect(() => (!isOn ? undefined : repeat(async (abort) => {
    setResult((old) => ({ ...old, state: 'connecting' }));
    const error = await readLive(name, args ?? {}, (rows) => {
      if (rows.length > 0) {
        latest.current.onRows(rows);
      } else {
        latest.current.onOpen?.();
        setResult({ state: 'live' });
      }
    }, abort).catch((failure) => failure);
    if (!abort.aborted) setResult({ state: 'connecting', error: error?.status && error.message });
    return error?.status < 500 ? POLL_MS : RETRY_MS;
  })), [name, JSON.stringify(args), isOn, primary.value]);
  return isOn ? result : { state: 'paused' };
}

// Drafts may hold passwords, so they stay in memory.
const drafts = signal({});
export const discardDrafts = () => { drafts.value = {}; };

// Drafts outlast an idle timeout, but only for their author.
let draftsAuthor;
session.subscribe((opened) => {
  if (!opened || opened.user === draftsAuthor) return;
  draftsAuthor = opened.user;
  discardDrafts();
});

export function useDraft(key, initial) {
  const current = (all) => (Object.hasOwn(all, key) ? all[key] : initial);
  const set = (next) => {
    const all = drafts.peek();
    drafts.value = { ...all, [key]: typeof next === 'function' ? next(current(all)) : next };
  };
  const discard = () => {
    drafts.value = Object.fromEntries(Object.entries(drafts.peek()).filter(([one]) => one !== key));
  };
  return [current(drafts.value), set, discard];
}

export function useManaged(item) {
  const { record } = useCommand(may('config version') ? 'config version' : null, {}, { every: 0 });
  return Boolean(record?.managed?.includes(item));
}

export function useDebounced(value, ms = 200) {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), ms);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}

let lastId = 0;
// Returns an element id that is unique in the document.
export const useUniqueId = () => useState(() => `id-${++lastId}`)[0];
