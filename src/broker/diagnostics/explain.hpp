// Explains why a client has or has not received its messages, as rows of events and notes that a
// person can act on. snapshot_client() reads the broker on the core thread, in bounded time. All
// other functions work on values and may run on any thread. Nothing here changes the broker.
#pragma once

#include "broker/diagnostics/inspect.hpp"
#include "broker/diagnostics/log_trail.hpp"
#include "broker/telemetry/history.hpp"
#include "broker/telemetry/problems.hpp"
#include "mqtt/topic/near_miss.hpp"
#include "storage/timeline/entry.hpp"

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// A shared subscription, and the other clients of its group.
struct SharedWith {
  std::string filter;
  std::vector<std::string> clients;  // At most ten of the other clients.
  std::size_t count = 0;             // The number of all other clients.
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
  std::optional<SessionReport> session;  // Unset if the client has no session.
  std::optional<ClientReport> client;    // Unset if the client is not connected.
  std::vector<DeliveryReport> inflight;  // The oldest messages in flight.
  std::optional<DeliveryReport> oldest;  // The oldest queued message.
  bool oldest_on_disk = false;
  bool oldest_fills_outbox = false;
  std::uint32_t receive_maximum = 0;  // The client's Receive Maximum.
  std::uint32_t inflight_max = 0;     // limits.max_inflight
  std::uint32_t outstanding = 0;      // The messages in flight on this connection.
  std::optional<QueueReport> queue;   // Unset if the queue is less than half full.
  std::vector<Problem> problems;      // The problems whose subject is this client.
  std::vector<std::string> held_by;   // The clients whose full queues keep it from publishing.
  std::string blocked_topic;          // The topic of the message that waits for them.
  std::vector<BlockedTopic> stopped;  // The blocked topics that it subscribes to.
  std::vector<SharedWith> shared;     // The groups with at least one other client.
  std::string similar;                // For an unknown client, a known one with nearly the same id.
  bool queue_qos0 = false;
  bool disk_low = false;
  std::optional<bool> may_receive;  // Whether it may read the queried topic, if there is one.
  HistoryCursor cursor;             // The cursor for the next History::page().
  SessionId session_id{};
};

// Returns the current state of the client. `topic` is the topic of interest, or empty.
ClientSnapshot snapshot_client(const BrokerContext& context, const std::string& client_id,
                               const std::string& topic, Instant now);

// Merges the events from History (`ring`, newest first) and from the log, and returns them oldest
// first. An event that is in both gives one row, with the LSN from the log. Acknowledgements get
// the topic of the message that they acknowledge.
std::vector<HistoryRow> merge(std::vector<HistoryRow> ring, const std::deque<HistoryRow>& log);

// Merges the timeline's client events, in log time, into the rows. Both are oldest first. An entry
// completes the rows of its events, and adds one row for the events that have none.
std::vector<HistoryRow> merge_timeline(std::vector<HistoryRow> rows,
                                       const std::vector<timeline::Entry>& entries);

// Returns false if the row is about a message on another topic. Other rows concern every topic.
bool concerns(const HistoryRow& row, std::string_view topic);

// Returns the row's details in words, as far as its columns do not show them. May be empty.
std::string detail_of(const HistoryRow& row);
// Returns whether events of this kind are about a message, so that their text is a topic.
bool is_about_message(HistoryKind kind);

// A function that formats a time for the notes below.
using ShowTime = std::string (*)(std::int64_t ms);
// Returns notes for the operator about the client's connection, problems, lost messages and queue.
std::vector<std::string> explain_client(const ClientSnapshot& snapshot,
                                        const std::vector<HistoryRow>& rows, ShowTime show);
// Returns the one of those notes that describes this problem.
std::string explain_problem(const Problem& problem, ShowTime show);
// Appends a note with the total for each reason why messages of the rows were lost.
void add_losses(const std::vector<HistoryRow>& rows, ShowTime show,
                std::vector<std::string>& notes);
// Returns a note that names the full queue that blocks the publishers of a topic.
std::string describe_blocked_topic(const BlockedTopic& stopped);
struct NearFilter {
  std::string filter;
  NearMiss miss{};
};
// Returns notes on whether the client's subscriptions let messages of the topic through. `matching`
// are those whose filters match, and `near` the filters that nearly match.
std::vector<std::string> explain_subscriptions(const ClientSnapshot& snapshot,
                                               const std::string& topic,
                                               const std::vector<SubscriptionReport>& matching,
                                               const std::vector<NearFilter>& near = {});
// Returns a note if the last message of the topic was published before all matching subscriptions
// were made. Returns nothing if the topic is blocked, because that explains why no newer one comes.
std::optional<std::string> explain_late_subscription(
    const ClientSnapshot& snapshot, const std::vector<HistoryRow>& rows, const std::string& topic,
    const std::vector<SubscriptionReport>& matching, Instant published_at, ShowTime show);

}  // namespace tandemq
