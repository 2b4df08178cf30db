// Fetches the bodies of messages from the disk before they are due for delivery. Beyond
// memory.bodies_max_bytes they are not kept in memory. The broker requests them by Effects::wanted
// and continues; the thread that reads the store replies.
#pragma once

#include "broker/step.hpp"

#include <vector>

namespace tandemq {

// Requests the bodies of the next deliveries of the connection that are not in memory, unless a
// request is under way. While its window is full, only as many as can stay in memory.
void fetch_ahead(Step& step, Connection& connection, bool window_has_room);

// The answer to the request of this number; `lost` could not be read.
void receive_bodies(Step& step, std::uint64_t request, const std::vector<MessageRef>& bodies,
                    const std::vector<MessageId>& lost);

}  // namespace tandemq
