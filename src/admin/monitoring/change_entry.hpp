// Builds the timeline's entries about changes. Console viewers read them, so they have names but no
// values of settings, no rules and no accounts. `at` is wall time. Pure; any thread.
#pragma once

#include "admin/commands/admin_call.hpp"
#include "storage/timeline/entry.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns the entry for a command that has changed something on this node. Returns nothing for any
// other call, and for a change of the configuration, which the next function describes.
std::optional<timeline::Entry> change_entry(const AdminCall& call, Instant at);
// Returns the entry for the arguments of audited_changes(), or nothing if they change nothing.
std::optional<timeline::Entry> change_entry(std::string_view author, std::uint64_t version,
                                            const std::vector<std::string>& lines, Instant at);

}  // namespace tandemq
