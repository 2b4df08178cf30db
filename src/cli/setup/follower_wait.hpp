// FollowerWait decides how long 'pair add follower' waits for a new follower. A first sync may take
// hours, so only a lack of progress ends the wait. Pure.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <array>
#include <cstdint>
#include <string>

namespace tandemq {

class FollowerWait {
 public:
  // `status` is the primary's status from before the follower starts.
  FollowerWait(std::string node, const Json& status);

  // Evaluates the primary's `status`, `elapsed` after the wait began. Returns true if the follower
  // is in sync, and false to keep waiting. Fails if it does not connect, stalls or keeps starting
  // over.
  Result<bool> poll(const Json& status, Milliseconds elapsed);

 private:
  const std::string node_;
  const std::uint64_t earlier_syncs_;  // The full syncs of an earlier follower of that name.
  std::array<std::uint64_t, 3> progress_{};
  Milliseconds progress_at_{};
  Milliseconds connected_at_{};
};

}  // namespace tandemq
