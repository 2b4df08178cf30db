// The table of problems: what is seen, how often it must be seen to be a problem, when it is over,
// and what the operator reads. A new kind of problem is a value here and a row there.
// Constants and pure functions; any thread.
#pragma once

#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace tandemq {

// The worst first. The subject is a client id unless another one is named.
enum class ProblemKind : std::uint8_t {
  no_primary,     // A node that does not lead and sees no other one that does.
  disk_full,      // A node.
  store_damaged,  // A node.
  unreadable_message,
  disk_stalled,           // A node.
  certificate_expired,    // A listener.
  no_standby,             // The other node of the pair.
  repaired,               // A node that leads with data from which a damaged part is missing.
  resyncing,              // A damaged node that does not lead.
  archive_stalled,        // A node.
  no_backup,              // A node whose scheduled backup has failed or is overdue.
  two_primary_sites,      // A node that leads at another site.
  slow_commit,            // A node.
  queue_full,             // The client that does not fetch its messages.
  bridge_down,            // The client id of a bridge of this broker.
  bridge_session_lost,    // The same.
  not_bridged,            // The same.
  sink_stalled,           // The client id of a sink, which reports this itself (mqtt/identity.hpp).
  sink_unsubscribed,      // The same.
  sink_refused_rows,      // The same.
  follower_disconnected,  // A follower at another site, or follower.listen.
  follower_lagging,       // The same.
  loop,
  bridge_loop,          // The client id of a bridge.
  duplicate_site_name,  // The same.
  invalid_bridge,       // The same.
  invalid_data,         // A topic or a client id.
  shared_client_id,
  login_throttled,  // An address whose clients wait because of another one's wrong passwords.
  login_failed,
  connection_limit,   // A client, a user or an address.
  refused,            // Any other refusal of a CONNECT.
  tls_on_plain_port,  // An address; so are the next ones.
  plain_on_tls_port,
  http_on_mqtt_port,
  mqtt_on_http_port,
  http_flood,  // Its connections to admin.http were closed to make room.
  console_login,
  server_certificate,  // The client does not accept the certificate of the broker.
  client_certificate,
  tls_mismatch,
  tls_failed,
  reconnects,
  keep_alive_timeout,
  half_open,
  bad_packet,
  bad_topic,
  denied,
  sparkplug_host_absent,    // A Sparkplug host.
  sparkplug_birth_refused,  // A Sparkplug node, as GROUP/NODE; so are the next ones.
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
  slow_reader,
  too_large,
  queue_near_limit,
  connections_near_limit,  // A node.
  certificate_expiring,    // A listener.
  bridge_file,             // A node whose file differs from the bridges in force.
  untrusted_bridge,        // A client that claims to be a bridge.
  filter_mismatch,         // The client that should get a topic.
  publisher_blocked,       // A publisher that waits for a full queue, or is refused because of it.
  standby_not_ready,       // A standby that is connected, and would serve no clients.
  unreachable,             // A primary without its virtual IP.
  config_refused,          // A node with a file that is unreadable, or edited and not in force.
  count,
};
inline constexpr std::size_t kProblemKinds = static_cast<std::size_t>(ProblemKind::count);

struct ProblemRule {
  ProblemKind kind{};
  std::string_view name;     // For metrics and JSON.
  std::uint32_t times = 1;   // It is a problem when it was seen this often
  Seconds within = 60s;      // in this time.
  Seconds resolved_after{};  // It is over when it was not seen for this long.
  // {subject}, {address}, {detail} and {other} stand for the fields of a Problem, {action} for the
  // first word of `other`. In a command a field is {subject argument} or {subject word}, see
  // base/shell_word.hpp.
  std::string_view finding;
  std::string_view remedy;
  // The log gets one line a minute in place of one for each connection of the client.
  bool hides_connections = false;
  // Another problem is its cause, so it is not logged, and listed only on request.
  bool is_effect = false;
};

const ProblemRule& rule_of(ProblemKind kind);
// ProblemKind::count: this version does not know it.
ProblemKind problem_kind_of(std::string_view name);

}  // namespace tandemq
