#include "broker/bridging/bridge_retained.hpp"

namespace tandemq {

void raise_bridge_qos(Step& step, Target& target, bool retain) {
  const BridgeSet* const bridge = step.state.bridge_of(*target.session);
  if (bridge == nullptr || (!bridge->queue_qos0 && !retain) || step.context.backpressure.disk_low)
    return;
  target.qos = 1;
  target.supersedes = !bridge->queue_qos0;
  step.context.routing.qos_raised = true;
}

void supersede_retained(Step& step, const Session& bridge, const Message& message) {
  constexpr std::size_t kTopicsMax = 100'000;
  constexpr std::size_t kTopicBytesMax = 256;
  // The furthest distance from the end of the queue, because a removal moves the rest.
  constexpr std::size_t kReachMax = 20'000;
  auto& waiting = step.context.sites.waiting_retained;
  if (bridge.connected() || message.topic.size() > kTopicBytesMax) return;
  if (waiting.size() >= kTopicsMax) waiting.erase(waiting.begin());
  const Outgoing& queue = bridge.outgoing;
  Sites::Waiting& last = waiting[{bridge.id, message.topic}];
  const auto at = queue.find(last.sequence);
  if (at && *at >= queue.inflight_count() && queue.size() - *at <= kReachMax &&
      queue[*at].message_id() == last.message)
    step.apply(Discarded{bridge.id, last.sequence});
  last = {queue.next_sequence(), message.id};
}

}  // namespace tandemq
