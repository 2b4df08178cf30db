#include "node/queue_log.hpp"

#include "base/fmt.hpp"
#include "core/clock.hpp"

#include <algorithm>
#include <cstddef>
#include <vector>

namespace tandemq {
namespace {

constexpr std::size_t kNamedMax = 10;  // Per call. A thousand clients may go offline together.

}  // namespace

void log_queues(BrokerContext& context, Instant now,
                const std::function<void(const std::string&)>& warn) {
  const std::vector<SessionId> risen = context.telemetry.queue_levels.poll(context);
  for (std::size_t i = 0; i < std::min(risen.size(), kNamedMax); ++i)
    warn(describe_queue(inspect_queue(context, *context.state.session(risen[i]), now),
                        show_log_time));
  const bool may_be_more = context.telemetry.queue_levels.counts()[0] > risen.size() &&
                           risen.size() >= QueueLevels::kRisenMax / QueueLevels::kPercent.size();
  if (risen.size() > kNamedMax)
    warn(fmt::format(
        "{}{} more sessions fill up: see 'tandemqctl doctor' and 'tandemqctl sessions list'",
        may_be_more ? "the queues of at least " : "the queues of ", risen.size() - kNamedMax));
}

}  // namespace tandemq
