// The table of problems says for each kind how often it must be observed to count, when it is
// resolved, and which text the operator reads. A new kind needs a value here and a row in
// problem_rules.cpp. Constants and pure functions; any thread.
#pragma once

#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace tandemq {

// The kinds, in the order in which `problems` lists them. A comment names the subject if it is not
// simply a client id.
enum class ProblemKind : std::uint8_t {
  no_primary,     // A node that is not primary and sees no primary.
  disk_full,      // A node.
  store_damaged,  // A node.
  unreadable_message,
  disk_stalled,           // A node.
  certificate_expired,    // A listener.
  tls_file_expired,       // Any other certificate, or a revocation list; see Expiry::name.
  handshakes_fail,        // The port of a listener, see port_subject().
  port_blocked,           // A node with a client port that the other node cannot reach.
  vip_conflict,           // A virtual IP address that another host uses too.
  no_standby,             // The other node of the pair.
  standby_behind,         // A standby that connects, but does not get or stay in sync.
  modes_differ,           // A standby whose replication.mode is not that of its primary.
  kubernetes_api,         // A node whose requests for the Lease or the Service fail.
  relay_failed,           // A standby that cannot pass its clients on.
  repaired,               // A primary whose data lack a damaged part.
  resyncing,              // A damaged node that is not primary.
  duplicate_node,         // A node that refuses a clone of its peer or of a follower.
  set_aside,              // A node whose diverged data are neither replayed nor dismissed.
  deleted_user,           // A node whose diverged data delete a user that still exists.
  possible_loss,          // The primary, after a crash of all machines that had unsynced records.
  unclean_start,          // A node whose previous process did not stop in order.
  clients_missing,        // Always "clients": those that have not returned after an outage.
  archive_stalled,        // A node.
  audit_failed,           // A node.
  timeline_failed,        // A node.
  no_backup,              // A node whose scheduled backup has failed or is overdue.
  two_primary_sites,      // A node that is primary at another site.
  slow_commit,            // A node.
  long_step,              // A node.
  queue_full,             // The client that does not fetch its messages.
  queue_near_limit,       // The same.
  disk_filling,           // A node.
  memory_pressure,        // A node.
  witness_down,           // A primary.
  needs_standby,          // A primary that would stop if its standby failed.
  bridge_down,            // The client id of a bridge of this broker.
  bridge_session_lost,    // The same.
  not_bridged,            // The same.
  sink_stalled,           // The client id of a sink, which reports this itself (mqtt/identity.hpp).
  sink_unsubscribed,      // The same.
  sink_refused_rows,      // The same.
  sink_not_reading,       // The same.
  sink_few_replicas,      // The same.
  sink_fenced,            // The same.
  sink_clock,             // The same.
  sink_refused_records,   // The same.
  sink_skipped,           // The same.
  sink_lost_rows,         // The same.
  sink_lost_records,      // The same.
  sink_backlog,           // The client id of a sink whose queue is old and does not shrink.
  standby_sink,           // The client id of a sink beside a standby, which `other` names.
  follower_disconnected,  // A follower at another site, or follower.listen.
  follower_lagging,       // The same.
  loop,
  bridge_loop,          // The client id of a bridge.
  duplicate_site_name,  // The same.
  invalid_bridge,       // The same.
  invalid_data,         // A topic or a client id.
  shared_client_id,
  token_keys,  // Always "provider": the identity provider whose keys cannot be fetched.
  // An address whose clients are throttled because of another client's wrong passwords.
  login_throttled,
  login_failed,
  connection_limit,   // A client, a user or an address.
  refused,            // Any other refusal of a CONNECT.
  tls_on_plain_port,  // An address, as for all kinds up to tls_failed.
  plain_on_tls_port,
  http_on_mqtt_port,
  mqtt_on_http_port,
  http_flood,  // An address whose connections to admin.http were closed to make room.
  console_login,
  sign_on_refused,
  server_certificate,  // The client does not accept the certificate of the broker.
  client_certificate,
  unverifiable_client,  // The listener's CA or revocation list is not valid.
  tls_mismatch,
  tls_failed,
  unknown_topic_alias,
  closes_in_burst,
  reconnects,
  flapping,
  keep_alive_timeout,
  half_open,
  bad_packet,
  bad_topic,
  denied,
  sparkplug_host_absent,    // A Sparkplug host.
  sparkplug_birth_refused,  // A Sparkplug node as GROUP/NODE, as for the next kinds.
  sparkplug_birth_unseen,
  sparkplug_no_birth,
  sparkplug_waiting,
  sparkplug_dropped,
  sparkplug_duplicate,
  sparkplug_will,
  sparkplug_gap,
  sparkplug_rebirths,
  rate_limited,
  limit,  // A client, a user or an address.
  unacknowledged,
  pubrel_ignored,
  slow_reader,
  too_large,
  device_certificate,
  orphaned_session,
  connections_near_limit,  // A node.
  certificate_expiring,    // A listener.
  tls_file_expiring,       // See tls_file_expired.
  untrusted_bridge,        // A client that claims to be a bridge.
  filter_mismatch,         // The client that should get a topic.
  publisher_blocked,       // A publisher that waits for a full queue, or is refused because of it.
  standby_not_ready,       // A standby that is connected, and would serve no clients.
  unreachable,             // A primary to which the address of the clients does not lead.
  vip_unchecked,           // A primary whose `vip.command check` fails.
  keepalived_stuck,        // A primary that still has the virtual IP.
  no_heartbeats,           // A primary whose standby is connected, but not by UDP.
  config_refused,          // A node with a file that is unreadable, or edited but not applied.
  alert_failed,            // A node that cannot deliver its alerts or heartbeats.
  vip_on_standby,          // A standby, as for the next four kinds.
  settings_differ,
  clocks_differ,
  versions_differ,
  standby_bridge,
  slow_disk,  // A node, as for the next two kinds.
  slow_logins,
  subscription_memory,
  doctor,  // "NODE (CHECK)": a warning of `tandemqctl doctor` that the broker cannot find itself.
  count,
};
inline constexpr std::size_t kProblemKinds = static_cast<std::size_t>(ProblemKind::count);

