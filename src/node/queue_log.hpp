// queue_log: logs a warning for each session whose queue reaches 50, 80 or 95 % of its limit.
// Called by ProblemLog; core thread.
#pragma once

#include "base/time.hpp"
#include "broker/context.hpp"

#include <functional>
#include <string>

namespace tandemq {

// Calls `warn` for up to 10 sessions whose queue has newly reached 50, 80 or 95 % of its limit, and
// once more with the number of the others. Call it about twice a second.
void log_queues(BrokerContext& context, Instant now,
                const std::function<void(const std::string&)>& warn);

}  // namespace tandemq
