// TopicMeter counts messages and bytes by topic while an operator is watching, and for a minute
// longer. Otherwise a message costs two comparisons. Long topics are counted under their excerpt.
// Owned by BrokerContext; core thread.
#pragma once

#include "base/checksum.hpp"
#include "base/excerpt.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>

namespace tandemq {

class TopicMeter {
 public:
  static constexpr std::size_t kTopicsMax = 10'000;  // Further topics are counted together as "".

  struct Count {
    std::uint64_t messages_in = 0;
    std::uint64_t messages_out = 0;
    std::uint64_t bytes = 0;       // The payload bytes in both directions.
    std::uint64_t payload_in = 0;  // The payload bytes received.
    Instant last;
  };
  struct Hash {  // Keyed, so that a client cannot choose topics that share a bucket.
    std::size_t operator()(const std::string& topic) const { return table_hash(topic); }
  };
  using Counts = std::unordered_map<std::string, Count, Hash>;

  // Registers a viewer, until the matching end().
  void begin() { ++viewers_; }
  void end(Instant now) {
    if (--viewers_ == 0) until_ = now + kKeptFor;
  }
  // Returns whether messages are being counted. If not, clears the counts.
  [[nodiscard]] bool active(Instant now) {
    if (viewers_ > 0 || now < until_) return true;
    if (!counts_.empty()) counts_.clear();
    return false;
  }
  // Counts `messages` messages whose payloads total `bytes`, each with this number of receivers.
  void add(const std::string& topic, std::uint64_t bytes, std::size_t receivers, Instant now,
           std::uint64_t messages = 1) {
    Count& count = topic.size() <= kExcerptMax ? count_of(topic) : count_of(excerpt(topic));
    count.messages_in += messages;
    count.messages_out += messages * receivers;
    count.bytes += bytes * (1 + receivers);
    count.payload_in += bytes;
    count.last = now;
  }
  [[nodiscard]] const Counts& counts() const { return counts_; }

 private:
  static constexpr Seconds kKeptFor = 60s;

  Count& count_of(const std::string& topic) {
    if (const auto found = counts_.find(topic); found != counts_.end()) return found->second;
    return counts_[counts_.size() < kTopicsMax ? topic : std::string()];
  }

  std::size_t viewers_ = 0;
  Instant until_;
  Counts counts_;
};

}  // namespace tandemq
