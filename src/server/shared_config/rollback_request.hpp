// A rollback that an operator has requested while the node was stopped. Only a primary may write to
// the log, or the nodes would diverge. So tandemqctl leaves the request in data.dir, and the daemon
// turns it into a version: in the first record of its term, or through its primary. Pure.
#pragma once

#include "base/result.hpp"
#include "server/shared_config/config_history.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline constexpr const char* kRollbackFile = "/config.rollback";  // In data.dir.

struct RollbackRequest {
  std::uint64_t version = 0;
  std::uint64_t stamp = 0;  // The result of rollback_stamp() at the time of the request.
  bool force = false;
  std::string author{};
};

std::string encode_rollback(const RollbackRequest& request);
Result<RollbackRequest> decode_rollback(std::string_view bytes);

// Returns a checksum of the newest version without the accounts, which even a viewer can change.
std::uint64_t rollback_stamp(const ConfigHistory& history);
// Returns the edits that restore the version, except for the accounts. A setting that came with a
// later tandemq gets its default.
Result<std::vector<ItemEdit>> edits_restoring(const ConfigVersion& version,
                                              const ConfigHistory& history);
// Returns those of the edits that change something. Fails if the history lacks the version, or if
// the edits could undo a later change, which the operator has not seen.
Result<std::vector<ItemEdit>> rollback_edits(const RollbackRequest& request,
                                             const ConfigHistory& history);

}  // namespace tandemq
