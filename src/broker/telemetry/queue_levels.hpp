// QueueLevels tracks the sessions whose queue is at least half full and the level that each has
// reached, and forecasts when queues will be full. A queue that is less than half full costs two
// comparisons per message. Owned by BrokerContext; core thread.
#pragma once

#include "base/fill_forecast.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "config/limits_config.hpp"
#include "storage/state/session.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace tandemq {

struct BridgeSet;
struct BrokerContext;
struct LimitsConfig;

// The most that may be queued for a session.
struct QueueLimits {
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;
};
QueueLimits queue_limits(const BrokerContext& context, const Session& session);
// Returns the same for other settings. `own` is the session's bridge, or null.
QueueLimits queue_limits(const LimitsConfig& limits, const Session& session, const BridgeSet* own);
// Returns the queue's share of its message or byte limit, whichever is larger.
unsigned queue_percent(const BrokerContext& context, const Session& session);

class QueueLevels {
 public:
  static constexpr std::array<unsigned, 3> kPercent = {50, 80, 95};

  // Records that the session's queue reaches 50, 80 or 95 % of `most`, if it does with one more
  // message of `message_size` bytes. Call it before queueing the message.
  void note(const Session& session, QueueLimits most, std::size_t message_size) {
    const Outgoing& queue = session.outgoing;
    if (2 * (queue.queued_count() + 1) >= most.messages ||
        2 * (queue.queued_bytes() + message_size) >= most.bytes)
      rise(session, most, message_size);
  }
  // Forgets a session that has ended.
  void forget(SessionId session);

  // Lowers the level of queues that have fallen well below it, and updates the forecasts of up to
  // 1,000 sessions. Call it about twice a second.
  void poll(const BrokerContext& context, Instant now);

  // Returns the number of sessions whose queue is at least 50, 80 and 95 % full.
  [[nodiscard]] const std::array<std::size_t, kPercent.size()>& counts() const { return counts_; }
  // Returns the sessions that are at least half full, each with the number of levels it has
  // reached.
  [[nodiscard]] const std::map<SessionId, std::size_t>& sessions() const { return levels_; }
  // Returns the sessions that have reached 80 %.
  [[nodiscard]] const std::set<SessionId>& filling() const { return filling_; }
  // Returns the sessions whose queue will soon be full, whatever its level.
  [[nodiscard]] const std::set<SessionId>& soon_full() const { return soon_full_; }
  // Returns the time until the session's queue is full, or 0 if it does not grow steadily.
  [[nodiscard]] Milliseconds full_in(SessionId session) const;

 private:
  void rise(const Session& session, QueueLimits most, std::size_t message_size);
  void lower(std::map<SessionId, std::size_t>::iterator entry, std::size_t level);
  void forecast(const Session& session, QueueLimits most, Instant now);

  std::map<SessionId, std::size_t> levels_;
  std::set<SessionId> filling_;
  std::array<std::size_t, kPercent.size()> counts_{};
  SessionId next_{};                             // The session at which poll() continues.
  std::map<SessionId, FillForecast> forecasts_;  // The room is a fraction of the limit.
  std::set<SessionId> soon_full_;
  std::size_t next_forecast_ = 0;  // The session at which poll() continues the forecasts.
};

// The fill level and growth of a session's queue.
struct QueueReport {
  // The percentage that counts as full. A queue limited by bytes keeps a rest that fits no message.
  static constexpr unsigned kFullPercent = 99;

  std::string client_id;
  unsigned percent = 0;  // The share of the message or byte limit, whichever is larger.
  std::size_t messages = 0;
  std::uint64_t bytes = 0;
  Instant away_since = Instant::never();  // Never if the client is connected.
  std::uint64_t per_hour = 0;             // The growth in messages, or 0 if unknown, full or idle.
  Milliseconds full_in{};                 // The time until it is full, or 0 if unknown or full.
  QueueFull policy{};                     // The policy for topics without a rule.
  bool has_rules = false;                 // Whether some topics have another policy (queue_full).
  std::string topic;         // The topic of the newest message if there are such rules, or empty.
  QueueFull topic_policy{};  // The policy for that topic, or else `policy`.
  bool bridge = false;       // Whether it is a bridge or a sink, which always drops the oldest.
  std::size_t inflight = 0;  // The sent, unacknowledged messages, which `messages` leaves out.
};
QueueReport inspect_queue(const BrokerContext& context, const Session& session, Instant now);
// Returns up to `count` of the queues that are at least half full, fullest first.
std::vector<QueueReport> list_fullest_queues(const BrokerContext& context, Instant now,
                                             std::size_t count);
// Returns a text such as "the queue of 'c' is 80 % full (...); ...". `show` formats a time.
std::string describe_queue(const QueueReport& report, std::string (*show)(std::int64_t ms));

}  // namespace tandemq
