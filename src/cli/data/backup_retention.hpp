// Names scheduled backups, and decides which of them have expired. Pure.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Only days, weeks and months that have a backup count, so neither an outage nor a wrong clock
// expires all backups at once. Periods are in UTC, and a week begins on Monday.
struct Retention {
  std::size_t days = 0;    // All backups of these days are kept.
  std::size_t weeks = 0;   // The last backup of each week is kept.
  std::size_t months = 0;  // The last backup of each month is kept.
};

// Parses "7d,4w,12m"; each part is optional.
Result<Retention> parse_retention(std::string_view text);
// Returns a name such as "tandemq-a-2026-11-21T020000Z.tar".
std::string backup_name(const std::string& node, Instant at);
// Returns those of `names` that the node no longer keeps, including its unfinished files. Other
// files, the backups of other nodes and `newest` are never among them.
std::vector<std::string> expired_backups(std::vector<std::string> names, const std::string& node,
                                         const std::string& newest, const Retention& retention);

}  // namespace tandemq
