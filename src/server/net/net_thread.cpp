#include "server/net/net_thread.hpp"

#include "server/core/step_timer.hpp"

#include <cstdint>
#include <utility>

namespace tandemq {
namespace {

// Unless it awaits a particular event, a hub pauses only when kEventsMax events are unprocessed. So
// it need not be woken for fewer than this number.
constexpr std::size_t kReportEvents = EventQueue::kEventsMax / 4;

}  // namespace

NetThread::NetThread(std::uint8_t sink, const ListenerLimits& limits, HubCallbacks callbacks)
    : hub_(worker_.io(), sink, limits, std::move(callbacks)),
      work_(kUnbounded, [this] { hub_.loop().post([this] { drain(); }); }) {}

void NetThread::finish() {
  drain();
  hub_.finish();
}

void NetThread::execute(Outputs&& outputs) {
  if (!hub_.loop().is_on_core()) return put(std::move(outputs));
  drain();  // Earlier outputs, and messages that other hubs have forwarded, go first.
  hub_.execute(std::move(outputs));
}

void NetThread::events_processed(std::size_t count) {
  events_processed_ += count;
  if (hub_.loop().is_on_core()) {
    drain();
    hub_.events_processed(events_processed_ - std::exchange(reported_, events_processed_));
  } else if (events_processed_ - reported_ >= kReportEvents || reported_ < hub_.events_awaited()) {
    put({});
  }
}

void NetThread::put(Outputs&& outputs) {
  work_.put({std::move(outputs), events_processed_ - std::exchange(reported_, events_processed_)});
}

void NetThread::pass_on(ForwardBatch&& batch) {
  work_.put({{}, 0, std::move(batch)});
}

void NetThread::set_limits(const ListenerLimits& limits) {
  work_.put({{}, 0, std::nullopt, std::make_shared<const ListenerLimits>(limits)});
}

Nanoseconds NetThread::cpu_time() {
  return StepTimer::cpu_time_of(worker_.native_handle());
}

void NetThread::drain() {
  work_.drain(drained_);
  for (Work& work : drained_) {
    hub_.execute(std::move(work.outputs));
    if (work.events_processed > 0) hub_.events_processed(work.events_processed);
    if (work.forwarded) hub_.on_forwarded(*work.forwarded);
    if (work.limits) hub_.set_limits(*work.limits);
  }
  drained_.clear();
}

}  // namespace tandemq
