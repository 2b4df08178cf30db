// Unmatched: topics for a look whether a subscription nearly matches them. Topics without a
// subscriber come first; the others are noted too, because the client that should get them may not
// be the one that does. Each topic is noted once in a round, so a busy one hides no other. Costs a
// hash for a message. Owned by the broker's BrokerContext; core thread.
#pragma once

#include "base/checksum.hpp"
#include "base/time.hpp"

#include <bitset>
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
  static constexpr std::size_t kMatchedMax = 8;  // The rest is for topics without a subscriber.
  static constexpr std::size_t kTopicBytesMax = 256;  // Longer topics are not noted.
  static constexpr Milliseconds kRoundTime = 60s;
  // A round goes on while topics wait for their turn, but ends before a problem would be over.
  static constexpr Milliseconds kRoundMax = 5min;

  void note(std::string_view topic, bool matched) {
    if (pending_.size() >= (matched ? kMatchedMax : kPendingMax) || topic.size() > kTopicBytesMax)
      return;
    const std::uint32_t place = (table_hash(topic) * factor_) >> (32 - kSlotBits);
    if (seen_[place]) return;
    seen_[place] = true;
    pending_.emplace_back(topic);
  }
  [[nodiscard]] std::vector<std::string> take(Instant now) {
    if (pending_.size() >= kMatchedMax) crowded_ = now;
    const bool is_through = now - crowded_ >= kRoundTime / 2;
    if (began_ == Instant()) began_ = now;
    if (now - began_ >= (is_through ? kRoundTime : kRoundMax)) {
      began_ = now;
      seen_.reset();
      factor_ *= kFactor;
    }
    return std::exchange(pending_, {});
  }

 private:
  static constexpr unsigned kSlotBits = 15;
  static constexpr std::uint32_t kFactor = 0x9E3779B1;  // Odd, so that no bit of a hash is lost.

  std::bitset<std::size_t{1} << kSlotBits> seen_;
  std::uint32_t factor_ = kFactor;  // Two topics share a place for one round only.
  std::vector<std::string> pending_;
  Instant began_;
  Instant crowded_;  // When topics last had to wait.
};

}  // namespace tandemq
