// Unmatched samples published topics, so that ProblemWatch can check whether a subscription nearly
// matches them. Topics without a subscriber have priority. The others are sampled too, because the
// client that should get them may not be the one that does. Each topic is sampled once per round,
// so a busy one hides no other. It costs one hash per message. Owned by BrokerContext; core thread.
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
  // The other slots are for topics without a subscriber.
  static constexpr std::size_t kMatchedMax = 8;
  static constexpr std::size_t kTopicBytesMax = 256;  // Longer topics are not sampled.
  static constexpr Milliseconds kRoundTime = 60s;
  // A round continues while topics wait for their turn, but ends before a problem would be
  // resolved.
  static constexpr Milliseconds kRoundMax = 5min;

  // Samples the topic if there is room and it is new in this round.
  void note(std::string_view topic, bool matched) {
    if (pending_.size() >= (matched ? kMatchedMax : kPendingMax) || topic.size() > kTopicBytesMax)
      return;
    const std::uint32_t place = (table_hash(topic) * factor_) >> (32 - kSlotBits);
    if (seen_[place]) return;
    seen_[place] = true;
    pending_.emplace_back(topic);
  }
  // Removes and returns the sampled topics, and starts a new round when it is due.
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
  std::uint32_t factor_ = kFactor;  // It changes so that two topics collide for one round only.
  std::vector<std::string> pending_;
  Instant began_;
  Instant crowded_;  // The last time that topics had to wait.
};

}  // namespace tandemq
