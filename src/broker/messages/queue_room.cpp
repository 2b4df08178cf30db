#include "broker/messages/queue_room.hpp"

#include "broker/messages/deliver.hpp"

#include <algorithm>

namespace tandemq {
namespace {

// The removals allowed per queue, even beyond kRemovedMax.
constexpr std::size_t kRemovedAtLeast = 16;
// The deliveries scanned for each message without room.
constexpr std::size_t kExpiryScanMax = 128;
// During the search for expired messages, a queue may exceed its limits by this fraction. With
// kExpiryScanMax the search finishes before that is used up.
constexpr std::uint64_t kPartOver = 64;

bool is_far_over(const BrokerContext& context, const Session& session, std::size_t message_size) {
  const auto [count, bytes] = queue_limits(context, session);
  return session.outgoing.queued_count() >= count + count / kPartOver ||
         session.outgoing.queued_bytes() + message_size > bytes + bytes / kPartOver;
}

void drop_expired(Step& step, const Session& session) {
  const Outgoing& outgoing = session.outgoing;
  for (const std::uint64_t sequence :
       step.context.state.find_expired(session.id, step.now, kExpiryScanMax))
    discard(step, session, outgoing[*outgoing.find(sequence)], DropReason::expired);
}

}  // namespace

void discard(Step& step, const Session& session, const Delivery& delivery, DropReason reason) {
  const MessageRef message = delivery.message();
  step.apply(Discarded{session.id, delivery.sequence});
  step.drop(reason, session.client_id, message);
}

bool make_room(Step& step, const Session& session, std::size_t message_size, bool drops_oldest,
               std::size_t& removals) {
  const Outgoing& outgoing = session.outgoing;
  if (outgoing.may_hold_expired(step.now)) {
    drop_expired(step, session);
    const bool has_more = outgoing.may_hold_expired(step.now);
    if (has_more && !is_far_over(step.context, session, message_size)) return true;
  }
  if (drops_oldest && message_size <= queue_limits(step.context, session).bytes) {
    std::size_t left = std::max(removals, kRemovedAtLeast);
    for (; left > 0 && is_full(step.context, session, message_size); --left) {
      discard(step, session, outgoing[outgoing.inflight_count()], DropReason::queue_full);
      if (removals > 0) --removals;
    }
  }
  return !is_full(step.context, session, message_size);
}

}  // namespace tandemq
