// ProblemWatch: the problems that no single packet shows: full queues and the publishers that wait
// for them, messages that were dropped, limits, clients that confirm nothing, topics that nearly
// match a subscription. It looks at the BrokerContext about every half a second, a bounded part of
// it each time, so that messages pay nothing. The bounds count bytes as well as items, because
// clients choose the size of their names. Owned by the node; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/context.hpp"
#include "diagnostics/sparkplug_report.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// The work that a search may still do in one step of the core thread. The unit is the time to
// compare one byte, about a nanosecond.
class SearchBudget {
 public:
  static constexpr std::size_t kFull = 1'000'000;
  static constexpr std::size_t kItem = 100;  // To visit a session, a filter or a node of an index.

  void spend(std::size_t work) { spent_ += work; }
  [[nodiscard]] bool is_spent() const { return spent_ >= kFull; }
  [[nodiscard]] std::size_t spent() const { return spent_; }

 private:
  std::size_t spent_ = 0;
};

class ProblemWatch {
 public:
  static constexpr Seconds kUnacknowledgedMax = 60s;

  // Returns the work of its searches, in the unit of SearchBudget.
  std::size_t poll(BrokerContext& context, Instant now);

 private:
  // Publishers, by full receiver. The names are valid during one poll().
  using BlockedPublishers = std::map<SessionId, std::set<std::string_view>>;
  // The publisher cannot publish to the topic now, because of full receivers.
  static void record_blocked_publisher(BrokerContext& context, BlockedPublishers& blocked,
                                       std::string_view publisher, std::string_view topic,
                                       SearchBudget& budget, Instant now);
  // Those with a result return their work.
  std::size_t check_queues(BrokerContext& context, BlockedPublishers& blocked, Instant now);
  std::size_t check_drops(BrokerContext& context, BlockedPublishers& blocked, Instant now);
  void check_unacknowledged(BrokerContext& context, Instant now);
  std::size_t check_near_misses(BrokerContext& context, Instant now);

  std::uint64_t next_drop_ = 1;  // Its sequence.
  struct OldestInflight {
    std::uint64_t sequence = 0;  // Of the oldest delivery in flight,
    Instant since;               // when it was seen first.
  };
  std::map<SessionId, OldestInflight> oldest_inflight_;
  std::size_t next_session_ = 0;
  std::vector<std::string> topics_;  // That are compared with all subscriptions,
  std::size_t topic_session_ = 0;    // from this session on.
  SparkplugWatch sparkplug_;
};

// The clients whose full queues stop the publishers of this topic, by `block` or `reject`. The
// first client id is whole, the others are excerpts.
std::vector<std::string> full_receivers(const BrokerContext& context, std::string_view topic);
// The same as sessions. Adds the work to `budget`; the result is complete even if that is spent.
std::vector<const Session*> full_sessions(const BrokerContext& context, std::string_view topic,
                                          SearchBudget& budget);
// Whether one of its subscriptions matches the topic.
bool subscribes_to(const Session& session, std::string_view topic);
// The topic of the message with which a publisher waits; empty: it does not.
std::string_view blocked_topic(const Connection& connection);

}  // namespace tandemq