// The properties that decide how the log, the alerts and the timeline treat a kind.
enum ProblemTrait : unsigned {
  kNoTrait = 0,
  kOfMachine = 1U << 0U,    // See is_about_machine().
  kSeenLocally = 1U << 1U,  // A standby observes the problem too, and records its start.
  kOfStandby = 1U << 2U,    // The problem also ends when the standby leaves or takes over.
  kOfDevice = 1U << 3U,     // One device, or a stranger, can cause the problem; alerts count them.
  kOfHandshake = 1U << 4U,  // An address's handshake has failed. The detail is the port.
  kUrgent = 1U << 5U,       // The problem stops the service or endangers the data.
  kWarnsOfLoss = 1U << 6U,  // A loss may be only minutes away.
  kTrend = 1U << 7U,        // A node needs ten minutes to find the problem.
  kLongDetail = 1U << 8U,   // The details may name files, and may end with advice.
  // The log gets one line a minute instead of one for each connection of the client.
  kHidesConnections = 1U << 9U,
  kEffect = 1U << 10U,      // Another problem is the cause. Not logged, and only listed on request.
  kLogsItself = 1U << 11U,  // The detecting code logs each cause, so the problem adds no line.
};

struct ProblemRule {
  ProblemKind kind{};
  std::string_view name;    // The name in metrics and JSON.
  std::uint32_t times = 1;  // The observations within `within` that make it a problem.
  Seconds within = 60s;
  Seconds resolved_after{};  // The time without an observation that resolves it.
  unsigned traits = 0;       // The bits of ProblemTrait.
  // The description. {subject}, {address}, {detail} and {other} stand for the fields of a Problem,
  // {action} for the first word of `other`. In a command a field is {subject argument} or {subject
  // word}, see base/shell_word.hpp.
  std::string_view finding;
  std::string_view remedy;
  Seconds spacing{};  // An observation that follows the last one sooner is ignored.
};

const ProblemRule& rule_of(ProblemKind kind);
// Returns whether the kind's rule has the trait. ProblemKind::count has none.
bool has_trait(ProblemKind kind, ProblemTrait trait);
// Returns the worse problem that this kind warns of, or ProblemKind::count.
ProblemKind warned_of(ProblemKind kind);
// Returns the kind with this name, or ProblemKind::count if this version does not know it.
ProblemKind problem_kind_of(std::string_view name);

}  // namespace tandemq
