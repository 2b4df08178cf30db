// DuplicateWatch: keeps a second process with the peer's identity, such as a clone of its virtual
// machine, from displacing the one that is connected. A caller may also be the peer itself after a
// restart, so it counts as a duplicate only if the existing link stays alive after its first call.
// Pure; owned by PairLinks, and by SiteLogSender for each follower.
#pragma once

#include "base/time.hpp"
#include "replication/protocol.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

// The Hello::incarnation of a node that has been refused as a duplicate. It keeps calling so that
// it stays reported, but it is not admitted even while the real node is away.
inline constexpr std::uint64_t kDuplicateIncarnation = UINT64_MAX;

class DuplicateWatch {
 public:
  // Returns nothing if the caller may proceed, and otherwise the frames to send before closing its
  // link: none while it is too early to tell. `heard_at` is the time of the last input on the
  // existing link; it is empty if there is no link, or if the caller may replace it. `leads`:
  // this node is the primary.
  std::optional<std::vector<Frame>> on_hello(const Hello& hello, const std::string& address,
                                             std::optional<Instant> heard_at, bool leads,
                                             Instant now);
  // Returns the host of a duplicate that has called recently, or "".
  [[nodiscard]] std::string duplicate(Instant now) const;

 private:
  std::map<std::uint64_t, Instant> first_calls_;  // The callers that wait, by incarnation.
  std::string duplicate_;
  Instant refused_at_;
};

}  // namespace tandemq
