// SiteOrder: the latest message of QoS 0 that was taken of each topic of each other site. If an
// earlier one comes by another path, it may be a copy that the window of digests has forgotten.
// QoS 0 is at most once, so it is dropped. A single path is never affected.
// Owned by the broker's BrokerContext; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace tandemq {

class SiteOrder {
 public:
  // `via`: its tandemq-via. `path`: the session of the bridge that has brought it.
  void record(std::string_view via, std::string_view topic, SessionId path, Instant now);
  [[nodiscard]] bool is_late(std::string_view via, std::string_view topic, SessionId path,
                             Instant now) const;

 private:
  struct Latest {
    std::uint64_t key = 0;  // Of site and topic.
    std::int64_t published_ms = 0;
    std::uint64_t id = 0;
    Instant taken_at;
    SessionId path{};
  };

  std::vector<Latest> latest_;  // By key; a later one takes the place of another.
};

}  // namespace tandemq
