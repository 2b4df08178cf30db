// Retained messages (3.3.1.3) are sent to new subscribers in pages, so that a "#" over a million
// topics neither stalls the core nor overruns the subscriber's outbox. The position of each
// subscription is part of the State (RetainedProgress) and is recorded with the deliveries of its
// page. So a persistent session continues on any node, and gets no message twice. Core thread.
#pragma once

#include "broker/step.hpp"

#include <optional>

namespace tandemq {

// Returns the limit that retaining a message of this size under this topic would exceed, if any.
std::optional<Limit> exceeded_retained_limit(const BrokerContext& context, std::string_view topic,
                                             std::size_t size);
// Returns the Reason String for a result of exceeded_retained_limit().
std::string_view retained_limit_text(Limit limit);

// Records that the subscription is owed all retained messages that match. Sends nothing.
void begin_retained(Step& step, SessionId session, const std::string& filter);
// Sends the next page of retained messages for the client's new subscriptions. Does nothing until
// the previous page has reached the kernel and the session's queue is empty.
void continue_retained(Step& step, Connection& connection);
// Cancels the remaining retained messages of a subscription that is replaced. The mutation
// Unsubscribed does the same [MQTT-3.10.4-2].
void end_retained(Step& step, SessionId session, const std::string& filter);
// Deletes the retained message of the topic if it has expired, and otherwise sets its timer again.
void expire_retained(Step& step, std::string_view topic);
// Sets the timer of a retained message, if the message ever expires.
void watch_retained(Step& step, const Message& message);
// Calls watch_retained() for all topics from `from` on, in pages, because a rule may be new.
void review_retained(Step& step, const std::string& from);

}  // namespace tandemq
