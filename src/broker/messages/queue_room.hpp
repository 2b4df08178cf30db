// Queue room: removes messages from a full queue, so that one more can be queued. The work for one
// message is bounded, however long the queue is and however large the message.
#pragma once

#include "broker/step.hpp"

#include <cstddef>

namespace tandemq {

inline constexpr std::size_t kRemovedMax = 2'000;  // For one message, from all queues together.

// Removes a queued delivery, which is counted as dropped.
void discard(Step& step, const Session& session, const Delivery& delivery, DropReason reason);

// Removes expired messages first, anywhere in the queue. Then, if `drops_oldest`, removes the
// oldest ones, at most `removals`, which is what is left of kRemovedMax. Returns whether a message
// of this size fits.
bool make_room(Step& step, const Session& session, std::size_t message_size, bool drops_oldest,
               std::size_t& removals);

}  // namespace tandemq
