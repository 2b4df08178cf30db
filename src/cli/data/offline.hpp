// offline: the commands that tandemqctl does by itself, on the files of a broker that does not run.
// Called by main, its thread, which waits.
#pragma once

#include "admin/commands/command.hpp"
#include "base/json.hpp"
#include "base/result.hpp"

#include <functional>
#include <string>
#include <vector>

namespace tandemq {

struct OfflineAnswer {
  Json record;
  std::vector<std::string> findings;  // Sentences: what is damaged.
};

// The command is one that can be done offline, the arguments are checked. `progress` is called now
// and then. If root runs `store info` or `store verify`, the process becomes the store's owner.
Result<OfflineAnswer> answer_offline(const Command& command, const Json& arguments,
                                     const std::function<void(const std::string&)>& progress);

}  // namespace tandemq
