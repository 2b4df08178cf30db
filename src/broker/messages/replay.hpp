// Delivers the messages of diverged data on the primary. A message keeps its time, its identity and
// its path between sites, so that sinks and other sites recognise a repetition. It becomes retained
// only if its topic has no value here. A receiver's missing session is restored with its
// subscriptions. Like an import, a replay may exceed the limits on queues and sessions. Core
// thread.
#pragma once

#include "base/result.hpp"
#include "broker/step.hpp"
#include "storage/journal/replayed_message.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace tandemq {

struct ReplayTotals {
  std::uint64_t published = 0;
  std::uint64_t no_subscriber = 0;  // Included in `published`.
  std::uint64_t skipped = 0;
  std::uint64_t sessions = 0;  // The restored sessions.
  std::uint64_t rebirths = 0;  // The Sparkplug edge nodes that were asked for a rebirth.
  // A line for each retained value that stays here although the other node had changed it.
  std::vector<std::string> differences;
  std::map<std::string, std::uint64_t> reasons;  // The omissions, counted by reason.
};

// Replays the messages in order. Fails, and replays none, if the disk is nearly full.
Result<ReplayTotals> replay_messages(Step& step, const std::vector<ReplayedMessage>& page);

}  // namespace tandemq
