// queue_log: a line in the log for each session whose queue has become 50, 80 or 95 % full.
// Core thread.
#pragma once

#include "base/time.hpp"
#include "broker/context.hpp"

#include <functional>
#include <string>

namespace tandemq {

// To be called about every half a second.
void log_queues(BrokerContext& context, Instant now,
                const std::function<void(const std::string&)>& warn);

}  // namespace tandemq
