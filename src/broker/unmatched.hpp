// Unmatched: topics of messages that no subscription matched, for a look whether one nearly did;
// and some of the others, because the client that should get them may not be the one that does.
// Costs a hash for such a message, and a comparison for any other. Owned by the broker's
// BrokerContext; core thread.
#pragma once

#include "base/checksum.hpp"
#include "base/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

class Unmatched {
 public:
  static constexpr std::size_t kPendingMax = 16;
  static constexpr std::int64_t kSampleMs = 100;
  static constexpr std::int64_t kAgainS = 60;  // A topic is looked at once in this time.

  void note(std::string_view topic) {
    const std::uint32_t hash = table_hash(topic);
    std::uint32_t& place = seen_[hash % seen_.size()];
    if (place == hash || pending_.size() >= kPendingMax) return;
    place = hash;
    pending_.emplace_back(topic);
  }
  // Whether one that a subscription matched is looked at, too.
  bool samples(Instant now) {
    if (ms_between(sampled_, now) < kSampleMs) return false;
    sampled_ = now;
    return true;
  }
  [[nodiscard]] std::vector<std::string> take(Instant now) {
    if (ms_between(began_, now) >= kAgainS * 1'000) {
      began_ = now;
      seen_ = {};
    }
    return std::exchange(pending_, {});
  }

 private:
  std::array<std::uint32_t, 1'024> seen_{};
  std::vector<std::string> pending_;
  Instant began_;
  Instant sampled_;
};

}  // namespace tandemq
