// FollowerWait decides how long 'pair add-follower' waits for a new follower. A first sync may take
// hours, so only a lack of progress ends the wait. Pure.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <string>

namespace tandemq {

class FollowerWait {
 public:
  // `status` is the primary's status from before the follower starts.
  FollowerWait(std::string node, const Json& status);

  // Returns whether the follower is in sync, or the reason to give up. `elapsed` is the time since
  // the wait began.
  Result<bool> poll(const Json& status, std::chrono::milliseconds elapsed);

 private:
  const std::string node_;
  const std::uint64_t earlier_syncs_;  // The primary remembers a follower of the same name.
  std::array<std::uint64_t, 3> progress_{};
  std::chrono::milliseconds progress_at_{0};
  std::chrono::milliseconds connected_at_{0};
};

}  // namespace tandemq
