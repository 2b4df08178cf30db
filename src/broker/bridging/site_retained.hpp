// When two retained messages cross on a bridge, both sites keep the later one, judged by the time
// in tandemq-via. A message that replaces another at its own site always gets a later time than
// that one, whatever the clock says. So clocks only decide between messages that cross. A time that
// was far in the future when the message arrived counts as the time of arrival, so a wrong or
// forged time cannot keep later values out. Core thread.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Call both functions for a message with the retain flag, before it replaces the retained message.

// Returns true if this retained message from another site must not replace ours: it is older, and
// the bridge `publisher` also carries ours to that site.
bool is_outdated(const Step& step, const Message& message, SessionId publisher);
// Advances the time in the tandemq-via of a message of this site, if necessary, so that other sites
// see it as newer than the retained message that it replaces.
void outdate_retained(Step& step, Message& message);

}  // namespace tandemq
