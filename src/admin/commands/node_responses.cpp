// The responses about a node: its status, problems, history, health and stored data.
#include "admin/commands/response_schemas.hpp"

namespace tandemq::command_table {

const char kNodeResponses[] = R"schemas(
Witness:
  available: boolean Whether the witness responds.
  writable: boolean Whether the witness accepts writes.
  address?: text The value of witness.address, if the witness is built in.
  age_ms?: ms The age of the last response.
  problem?, term?
  primary?: text The primary according to the witness's record.
  insync?: [text] The nodes that have all acknowledged messages.
  released?: boolean Whether the primary has given up its role.

Verdict:
  serves: boolean True if it would.
  state: text A name for the situation.
  may_switch: boolean Whether a switchover is possible.
  reason?: text Why the standby would not serve.
  remedy?: text What to do.

Failover:
  role: text The state of the failover rules, such as paired, solo or insync.
  policy: text The value of failover.policy.
  since: time When that state began.
  event: text The event that led to the state.
  reason: text The reason for the state, for people.
  if_peer_dies: text What this node would do if its peer failed now.
  serves_if_peer_dies: boolean Whether this node would then serve clients.
  takeover_ms: ms How long a takeover would take.
  tickle_acks: object The TCP packets that make clients reconnect after a takeover.
    enabled: boolean Whether this node can send them.
    reason?: text Why it cannot.
    sent?: integer The number of packets sent.
    clients_known?: integer The number of the primary's clients that this standby knows.
  last_takeover?: object The last outage that this process has ended.
    at
    downtime_ms: ms How long no node served clients.
    text: text The length, and how many clients are back, for people.
  waiting_for?: text What this node needs before it can continue.
  verdict: Verdict Whether the standby would serve.
  unreachable?: text Why clients cannot reach this primary.
  second_path?: object The UDP heartbeats.
    reachable: boolean Whether any heartbeat has arrived.
    seen_ms_ago?
  gateway?: object The pings to failover.gateway.
    reachable: boolean Whether the gateway responds.
    seen_ms_ago?
  client_network: text The state of the clients' network, as this node sees it.
  client_ports?: (open|blocked|unknown) The result of the probes of both nodes' client ports.

Peer:
  address: text The address of the other node.
  node: text The other node's name. It is empty before the first connection.
  connected: boolean Whether the nodes are connected.
  role: text The other node's role, or "unknown".
  lsn
  in_sync: boolean Whether the standby has all acknowledged messages.
  seen_ms_ago?, problem?
  version?: text The other node's version.
  clock_offset_ms?: ms How far the other node's clock is ahead.
  vip_assigned?: boolean Whether the other node has the virtual IP address.
  different_settings?: [text] The settings that should be equal on both nodes, but differ.

Replication:
  mode: text The configured mode of replication.
  committed?: integer The last committed position in the log. Primary only.
  acknowledges?: text What an acknowledgement currently waits for. Primary only.
  outdated?: boolean Whether this standby may lack acknowledged messages.
  phase: text What replication is doing.
  lag_records, lag_bytes?, lag_ms?
  resync?: (waiting|running) The state of a damaged standby's full sync.
  full_sync?: object The progress of a full sync.
    rows: integer The number of rows received.
    estimated_rows: integer The estimated total of rows.
    bytes: bytes The estimated size received.
    estimated_bytes: bytes The estimated total size.
    rows_per_s: integer The average rate.
    remaining_s?: number The estimated remaining time. In seconds.

Follower:
  node
  address: text The follower's address.
  connected: boolean Whether the follower is connected.
  in_sync: boolean Whether the follower has caught up.
  lsn, lag_records, lag_bytes, lag_ms, seen_ms_ago
  version?: text The follower's version.
  full_sync?: boolean True during a full sync.
  full_sync_rows?: integer The number of rows stored in that full sync.
  full_syncs?: integer The number of full syncs begun.
  promoted_in_term?: integer The term in which the follower is a second primary.

NodeState:
  role: (primary|standby) The node's role.
  node, term, lsn
  cluster: text The value of cluster.id.
  persistent_sessions: integer The number of sessions that outlive their connection.
  memory?: object The memory of a primary.
    pressure: text What is restricted because memory is short.
  store_damage?: text The damage that was found in the store.
  scrubbed_ms_ago?: ms The time since the whole store was last checked.
  disk_stalled_ms?: ms How long the disk has been stalled.
  failover?: Failover Absent without a peer, as are 'peer' and 'replication'.
  vip?: object How clients reach the primary.
    address?: text The value of vip.address.
    assigned?: boolean Whether this node has the address.
    location?: text Where the address leads, according to vip.command.
    kubernetes_service?: text The value of vip.kubernetes_service.
    selected_pod?: text The pod that the Service selects.
    problem?
  relay?: object The clients that the standby passes on to the primary.
    connections: integer Their number.
    problem?
  witness?: Witness The witness, if there is one.
  unreachable_sites?: [text] A message for each bridge that the standby could not connect.
  followers?: [Follower] The followers at other sites. Primary only.
  other_site?: object The relation to a primary at another site.
    followed?: boolean Whether this follower still follows.
    other_primary?: text The node that is also a primary.
  peer?: Peer The other node.
  replication?: Replication The state of replication.

BriefNodeState:
  role: (primary|standby) The node's role.
  node, term
  failover?: object The state of automatic failover.
    reason: text The reason for the last change of role.
    takeover_ms: ms How long a takeover would take.
    waiting_for?: text What this node needs before it can continue.
    unreachable?: text Why clients cannot reach this primary.
    verdict: Verdict Whether the standby would serve.
  peer?: object The other node.
    address, node
    connected: boolean Whether the replication connection is open.
    role: text Its role.

Traffic:
  qos0: integer The number of QoS 0 messages.
  qos1: integer The number of QoS 1 messages.
  qos2: integer The number of QoS 2 messages.
  bytes: bytes The size of their payloads.

Logins:
  waiting: integer The number of logins that wait for a check.
  wait_ms: ms How long a login has to wait.
  known: integer The number of verified logins in the cache.
  checked: integer The number of passwords that were hashed.
  cached: integer The number of logins that the cache accepted.
  repeated: integer The number of wrong logins that were repeated.
  busy: integer The number of logins that were refused because too many waited.
  cold_start: object The work of checking every password once.
    users: integer The number of users.
    argon2_kib: integer The work for Argon2. In KiB.
    pbkdf2_iterations: integer The work for PBKDF2, and its equivalent for bcrypt.
    threads: integer The number of threads that hash passwords.
  repeated_failure?: object A client that keeps repeating a wrong login.
    client, user, address
    count: integer The number of attempts.

Status:
  version: text The broker's version.
  ...NodeState
  uptime_ms?: ms The time as primary. Only a primary has this, and the counters up to 'limits'.
  connections?: integer The number of connected clients.
  connections_max?: integer The limit on connections.
  sessions?: integer The number of sessions.
  subscriptions?, queued?, inflight?
  subscription_bytes?: bytes The size of all subscriptions.
  filters?: integer The number of different topic filters.
  retained?: object The retained messages.
    count: integer Their number.
    bytes: bytes Their size.
  deepest_queue?: integer The number of messages in the longest queue.
  stored?: integer The number of stored messages.
  wills?: integer The number of wills.
  publishers_blocked?: integer The number of publishers that wait for room in a queue.
  queues?: object How full the queues are.
    when_full: text What happens when a queue is full.
    rules: [text] The rules that change this for some topics.
    at_50: integer The number of queues that are at least 50 % full.
    at_80: integer The number of queues that are at least 80 % full.
    at_95: integer The number of queues that are at least 95 % full.
    fullest: [object] The fullest queues.
      client
      percent: integer How full the queue is.
      finding: text A description for people.
  ack?: object When messages are acknowledged.
    level: text The default level.
    rules: [text] The listeners and rules that have their own level.
  acknowledged?: {integer} The number of acknowledged messages, by level.
  received?: Traffic The messages from clients.
  sent?: Traffic The messages to clients.
  dropped?: {integer} The number of dropped messages, by reason and as "total".
  table_rows?: integer The number of rows written to the tables.
  accepted?: integer The number of accepted connections.
  refused?: integer The number of refused connections.
  logins_failed?: integer The number of failed logins.
  logins_throttled?: integer The number of logins that were throttled.
  logins?: Logins The checks of passwords.
  session_takeovers?: integer The number of connections that replaced one with the same client id.
  sessions_expired?: integer The number of expired sessions.
  protocol_errors?: integer The number of protocol errors.
  limits?: {integer} How often each limit was reached.
  memory?: object The memory of a primary.
    max_bytes?: bytes The limit.
    pressure: text What is restricted because memory is short.
    publishers_paused?: integer The number of publishers that are paused for that reason.
  listeners?: text The listeners, for people.
  max_queued_messages?: integer The value of limits.max_queued_messages.
  disk?: object The disk of data.dir.
    free_bytes: bytes The free space.
    low_bytes: bytes The free space that counts as low.
  memory_bytes: bytes The resident memory of the process.
  process: object The resources of the process.
    platform: text The kind of host or container.
    processors: integer The number of processors that the process may use.
    memory_available_bytes: bytes The memory that the process may use.
    max_open_files: integer The limit on open files.
    net_raw?: boolean Whether the process has CAP_NET_RAW.

Health:
  role: (primary|standby|unknown) The node's role.
  live: boolean Whether the process responds.
  ready: boolean Whether the node serves clients, or could take over at once.
  primary: boolean Whether the node serves clients.
  reason: text An explanation for people.

status: Status
watch: NodeState | BriefNodeState
health: Health

problems: object | Note
  kind: text A stable name for the kind of problem.
  subject: text The client id, address, topic or part of the node that has the problem.
  count: integer How often the problem has occurred.
  since_at: time The first occurrence.
  last_at: time The last occurrence.
  resolved: boolean Whether the problem has ended.
  ended_at?: time When the problem ended. Only in the list for a period.
  interrupted?: boolean Whether a restart or a change of role ended its observation.
  finding: text What is wrong.
  remedy: text What to do.
  address?
  others?: integer The number of other subjects with this kind of problem.
  text: text The finding and the remedy in one text.

events:
  at
  kind: text The kind of event, or note for a row that says what the list lacks.
  node: text The node that recorded the event.
  subject: text The node, client or person concerned; empty in the sum of a flood.
  topic: text The topic, or an empty text.
  code: text A stable word for the event or its cause.
  text: text The details, for people.
  summary: text The text, together with the topic and the count.
  count: integer The number of similar events that the row stands for.
  last_at?: time The time of the last of these events.
  has_more?: boolean In the first row: the limit has left out older events.
  complete_since?: time In a note: older events of the period are not on record.
  term?
  from?: text For a role change: the previous state of the failover rules.
  event?: text For a role change: the event that changed the state.
  to?: text For a role change: the new state.
  reason?: text For a role change: the reason according to the failover rules.
  downtime_ms?: ms For an outage, which begins at `at`: how long no node served clients.
  accuracy?: text How to read downtime_ms: measured, about, at least or at most.
  clients_before?: integer The number of clients that were connected before the outage.
  clients_back?: integer The number of those clients that have returned.
  clients_back_ms?: ms The time from the start of the outage to the last return.
  set_aside?: integer The number of acknowledged messages that are set aside.

history:
  at: time The time of the row's first sample.
  covered_ms: integer The time that the row's samples cover. In milliseconds.
  gap_ms?: integer The time without samples since the previous row. In milliseconds.
  dropped: integer The number of dropped messages.
  connections: number Connected clients.
  connects_per_s: number New connections per second.
  received_per_s: number Messages from clients per second.
  sent_per_s: number Messages to clients per second.
  queued: number Queued messages.
  deepest_queue: number Messages in the longest queue.
  dropped_per_s: number Dropped messages per second.
  commit_p99_ms: number The 99th percentile of the commit time. In milliseconds.
  fsync_p99_ms: number The 99th percentile of the fsync time. In milliseconds.
  memory_bytes: number The resident memory. In bytes.
  disk_free_bytes: number The free disk space. In bytes.
  lag_records: number Records that the standby lacks.

store info:
  first_lsn, last_lsn
  log_bytes: bytes The size of the log.
  tables_at: integer The position in the log up to which the tables are current.
  tables: {object} The tables, by name.
    rows: integer The estimated number of rows, each of which may hold many items.
    bytes: bytes The estimated size.
  counts?: object The exact contents. A primary includes those of non-persistent sessions.
    sessions: integer The number of sessions.
    subscriptions: integer The number of subscriptions.
    messages: integer The number of stored messages, each of which may be in many queues.
    queued: integer The number of messages that wait in queues.
    inflight: integer The number of deliveries that were sent and not acknowledged.
    retained: integer The number of retained messages.
    wills: integer The number of wills.
  store_bytes: bytes The size of the store on the disk.
  disk_free_bytes?: bytes The free disk space.
  archived?: integer The position up to which the log is archived.
  disk_low?: boolean Whether disk space is low. Primary only.
  memory?: object The messages that the broker holds. Primary only.
    bodies: integer Their number.
    bodies_bytes: bytes The size of those in memory.
)schemas";

}  // namespace tandemq::command_table
