// QueueLevels: the sessions whose queue is at least half full, and how far each has risen, for the
// warnings in the log, the metrics and the doctor. A queue that is less than half full costs two
// comparisons a message and is not known here.
// Owned by the broker's BrokerContext; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "config/limits_config.hpp"
#include "session/session.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace tandemq {

struct BrokerContext;

// What may wait for a session.
struct QueueLimits {
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;
};
QueueLimits queue_limits(const BrokerContext& context, const Session& session);

class QueueLevels {
 public:
  static constexpr std::array<unsigned, 3> kPercent = {50, 80, 95};
  static constexpr std::size_t kRisenMax = 10'000;  // Rises that poll() reports at a time.

  // One more message of this size is about to be queued.
  void note(const Session& session, QueueLimits most, std::size_t message_size) {
    const Outgoing& queue = session.outgoing;
    if (2 * (queue.queued_count() + 1) >= most.messages ||
        2 * (queue.queued_bytes() + message_size) >= most.bytes)
      rise(session, most, message_size);
  }
  void forget(SessionId session);  // It has ended.

  // To be called about every half a second. Forgets queues that have fallen well below their level,
  // and returns the sessions that have risen to another one since the last call.
  std::vector<SessionId> poll(const BrokerContext& context);

  // Sessions at or above each of kPercent.
  [[nodiscard]] const std::array<std::size_t, kPercent.size()>& counts() const { return counts_; }
  // At least half full, in the order of their ids; the value counts the levels that were reached.
  [[nodiscard]] const std::map<SessionId, std::size_t>& sessions() const { return levels_; }
  // The sessions that have reached 80 %.
  [[nodiscard]] const std::set<SessionId>& filling() const { return filling_; }

 private:
  void rise(const Session& session, QueueLimits most, std::size_t message_size);
  void lower(std::map<SessionId, std::size_t>::iterator entry, std::size_t level);

  std::map<SessionId, std::size_t> levels_;
  std::set<SessionId> filling_;
  std::array<std::size_t, kPercent.size()> counts_{};
  std::vector<SessionId> risen_;
  SessionId next_{};  // Where poll() continues.
};

// How full the queue of a session is, and since when.
struct QueueReport {
  // A queue of bytes has room left that no message fits into.
  static constexpr unsigned kFullPercent = 99;

  std::string client_id;
  unsigned percent = 0;  // Of the messages or the bytes that may wait, the larger.
  std::size_t messages = 0;
  std::uint64_t bytes = 0;
  Instant away_since = Instant::never();  // Never: the client is connected.
  std::uint64_t per_hour = 0;             // Messages by which it grows; 0: not known, full or idle.
  Milliseconds full_in{};                 // At this rate; 0: not known, or full.
  QueueFull policy{};                     // limits.queue_full
  bool has_rules = false;                 // Some topics have another one (queue_full).
  std::string topic;         // Of its newest message, if there are such rules; empty: not known.
  QueueFull topic_policy{};  // For that topic, else as `policy`.
  bool bridge = false;       // Or a sink: it always drops the oldest.
};
QueueReport inspect_queue(const BrokerContext& context, const Session& session, Instant now);
// The fullest ones of those that are at least half full, the fullest first.
std::vector<QueueReport> list_fullest_queues(const BrokerContext& context, Instant now,
                                             std::size_t count);
// "the queue of 'c' is 80 % full (...); ..."; `show` makes a time readable.
std::string describe_queue(const QueueReport& report, std::string (*show)(std::int64_t ms));

}  // namespace tandemq
