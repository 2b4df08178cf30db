// This directory answers operators' questions about a running broker. It reads the BrokerContext
// and never changes the State, and it is separate from src/broker so that serving clients does not
// depend on it. Reading happens on the core thread, so each call examines a bounded number of items
// and long lists come in pages.
//
// This file copies the state of the broker, its clients and its sessions into plain reports that
// another thread can format. Each list function returns one page and advances its cursor.
#pragma once

#include "access/password_file.hpp"
#include "base/time.hpp"
#include "broker/context.hpp"
#include "broker/diagnostics/sink_watch.hpp"
#include "broker/telemetry/counters.hpp"
#include "broker/telemetry/drops.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline constexpr std::size_t kPageRows = 1'000;     // The most rows in a page.
inline constexpr std::size_t kPageVisits = 10'000;  // The most items examined for a page.

// Returns the number of rows that a row with texts of this size counts for, so that a page holds
// about 1 MB at most.
constexpr std::size_t page_weight(std::size_t bytes) {
  return 1 + bytes / 1'024;
}

struct StatusReport {
  std::string node_id;
  Milliseconds uptime{};
  std::size_t connections = 0;
  std::uint32_t connections_max = 0;
  std::size_t sessions = 0;
  std::size_t subscriptions = 0;
  std::size_t filters = 0;  // The number of distinct filters.
  std::size_t subscription_bytes = 0;
  std::size_t retained_count = 0;
  std::uint64_t retained_bytes = 0;
  std::size_t wills = 0;
  std::size_t messages_stored = 0;  // The message bodies that the log still holds.
  std::uint64_t queued_count = 0;
  std::size_t deepest_queue = 0;
  std::uint64_t inflight_count = 0;
  std::size_t publishers_blocked = 0;
  CommitLevel level{};                        // The level at which the node acknowledges.
  std::vector<std::string> ack_rules;         // The listeners and rules with their own level.
  QueueFull queue_full{};                     // The policy for topics without a rule.
  std::vector<std::string> queue_full_rules;  // The rules for particular topics.
  // See QueueLevels::counts().
  std::array<std::size_t, QueueLevels::kPercent.size()> queue_levels{};
  std::vector<QueueReport> fullest_queues;
  std::map<std::string, SinkStats> sinks;  // See inspect_sinks().
  std::uint64_t dropped = 0;
  // The dropped messages by reason.
  std::array<std::uint64_t, static_cast<std::size_t>(DropReason::count)> drops{};
  Counters counters;
  std::size_t logins_waiting = 0;  // The logins that wait for a check.
  Milliseconds login_wait{};       // The longest current wait for a check.
  std::size_t logins_known = 0;    // The correct logins that need no hash.
  PasswordWork password_work;
  std::size_t hash_threads = 0;
  std::optional<RepeatedLogin> repeated_login;
  std::array<std::uint64_t, kLimits> limit_hits{};
  Pressure pressure{};  // The memory pressure.
  std::size_t publishers_held = 0;
  Problems::Counts problems{};       // The open problems by kind.
  Problems::Counts problems_seen{};  // The observations since the start, by kind.
  std::uint64_t memory_max_bytes = 0;
};
StatusReport inspect_status(const BrokerContext& context, Instant now);

// A client that is connected.
struct ClientReport {
  std::string client_id;
  std::string user_name;
  std::string address;
  std::string listener;
  bool relayed = false;       // Whether it is connected through the standby.
  std::string_view protocol;  // "3.1", "3.1.1" or "5.0"
  Instant connected_at;
  Instant received_at;  // The time of the client's last packet.
  Instant certificate_expires_at = Instant::never();
  std::uint16_t keep_alive_s = 0;
  std::uint32_t session_expiry_s = 0;
  bool blocked = false;  // Whether it waits for room in the queue of another client.
  std::size_t inflight_count = 0;
  std::size_t queued_count = 0;
  std::uint64_t queued_bytes = 0;
  std::size_t subscriptions = 0;
  AckPolicy::Choice ack;
  std::uint64_t received_count = 0;  // The PUBLISH packets on this connection.
  std::uint64_t sent_count = 0;
  bool held = false;                  // Whether reading is paused for lack of memory.
  std::uint32_t throttled_count = 0;  // The pauses for limits.message_rate and byte_rate.
  Milliseconds throttled_for{};
  std::string will_topic;  // Empty if the client has no will.
};

// A session, connected or not.
struct SessionReport {
  std::string client_id;
  std::string user_name;
  bool connected = false;
  bool persistent = false;  // Whether the session outlives its connection.
  std::uint32_t expiry_s = 0;
  Instant opened_at;
  Instant suspended_at;  // Never while the client is connected.
  Instant expires_at;    // The time when it expires unless its client reconnects, or never.
  std::size_t inflight_count = 0;
  std::size_t queued_count = 0;
  std::uint64_t queued_bytes = 0;
  std::size_t subscriptions = 0;
  std::size_t incoming_count = 0;  // The QoS 2 messages received and not yet released.
};

// The position of a walk over the sessions, in the order of their ids.
struct SessionCursor {
  std::uint32_t next = 0;
  bool done = false;
};
std::vector<ClientReport> list_clients(const BrokerContext& context, SessionCursor& cursor);
// Returns the user name of each connected client that has one.
std::vector<std::string> list_connected_users(const BrokerContext& context, SessionCursor& cursor);
std::vector<SessionReport> list_sessions(const BrokerContext& context, SessionCursor& cursor);
std::optional<ClientReport> inspect_client(const BrokerContext& context,
                                           std::string_view client_id);
std::optional<SessionReport> inspect_session(const BrokerContext& context,
                                             std::string_view client_id);

struct SubscriptionReport {
  std::string client_id;
  std::string filter;
  std::uint32_t identifier = 0;
  SubscriptionOptions options;
  bool granted = true;  // Whether the access rules grant it; if not, it delivers nothing.
};
struct SubscriptionCursor {
  SessionCursor session;
  std::string after;  // The last filter listed within the session.
};
std::vector<SubscriptionReport> list_subscriptions(const BrokerContext& context,
                                                   SubscriptionCursor& cursor);
// Returns the next page of one client's subscriptions. Sets `cursor.session.done` after the last.
std::vector<SubscriptionReport> list_subscriptions_of(const BrokerContext& context,
                                                      std::string_view client_id,
                                                      SubscriptionCursor& cursor);

// Returns the next page of retained messages that the filter matches, ordered by topic.
std::vector<MessageRef> list_retained(const BrokerContext& context, std::string_view filter,
                                      TopicCursor& cursor);

// A delivery that is queued for a session or in flight to it.
struct DeliveryReport {
  std::uint64_t sequence = 0;
  DeliveryPhase phase = DeliveryPhase::queued;
  std::uint16_t packet_id = 0;
  mqtt::QoS qos{};
  MessageId id{};      // None once released, or if the message is not in the log.
  MessageRef message;  // Null once released, or while the body is only on disk.
};
// Returns up to `limit` deliveries and at most a page, oldest first, after skipping `skip`.
std::vector<DeliveryReport> peek_queue(const Session& session, std::size_t skip, std::size_t limit);

}  // namespace tandemq
