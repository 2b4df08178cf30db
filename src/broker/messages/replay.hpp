// Delivers the messages of diverged data on the primary. A message keeps its time, its identity and
// its path between sites, so that sinks and other sites recognise a repetition. It becomes retained
// only if its topic has no value here. Like an import, a replay may exceed the limits of a queue.
// Core thread.
#pragma once

#include "base/result.hpp"
#include "broker/step.hpp"
#include "journal/replayed_message.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace tandemq {

struct ReplayTotals {
  std::uint64_t published = 0;
  std::uint64_t no_subscriber = 0;  // Included in `published`.
  std::uint64_t skipped = 0;
  std::map<std::string, std::uint64_t> reasons;  // The omissions, counted by reason.
};

// Replays the messages in order. Fails, and replays none, if the disk is nearly full.
Result<ReplayTotals> replay_messages(Step& step, const std::vector<ReplayedMessage>& page);

}  // namespace tandemq
