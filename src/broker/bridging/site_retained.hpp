// When two retained messages cross on a bridge, both sites keep the later one, judged by the time
// in tandemq-via. A message that replaces another at its own site always gets a later time than
// that one, whatever the clock says. So clocks only decide between messages that cross. A time that
// was far in the future when the message arrived counts as the time of arrival, so a wrong or
// forged time cannot keep later values out. Core thread.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Call both functions for a message with the retain flag, before it replaces the retained message.

// Returns whether the message is from another site and older than the retained message, which is
// being sent to that site.
bool is_outdated(const Step& step, const Message& message, SessionId publisher);
// Gives a message of this site a later time than the retained message has, if necessary.
void outdate_retained(Step& step, Message& message);

}  // namespace tandemq
