// Removes messages from a full queue so that one more can be queued. The work per message is
// bounded, however long the queue and however large the message. Core thread.
#pragma once

#include "broker/step.hpp"

#include <cstddef>

namespace tandemq {

// The most removals for one message, from all queues together.
inline constexpr std::size_t kRemovedMax = 2'000;

// Removes a queued delivery and counts it as dropped.
void discard(Step& step, const Session& session, const Delivery& delivery, DropReason reason);

// Makes room in the session's queue, and returns whether a message of `message_size` bytes may be
// queued. Drops expired messages and then, if `drops_oldest`, the oldest ones. `removals` is the
// remaining budget for dropping the oldest, and is reduced.
bool make_room(Step& step, const Session& session, std::size_t message_size, bool drops_oldest,
               std::size_t& removals);

}  // namespace tandemq
