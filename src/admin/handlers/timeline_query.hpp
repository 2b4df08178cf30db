// The handlers' access to the timeline. Its times are wall time, so register a handler that returns
// them with Times::wall. Any thread but the core's.
#pragma once

#include "admin/handlers/context.hpp"
#include "base/json.hpp"
#include "base/result.hpp"
#include "broker/diagnostics/devices.hpp"
#include "storage/timeline/entry.hpp"

#include <memory>
#include <string>
#include <vector>

namespace tandemq {

// Returns a Query for the period of the arguments command_table::kSince and kUntil. An absent
// argument leaves its end open. Fails if a text is not a time, or the period ends before it begins.
Result<timeline::Query> period_of(const Json& arguments);

// Returns the matching entries, including all that this node has recorded before the call. Works in
// any role. Fails if the core thread or the disk does not respond.
Result<timeline::Page> read_timeline(const AdminContext& admin, const timeline::Query& query);

// Returns the entries with their times converted from wall time to log time.
std::vector<timeline::Entry> in_log_time(std::vector<timeline::Entry> entries);
// Returns a sentence for each reason why `page`, the result of `query`, may lack events: the period
// begins before the timeline, or events were recorded without the client or topic asked for.
std::vector<std::string> gap_notes(const AdminContext& admin, const timeline::Query& query,
                                   const timeline::Page& page);
// Returns the last visits of at least the 10,000 latest clients. Fails as read_timeline() does.
Result<std::shared_ptr<LastVisits>> read_last_visits(const AdminContext& admin);

}  // namespace tandemq
