// The responses about the pair, its witness, diverged data and bridges.
#include "admin/commands/response_schemas.hpp"

namespace tandemq::command_table {

const char kPairResponses[] = R"schemas(
witness init: Witness

verify:
  verdict: (equal|different) The result of the comparison.
  first_lsn: integer The position in the log at which the comparison began.
  last_lsn: integer The position in the log at which the comparison ended.
  parts: integer The number of parts that were compared.
  sessions: integer The session id below which sessions were compared.
  local_digest: text The primary's digest, in hexadecimal.
  peer_digest: text The standby's digest, in hexadecimal.
  reason: text What differs. It is empty if nothing does.

promote:
  ...NodeState
  found: text The data that the node had before.
  next?: text What to do next.

demote:
  role: (standby) The node's new role.

switchover:
  from: text The old primary.
  to: text The new primary.
  term, lsn
  took_ms: ms The duration of the switchover.

fence:
  succeeded: boolean Whether failover.fence_command succeeded.
  outcome: text How the command ended.
  output: [text] The lines that the command printed.

vip list:
  address: text The virtual IP address.
  connections: integer The number of MQTT connections to that address.
  from: text Up to ten of the clients' addresses, separated by spaces.

diverged list:
  name: text The name for the other 'diverged' commands.
  node: text The node that has the data.
  state: (kept|unacknowledged|open|replayed|dismissed) Data that are open are a problem.
  contents: (everything|the end of the log) What was set aside.
  term, first_lsn, last_lsn
  records: integer The number of records.
  messages: integer The number of messages.
  bytes: bytes The size of the file.
  first_at?: time The time of the first record.
  last_at: time The time of the last record.
  damage?: text Why a part cannot be read.

diverged show:
  lsn, at
  type: text The kind of change, such as "message" or "subscribed".
  client?, message?, topic?, qos?, retain?, expires_at?
  payload: payload The payload of a message or will.
  due_at?: time When a will is due.
  detail?: text Further details, for people.

diverged replay:
  published: integer The number of messages published.
  no_subscriber: integer The number of those that had no subscriber.
  skipped: integer The number of messages skipped.
  sessions?: integer The number of sessions that were restored on the primary.
  rebirths?: integer The number of Sparkplug edge nodes that were asked for a rebirth.
  reasons?: {integer} What was left out, and how often.
  differences?: [text] The first 50 changes to settings and retained values that stay undone.

diverged dismiss:
  dismissed: integer The number of entries that were dismissed.

diverged delete:
  deleted: text The name of the deleted data.

Bridge:
  name: text The name of the bridge.
  state: (connecting|connected|waiting|refused|stalled|paused) The state of its connection.
  since: time When that state began.
  address: text The address of the other site.
  queued, queued_bytes
  sent: integer The number of messages sent to the other site.
  received: integer The number of messages received from the other site.
  subscriptions: integer The number of subscriptions at the other site.
  duplicates: integer The number of repeated messages that were recognized.
  refused: integer The number of messages that the other site refused.
  refused_kept: integer The number of refused or unmatched messages that are kept.
  dropped: integer The number of dropped messages.
  protocol?: text The protocol in use.
  reason?: text Why the bridge is not connected.

StoppedBridge:
  name: text The name of the bridge.
  state: (stopped) The bridge has no settings, but still has its queue.
  queued, queued_bytes
  reason: text The same, for people.

bridge list: Bridge | StoppedBridge | Note
bridge set: Change
bridge settings: Note

bridge show:
  ...Bridge
  text: text The state, for people.
  sent_per_s: integer Messages sent per second.
  received_per_s: integer Messages received per second.
  empty_in_ms?: ms When the queue will be empty at the current rate.
  caveats: [text] The guarantees that the other site cannot give.
  sessions_lost: integer How often the other site has lost the bridge's session.
  standby?: text Why the standby could not connect this bridge.
  denied?: text The topics that the other site denies.
  last_error?: text The last error.
  last_error_at?: time The time of the last error.
  oldest_at?: time When the oldest queued message was published.

bridge test, bridge try: object | Note
  node
  address: text The address that was tried.
  step: text The name of the step.
  result: (ok|failed|warning|note) The result of the step.
  found: text What the step found.

bridge pause, bridge resume, bridge retry, bridge delete, bridge rename-site:
  name?: text The name of the bridge.
  result: text What was done.
  deleted?: integer The number of deleted messages.
  remote?: text What happened to the session at the other site.
  next?: text What to do next.
)schemas";

}  // namespace tandemq::command_table
