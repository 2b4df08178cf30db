// SiteOrder remembers the latest QoS 0 message that was accepted for each topic of each other site.
// An earlier message that arrives over another path may be a duplicate that the window of digests
// has forgotten. QoS 0 means at most once, so it is dropped. A single path is never affected. Owned
// by BrokerContext; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace tandemq {

class SiteOrder {
 public:
  // Records an accepted message. `via` is its tandemq-via, and `path` the session of the bridge
  // that brought it.
  void record(std::string_view via, std::string_view topic, SessionId path, Instant now);
  // Returns whether this message or a later one of its site and topic has recently come over
  // another path.
  [[nodiscard]] bool is_late(std::string_view via, std::string_view topic, SessionId path,
                             Instant now) const;

 private:
  struct Latest {
    std::uint64_t key = 0;  // A checksum of site and topic.
    std::int64_t published_ms = 0;
    std::uint64_t id = 0;
    Instant taken_at;
    SessionId path{};
  };

  std::vector<Latest> latest_;  // A hash table in which a collision overwrites the entry.
};

}  // namespace tandemq
