// site_retained: of two retained messages that cross on a bridge, both sites keep the later one.
// The time is that in tandemq-via. A message that replaces another one at its own site gets a later
// time than that one, whatever the clock says. So clocks decide only between messages that cross.
// A time that was far in the future when the message arrived is replaced by the time of arrival, so
// a wrong or forged one cannot keep later values out.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Both are about a message with the retain flag, before it replaces the one that is retained.

// It is from another site, and older than the retained one, which goes to that site.
bool is_outdated(const Step& step, const Message& message, SessionId publisher);
// Gives a message of this site a later time than the retained one has, if it needs one.
void outdate_retained(Step& step, Message& message);

}  // namespace tandemq
