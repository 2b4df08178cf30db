// TopicTap copies a sample of the messages to one topic and its subtopics, for `topics follow`.
// Unlike a subscription, it is no client, changes no routing and drops nothing. Its rate is
// limited, separately for the topic and for the subtopics, and the topic's newest message is always
// kept. Owned by a TopicWatch; core thread.
#pragma once

#include "base/time.hpp"
#include "storage/journal/message.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

class TopicTap {
 public:
  static constexpr std::size_t kPayloadBytesMax = 256U << 10U;  // For the topic itself.
  static constexpr std::size_t kBelowBytesMax = 256;            // For its subtopics.
  static constexpr int kBurst = 50;                             // Messages.
  static constexpr Milliseconds kInterval = 50ms;  // The time per message after a burst.
  static constexpr Milliseconds kBelowInterval = 200ms;

  struct Sample {
    Message message;                // The payload may be cut off. Subtopics have no properties.
    std::size_t payload_bytes = 0;  // The full size.
  };
  struct Taken {
    std::vector<Sample> samples;  // Oldest first.
    bool has_skipped = false;     // Whether there were more messages.
  };

  explicit TopicTap(std::string topic) : topic_(std::move(topic)) {}

  [[nodiscard]] const std::string& topic() const { return topic_; }
  // Returns whether put() should be called for a message to `name`.
  [[nodiscard]] bool wants(std::string_view name) const {
    if (name.size() == topic_.size()) return name == topic_;
    return !skips_below_ && name.size() > topic_.size() && name[topic_.size()] == '/' &&
           name.starts_with(topic_);
  }
  // Offers the last of `count` messages, whose whole payload has `payload_bytes`.
  void put(const Message& message, std::size_t payload_bytes, std::string_view publisher,
           std::uint32_t count, Instant now);
  // Removes and returns the samples. Only this call renews the allowance, so a reader that stalls
  // holds one burst at most.
  Taken take(Instant now);

 private:
  std::string topic_;
  bool skips_below_ = false;
  // The allowances, as the time in which they were earned.
  Milliseconds credit_ = kBurst * kInterval;
  Milliseconds below_credit_ = kBurst * kBelowInterval;
  Instant taken_at_;
  Taken taken_;
  std::optional<Sample> newest_;  // The topic's newest message, if it exceeded the allowance.
};

}  // namespace tandemq
