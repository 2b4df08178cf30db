// client_search: finds clients in the timeline, and those that an operator may have meant by a name
// that is not a client id. Each function reads a bounded amount. Any thread but the core's.
#pragma once

#include "admin/handlers/context.hpp"
#include "base/result.hpp"
#include "diagnostics/devices.hpp"
#include "timeline/entry.hpp"

#include <memory>
#include <string>
#include <vector>

namespace tandemq {

// Returns the entries with their times converted from wall time to log time.
std::vector<timeline::Entry> in_log_time(std::vector<timeline::Entry> entries);
// Returns a sentence for each reason why `page`, the result of `query`, may lack events: the period
// begins before the timeline, or events were recorded without the client or topic asked for.
std::vector<std::string> gap_notes(const AdminContext& admin, const timeline::Query& query,
                                   const timeline::Page& page);
// Returns the last visits of at least the 10,000 latest clients. Fails as read_timeline() does.
Result<std::shared_ptr<LastVisits>> read_last_visits(const AdminContext& admin);

// Returns a known client id that nearly equals `client_id`, or "".
std::string similar_client(const AdminContext& admin, const std::string& client_id);
// Returns the ids of the clients connected from this IP address.
std::vector<std::string> clients_at(Runner& runner, const std::string& address);

}  // namespace tandemq
