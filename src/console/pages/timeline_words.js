// The titles and tones of problems and of the rows of `events`.
import { capital } from '../kit/format.js';

const ADDRESS = /^\[?[\da-f]+[.:][\da-f.:\]]+$/i;
// The kinds of problem whose subject can be a client id, and those that endanger all clients.
const OF_CLIENTS = new RegExp('^(queue_|sink_|loop|shared_client_id|login_failed|refused|reconnects|flapping|keep_alive'
  + '|half_open|bad_|device_|denied|rate_limited|unacknowledged|slow_reader|too_large|untrusted_bridge'
  + '|orphaned_session|filter_mismatch|publisher_blocked|pubrel_ignored|unknown_topic_alias|closes_in_burst)');
const SEVERE = new RegExp('^(no_primary|no_standby|disk_|store_damaged|certificate_expired|two_primary|standby_not_ready'
  + '|standby_behind|unreachable|port_blocked|vip_conflict|set_aside|tls_file_expired|clients_missing)');
const CLIENT_EVENTS = {
  connected: ['neutral', 'Connected'], disconnected: ['neutral', 'Disconnected'], refused: ['warn', 'Connection refused'],
  denied: ['warn', 'Denied'], dropped: ['warn', 'Messages dropped'], missing: ['bad', 'Did not return'],
};
const AFTER_OUTAGE = {
  clients_back: ['good', 'All devices are back'], clients_missing: ['bad', 'Devices did not return'],
  clients_awaited: ['warn', 'Devices were not back yet'], set_aside: ['bad', 'Messages were set aside'],
};
const ROLE_TROUBLE = /_lost$|^(frozen|fenced|stepped_down|declined|behind|alone)$/;
const GROUP_MIN = 3;
const GROUP_PAUSE_MS = 60_000;

export const words = (name) => capital(name.replaceAll('_', ' ')
  .replace(/\b(tls|http|mqtt|api|vip|id)\b/g, (word) => word.toUpperCase()));
export const problemTone = (kind) => (SEVERE.test(kind) ? 'bad' : 'warn');
export const isClientProblem = (kind, subject) => OF_CLIENTS.test(kind) && !ADDRESS.test(subject);
// The other rows of the kind `outage` say what followed one.
export const beginsOutage = (row) => row.kind === 'outage' && row.downtime_ms !== undefined;

// Returns {tone, icon, title}, and `client` or `name` if the row has a subject to show.
export function headingOf(row) {
  const { kind, code, subject } = row;
  const heading = (icon, [tone, title], rest) => ({ icon, tone, title, ...rest });
  const about = isClientProblem(code, subject) ? { client: subject } : { name: subject };
  if (CLIENT_EVENTS[kind]) return heading('devices', CLIENT_EVENTS[kind], subject ? { client: subject } : { name: 'many devices' });
  if (beginsOutage(row)) return code === 'switchover' ? heading('swap', ['info', 'Switchover']) : heading('problems', ['bad', 'Outage']);
  switch (kind) {
    case 'outage': return heading('devices', AFTER_OUTAGE[code] ?? ['warn', words(code)]);
    case 'role': return heading('server', [ROLE_TROUBLE.test(code) ? 'warn' : 'neutral', `Node ${subject}`]);
    case 'problem': return heading('problems', [problemTone(code), words(code)], about);
    case 'resolved': return heading('check', ['good', `Resolved: ${words(code)}`], about);
    case 'alert': return heading('alerts', ['neutral', 'Alert'], about);
    case 'change': return heading('edit', ['info', 'Change'], { name: subject && `by ${subject}` });
    default: return heading('info', ['neutral', words(kind)], { name: subject });
  }
}

// Returns lists of rows in the same order. A list has one row, or a run of the same event, so that
// 300 devices that leave together take one line.
export function inRuns(rows) {
  const runs = [];
  for (const row of rows) {
    const last = runs.at(-1)?.at(-1);
    const continues = last?.kind === row.kind && last.code === row.code && Math.abs(last.at - row.at) < GROUP_PAUSE_MS
      && !['role', 'outage', 'change'].includes(row.kind);
    if (continues) runs.at(-1).push(row);
    else runs.push([row]);
  }
  return runs.flatMap((run) => (run.length >= GROUP_MIN ? [run] : run.map((row) => [row])));
}

// Inserts a row without values wherever the rows of `history` lack more time than a row covers.
export const withGaps = (rows) => rows.flatMap((row, at) => (at > 0 && row.gap_ms > Math.min(row.covered_ms, rows[at - 1].covered_ms)
  ? [{ at: row.at - row.gap_ms / 2 }, row] : row));
