// LimitHits counts how often each limit was reached, and keeps the recent hits until they become
// problems. Messages lost to the limits of a queue or an outbox are counted by Drops instead.
// Owned by BrokerContext; core thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

enum class Limit : std::uint8_t {
  max_connections,
  connections_per_address,
  connections_per_user,
  connect_rate_per_address,
  message_rate,
  byte_rate,
  max_packet_size,
  receive_maximum,
  max_topic_levels,
  max_subscriptions,
  max_retained_messages,
  max_retained_bytes,
  max_sessions,
  sessions_per_user,
  max_will_bytes,
  max_payload_size,
  memory_publishers,  // A publisher was paused, see MemoryPressure.
  memory_connections,
  count,
};

constexpr std::size_t kLimits = static_cast<std::size_t>(Limit::count);

// The broker's reaction when a limit is reached. The problem follows from it.
enum class LimitEffect : std::uint8_t {
  refuses_connection,
  pauses_publisher,
  refuses_request,
};

// Returns the limit's label in the metrics.
std::string_view name(Limit limit);
// Returns the name of the limit's setting.
std::string_view key(Limit limit);
LimitEffect effect_of(Limit limit);

class LimitHits {
 public:
  struct Hit {
    Limit limit{};
    std::string subject;
    std::uint64_t count = 0;
  };
  static constexpr std::size_t kRecentMax = 32;

  // Counts a hit, and keeps an excerpt of `subject`.
  void add(Limit limit, std::string_view subject);
  // Removes and returns the first kRecentMax distinct hits since the last call. Omits refused
  // connections, which note_refusal() reports with more details.
  [[nodiscard]] std::vector<Hit> take_recent() { return std::exchange(recent_, {}); }
  [[nodiscard]] const std::array<std::uint64_t, kLimits>& counts() const { return counts_; }
  [[nodiscard]] std::uint64_t count(Limit limit) const {
    return counts_[static_cast<std::size_t>(limit)];
  }

 private:
  std::array<std::uint64_t, kLimits> counts_{};
  std::vector<Hit> recent_;
};

}  // namespace tandemq
