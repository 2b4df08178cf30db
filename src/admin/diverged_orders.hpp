// Executes an operator's order on the diverged data of this node, and describes those data. An
// order is {"verb": "replay", "dismiss" or "delete", "name": NAME}; without a name it is for all
// that are open. A replay may have "filters", which limit it to some topics. Every order may be
// repeated, and then continues where it ended. Blocks; one thread at a time executes orders.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "broker/operate.hpp"
#include "storage/journal/config_entries.hpp"

#include <functional>
#include <string>

namespace tandemq {

// Runs `diverged deliver` with these arguments on the primary.
using DeliverFunction = std::function<Result<Json>(const Json&)>;

// Decodes the arguments of `diverged deliver`, and returns the function that executes the command.
Result<std::function<Result<Json>(Step&)>> prepare_delivery(const Json& arguments);

struct DivergedData {
  std::string directory;
  ConfigSnapshot config;                 // The current configuration of the pair.
  std::size_t page_size = kOperatePage;  // The deliveries in one page of a replay.
};

// Returns the counts of what was done, in the form of the command's response.
Result<Json> execute_diverged_order(const DivergedData& data, const Json& order,
                                    const DeliverFunction& deliver);
// Adds the numbers in `more` to those in `totals`, also in nested objects. Appends to a list until
// it has 50 items.
void add_counts(Json& totals, const Json& more);

// Returns the members `open` and `users` of a report (admin/diverged_service.hpp).
Json diverged_problems(const DivergedData& data);
// Returns the rows of `diverged list` for this node as an array. It reads all the data.
Result<Json> diverged_list_rows(const std::string& directory, const std::string& node);

}  // namespace tandemq
