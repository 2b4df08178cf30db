// Retained messages of QoS 0 that leave by a bridge of this broker. They are carried with QoS 1, so
// that the other site ends with the right value although the link was down or slow. While the link
// is down, only the latest one of a topic waits.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// To be called before such a message is assigned to the bridge. Removes the earlier message of its
// topic from the queue. The index is in memory and bounded, so some earlier ones are sent, too.
void supersede_retained(Step& step, const Session& bridge, const Message& message);

}  // namespace tandemq
