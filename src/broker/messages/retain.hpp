// Retained messages (3.3.1.3): kept by topic, sent to new subscribers in pages, so that a "#" over
// a million topics neither holds up the core nor overruns the subscriber's outbox.
// The position of each subscription is part of State (RetainedProgress) and is recorded with the
// deliveries of its page. So a persistent session continues on any node, and gets no message twice.
#pragma once

#include "broker/step.hpp"

#include <optional>

namespace tandemq {

// Which limit a message of this size under this topic would break if it were retained; count: none.
std::optional<Limit> exceeded_retained_limit(const BrokerContext& context, std::string_view topic,
                                             std::size_t size);
std::string_view retained_limit_text(Limit limit);  // A Reason String for that.

// Records that the subscription is owed all retained messages that match. Sends nothing.
void begin_retained(Step& step, SessionId session, const std::string& filter);
// Sends the next page, if the client has received the one before.
void continue_retained(Step& step, Connection& connection);
// Cancels the rest for a subscription that is replaced. Unsubscribed does the same [MQTT-3.10.4-2].
void end_retained(Step& step, SessionId session, const std::string& filter);
// Deletes a retained message that has expired.
void expire_retained(Step& step, std::string_view topic);

}  // namespace tandemq
