// Fetches the bodies of messages from the disk before they are due for delivery. Beyond
// memory.message_cache_bytes they are not kept in memory. The broker requests them by
// Effects::body_requests and continues; the thread that reads the store replies.
//
// A message whose body cannot be read is never dropped for that reason. Its session waits at this
// message, so the order is kept, and the read is retried with a backoff. Other sessions continue.
#pragma once

#include "broker/step.hpp"

#include <vector>

namespace tandemq {

// Requests the bodies of the next deliveries of the connection that are not in memory, unless a
// request is under way. While its window is full, only as many as can stay in memory.
void fetch_ahead(Step& step, Connection& connection, bool window_has_room);

// The answer to the request of this number; `failed` could not be read.
void receive_bodies(Step& step, std::uint64_t request, const std::vector<MessageRef>& bodies,
                    const std::vector<MessageId>& failed);

// Repeats the failed reads if their backoff is over. Called once a tick.
void retry_fetches(Step& step);
// Returns the time at which retry_fetches() has work; never if no read has failed.
Instant next_fetch_retry(const BrokerContext& context);

}  // namespace tandemq
