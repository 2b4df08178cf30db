// Keeps the messages that the other site of a bridge has refused, or that no topic rule matches any
// more. They wait in a separate session, `$bridge/NAME/refused`, until an operator retries or
// deletes them, so they do not block later messages. A message moves between the sessions in a
// single record. The session has the queue limits of its bridge, and drops its oldest messages when
// it is full. Core thread.
#pragma once

#include "broker/step.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace tandemq {

// Returns the client id of the session that keeps the refused messages of the bridge with this
// client id.
std::string refused_session_of(std::string_view bridge);

// Queues a message that the other site has refused in the bridge's session for refused messages,
// and reports a problem. `delivery` stays in flight to `bridge`. `cause` is a clause for the
// operator.
void keep_refused(Step& step, const Session& bridge, const Delivery& delivery,
                  std::string_view cause);
// Counts `count` messages that the link of a bridge has dropped, and reports a problem. `cause` is
// a clause for the operator.
void note_not_carried(Step& step, const std::string& bridge, const std::string& topic,
                      std::string_view cause, std::uint32_t count);
// Reports a problem while the bridge keeps refused messages, because only an operator can retry
// them. Resolves the problem when there are none.
void report_refused(BrokerContext& context, const std::string& bridge, Instant now);
[[nodiscard]] std::size_t count_refused(const State& state, const std::string& bridge);
// Moves a page of refused messages, oldest first, to the end of the bridge's queue and returns
// their number. Stops when the queue is half full, so that new messages still have room.
std::size_t retry_refused(Step& step, const std::string& bridge);

}  // namespace tandemq
