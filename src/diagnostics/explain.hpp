// Explain: why a client has or has not got its messages, in rows and sentences that a person can
// act on. snapshot_client() looks at the broker, in a bounded time; all else works on values and
// may run on any thread. Nothing here changes anything.
#pragma once

#include "broker/telemetry/history.hpp"
#include "broker/telemetry/problems.hpp"
#include "diagnostics/inspect.hpp"
#include "diagnostics/log_trail.hpp"
#include "topic/near_miss.hpp"

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// A shared subscription, and the other clients of its group.
struct SharedWith {
  std::string filter;
  std::vector<std::string> clients;  // At most ten.
  std::size_t count = 0;             // Of all.
};

// A topic that cannot be published to, and the clients whose full queues are the cause.
struct BlockedTopic {
  std::string topic;
  std::vector<std::string> clients;
};

// The state of a client, and of the messages on their way to it.
struct ClientSnapshot {
  std::string client_id;
  Instant now;
  std::optional<SessionReport> session;  // Nothing: it has none.
  std::optional<ClientReport> client;    // Nothing: it is not connected.
  std::vector<DeliveryReport> inflight;  // The oldest.
  std::optional<DeliveryReport> oldest;  // That waits.
  bool oldest_on_disk = false;
  bool oldest_fills_outbox = false;
  std::uint32_t receive_maximum = 0;  // Of the connection.
  std::uint32_t inflight_max = 0;     // limits.max_inflight
  std::uint32_t outstanding = 0;      // In flight on this connection.
  std::optional<QueueReport> queue;   // Nothing: it is less than half full.
  std::vector<Problem> problems;      // With this client.
  std::vector<std::string> held_by;   // Clients whose full queues keep it from publishing.
  std::string blocked_topic;          // Of the message that waits for them.
  std::vector<BlockedTopic> stopped;  // Of those that it subscribes to.
  std::vector<SharedWith> shared;     // With at least one other client.
  std::string similar;                // A client whose id is nearly the same; of an unknown one.
  bool queue_qos0 = false;
  bool disk_low = false;
  std::optional<bool> may_receive;            // The topic that was asked for; nothing: none was.
  std::vector<HistoryRow> connection_events;  // When it came, went and was refused; oldest first.
  HistoryCursor cursor;                       // For the next History::page().
  Lsn next_lsn = 0;
  SessionId session_id{};
};

// `topic` empty: none in particular.
ClientSnapshot snapshot_client(const BrokerContext& context, const std::string& client_id,
                               const std::string& topic, Instant now);

// Merges both, oldest first. An event that is in both gives one row, with the lsn of the log.
// `ring` is newest first, as History returns it. Acknowledgements get the topic of what they
// acknowledge.
std::vector<HistoryRow> merge(std::vector<HistoryRow> ring, const std::deque<HistoryRow>& log);

// Merges the visits into the rows. A visit that is already there gives no second row.
std::vector<HistoryRow> merge_connection_events(std::vector<HistoryRow> rows,
                                                std::vector<HistoryRow> events);

// Whether a row about messages is about this topic; all others are about every topic.
bool concerns(const HistoryRow& row, std::string_view topic);

// The row's number, detail and text in words, as far as its columns lack them; may be empty.
std::string detail_of(const HistoryRow& row);
bool is_about_message(HistoryKind kind);  // Its text is a topic.

// What follows: sentences. `show` makes a time readable.
using ShowTime = std::string (*)(std::int64_t ms);
std::vector<std::string> explain_client(const ClientSnapshot& snapshot,
                                        const std::vector<HistoryRow>& rows, ShowTime show);
std::string describe_blocked_topic(const BlockedTopic& stopped);
struct NearFilter {
  std::string filter;
  NearMiss miss{};
};
// Whether its subscriptions, those whose filters match, let a message of the topic through. `near`:
// those that nearly match.
std::vector<std::string> explain_subscriptions(const ClientSnapshot& snapshot,
                                               const std::string& topic,
                                               const std::vector<SubscriptionReport>& matching,
                                               const std::vector<NearFilter>& near = {});
// The last message of the topic is older than all subscriptions that match, so it is not sent.
// Nothing if the topic is stopped: then that is why no newer one comes.
std::optional<std::string> explain_late_subscription(
    const ClientSnapshot& snapshot, const std::vector<HistoryRow>& rows, const std::string& topic,
    const std::vector<SubscriptionReport>& matching, Instant published_at, ShowTime show);

}  // namespace tandemq
