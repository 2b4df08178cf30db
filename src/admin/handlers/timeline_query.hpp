// The handlers' access to the timeline. Its times are wall time, so register a handler that returns
// them with Times::wall. Any thread but the core's.
#pragma once

#include "admin/handlers/context.hpp"
#include "base/json.hpp"
#include "base/result.hpp"
#include "timeline/entry.hpp"

namespace tandemq {

// Returns a Query for the period of the arguments command_table::kSince and kUntil. An absent
// argument leaves its end open. Fails if a text is not a time, or the period ends before it begins.
Result<timeline::Query> period_of(const Json& arguments);

// Returns the matching entries, including all that this node has recorded before the call. Works in
// any role. Fails if the core thread or the disk does not respond.
Result<timeline::Page> read_timeline(const AdminContext& admin, const timeline::Query& query);

}  // namespace tandemq
