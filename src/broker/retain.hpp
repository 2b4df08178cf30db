// Retained messages (3.3.1.3): kept by topic, sent to new subscribers in pages, so that a "#" over
// a million topics neither holds up the core nor overruns the subscriber's outbox.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Which limit a message of this size under this topic would break if it were retained; count: none.
Limit retain_obstacle(const BrokerContext& context, std::string_view topic, std::size_t size);
std::string_view full_text(Limit limit);  // A Reason String for that.

// Begins to send the messages that match. continue_retained() sends the rest.
void add_retained(Step& step, Connection& connection, std::string_view filter,
                  const Subscription& subscription);
// Sends the next page, if the client has received the one before.
void continue_retained(Step& step, Connection& connection);
// The connection ends before all are sent: the next one of a lasting session continues there.
void suspend_retained(Step& step, Connection& connection);
void resume_retained(Step& step, Connection& connection);
void forget_retained(Step& step, SessionId session);  // It ends.
// The subscription ends, or is replaced [MQTT-3.10.4-2].
void end_retained(Connection& connection, std::string_view filter);
// Deletes a retained message that has expired.
void expire_retained(Step& step, std::string_view topic);

}  // namespace tandemq
