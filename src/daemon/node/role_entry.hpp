// Translates the steps of the failover rules into timeline entries in the operator's words. Pure.
#pragma once

#include "failover/role_event.hpp"
#include "storage/timeline/entry.hpp"

#include <deque>
#include <optional>

namespace tandemq {

// Returns the entry for the last of `events`, in log time and without a subject. Returns nothing
// for a step that the next one describes, or that only repeats an attempt. Entry::data is a JSON
// object with the fields of the event.
std::optional<timeline::Entry> role_entry_of(const std::deque<failover::RoleEvent>& events);

}  // namespace tandemq
