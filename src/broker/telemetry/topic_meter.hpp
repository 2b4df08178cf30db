// TopicMeter: messages and bytes by topic, counted while an operator looks and for a minute longer;
// otherwise a message costs two comparisons. Long topics are counted under their excerpt.
// Owned by the broker's BrokerContext; core thread.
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
  static constexpr std::size_t kTopicsMax = 10'000;  // Others are counted together, as "".

  struct Count {
    std::uint64_t messages_in = 0;
    std::uint64_t messages_out = 0;
    std::uint64_t bytes = 0;       // Of payload, in and out.
    std::uint64_t payload_in = 0;  // The same, in alone.
    Instant last;
  };
  struct Hash {  // Keyed, so that a client cannot choose topics that share a bucket.
    std::size_t operator()(const std::string& topic) const { return table_hash(topic); }
  };
  using Counts = std::unordered_map<std::string, Count, Hash>;

  void begin() { ++viewers_; }
  void end(Instant now) {
    if (--viewers_ == 0) until_ = now + kKeptFor;
  }
  // Forgets all when the time is over.
  [[nodiscard]] bool active(Instant now) {
    if (viewers_ > 0 || now < until_) return true;
    if (!counts_.empty()) counts_.clear();
    return false;
  }
  // `bytes` are the payloads of all `messages`.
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
