// Fetches message bodies from the disk before they are due for delivery, because only
// memory.message_cache_bytes of them stay in memory. The broker requests them through
// Effects::body_requests and continues; the thread that reads the store replies. Core thread.
//
// A message is never dropped because its body cannot be read. Its session waits at this message, so
// the order is kept, and the read is retried with a backoff. Other sessions continue.
#pragma once

#include "broker/step.hpp"

#include <vector>

namespace tandemq {

// Requests a disk read of the bodies of the connection's next deliveries, unless a request is
// pending. Without `window_has_room` they cannot be sent yet, so they are requested only if the
// message cache has room for them.
void fetch_ahead(Step& step, Connection& connection, bool window_has_room);
// Requests the body of `first`, which the connection wants to take from the queue `holder`, and the
// next bodies of its group there. The message cache must serve `holder_count` such queues at once.
void fetch_shared(Step& step, Connection& connection, const Outgoing& holder, const Delivery& first,
                  std::size_t holder_count);

// Caches the bodies read for the request with this number and resumes delivery. Schedules a retry
// for the `failed` ones.
void receive_bodies(Step& step, std::uint64_t request, const std::vector<MessageRef>& bodies,
                    const std::vector<MessageId>& failed);

// Retries the failed reads if their backoff has passed. Called once per tick.
void retry_fetches(Step& step);
// Returns the time at which retry_fetches() has work; never if no read has failed.
Instant next_fetch_retry(const BrokerContext& context);

}  // namespace tandemq
