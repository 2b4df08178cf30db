// Watches the queues of the $sink/ sessions, whether their sinks are connected or not: for the
// metrics, and for the problem sink_backlog. Each call visits at most 10,000 sessions, and reports
// at most kSinksMax. SinkWatch is owned by ProblemWatch; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/context.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>

namespace tandemq {

inline constexpr std::size_t kSinksMax = 100;

struct SinkStats {
  std::uint64_t messages = 0;  // The messages that the sink has not acknowledged.
  bool connected = false;
};
// Returns the sinks that have a subscription, by an excerpt of their client ids. This leaves out
// the sessions that only publish, such as those of Kafka's partitions.
std::map<std::string, SinkStats> inspect_sinks(const State& state);

class SinkWatch {
 public:
  static constexpr Seconds kWaitMax = 60s;

  // Records sink_backlog for each sink whose oldest message has waited longer than kWaitMax, unless
  // the sink is connected and has fewer messages than kWaitMax ago. Call it about twice a second.
  void poll(BrokerContext& context, Instant now);

 private:
  struct Sample {
    Instant at;
    std::size_t messages = 0;
    MessageId next_message{};  // Messages with lower ids were published before `at`.
  };
  // The history of a queue that no poll has found empty.
  struct Backlog {
    Instant opened_at;  // Tells the session from an earlier one with the same id.
    // Oldest first. The first one is the newest that is at least kWaitMax old, if there is one.
    std::deque<Sample> samples;
    std::uint64_t oldest_sequence = 0;  // The oldest delivery at the last poll.
    MessageId oldest_message{};
    Instant waits_since = Instant::never();  // That delivery has waited at least since this time.

    void add_sample(const State& state, const Session& session, Instant now);
    void date_oldest(const Delivery& oldest, Instant now);
  };

  static void check(BrokerContext& context, const Session& session, Backlog& backlog, Instant now);

  std::map<SessionId, Backlog> backlogs_;
};

}  // namespace tandemq
