// The state that every page shows: the pair's verdict, and the current problems.
import { batch, computed, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { loadCommands, primary, status } from '../api.js';
import { isVisible, repeat, useCommand } from '../kit/hooks.js';
import { readLive } from '../kit/streams.js';
import { judge } from './judge.js';

const TICK_MS = 1000;  // The node sends its status this often.
const RETRY_MS = 200;
const PROBLEMS_MS = 10_000;
const RECOVERY_MS = 15_000;
const RECOVERY_POLL_MS = 2000;

const respondedAt = signal(Date.now());
const now = signal(Date.now());
const process = signal(undefined);

// Whether `status` must have all fields. Otherwise it has only those that the verdict needs.
export const needsFullStatus = signal(false);
// The result of `problems`, as useCommand returns it.
export const problems = signal({ rows: null });
export const openProblems = computed(() => problems.value.rows?.filter((one) => !one.resolved));
// Whether the pair's state has just changed, so clients may be reconnecting. Needs the full status.
const isRecovering = computed(() => Math.abs(now.value - status.value?.failover?.since) < RECOVERY_MS);
export const pollInterval = (usualMs) => (isRecovering.value ? RECOVERY_POLL_MS : usualMs);

// Null until the first response, or until that is overdue.
export const verdict = computed(() => {
  const judged = judge({ ...status.value, process: process.value }, respondedAt.value, now.value);
  return status.value || judged.isSilent ? judged : null;
});

function onStatus(next) {
  const name = `${next.node} ${next.term}`;
  // The other node may run another version. If it does not respond, the old table stays.
  if (primary.peek() && primary.peek() !== name) loadCommands().catch(() => {});
  batch(() => {
    respondedAt.value = now.value = Date.now();
    status.value = next;
    primary.value = name;
  });
}

// Reads the endless response of `watch`. An error needs no report: the verdict names the silence.
async function watch(abort) {
  await readLive('watch', { brief: !needsFullStatus.peek() }, (rows) => {
    if (rows.length > 0) onStatus(rows.at(-1));
  }, abort).catch(() => {});
  return RETRY_MS;
}

export function useWatch() {
  useEffect(() => {
    if (!isVisible.value) return undefined;
    respondedAt.value = now.value = Date.now();  // A hidden page has asked for nothing.
    const ticks = setInterval(() => { now.value = Date.now(); }, TICK_MS);
    return () => clearInterval(ticks);
  }, [isVisible.value]);
  useEffect(() => (isVisible.value ? repeat(watch) : undefined), [isVisible.value, needsFullStatus.value]);
  const { record } = useCommand('status', {}, { every: 0 });
  useEffect(() => { if (record) process.value = record.process; }, [record]);
  const listed = useCommand('problems', {}, { every: pollInterval(PROBLEMS_MS) });
  useEffect(() => { problems.value = listed; }, [listed.rows, listed.error]);
}
