// refused_messages: messages that the other site of a bridge has refused, or that no line carries
// any more. They wait in a session of their own, `$bridge/NAME/refused`, until an operator sends
// them again or deletes them, and do not stop the messages behind them. A message moves in one
// record. The session has the same limits as the queue of its bridge; then the oldest ones go.
#pragma once

#include "broker/step.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace tandemq {

std::string refused_session_of(std::string_view bridge);  // Client ids.

// `delivery` is in flight to `bridge`, and stays so. `cause`: a clause.
void keep_refused(Step& step, const Session& bridge, const Delivery& delivery,
                  std::string_view cause);
// Reports messages that the link of a bridge has dropped. `cause`: a clause.
void note_not_carried(Step& step, const std::string& bridge, const std::string& topic,
                      std::string_view cause, std::uint32_t count);
// Reports a problem if the bridge keeps refused messages: only an operator sends them again.
void report_refused(BrokerContext& context, const std::string& bridge, Instant now);
[[nodiscard]] std::size_t count_refused(const State& state, const std::string& bridge);
// Moves a page of them behind the queue of the bridge, the oldest first, and returns their number.
// It stops when the queue is half full, so that new messages still have room.
std::size_t retry_refused(Step& step, const std::string& bridge);

}  // namespace tandemq
