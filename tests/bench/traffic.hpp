// Traffic: publishers and subscribers in one thread, so that a publisher knows what was delivered:
// a closed loop that never has more than a window of messages under way and gives no broker a
// reason to drop one. `latency` and `plant` are open loops: message k leaves at its own time,
// whatever became of the others, and its stamp is that time. Owner: main; one thread, one epoll.
#pragma once

#include "base/result.hpp"
#include "tests/bench/settings.hpp"
#include "tests/bench/stats.hpp"

namespace tandemq {

Result<TrafficStats> run_traffic(const Settings& settings);

// Returns an error if a message was lost, repeated or never acknowledged.
Result<void> check_delivery(const TrafficStats& stats);

}  // namespace tandemq
