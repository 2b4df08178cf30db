// Rules for retained QoS 0 messages that leave over a bridge of this broker. They are sent with QoS
// 1, so that the other site ends up with the right value even if the link was down or slow. While
// the link is down, only the latest message of each topic stays queued. Core thread.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Raises the QoS of a bridge's target from 0 to 1: for retained messages, and with queue.qos0 for
// all, so that the bridge's window also paces the backlog. Does nothing while the disk is full,
// because the message would be refused and local clients would not get it either.
void raise_bridge_qos(Step& step, Target& target, bool retain);
// Removes the earlier retained message of this topic from the queue of a disconnected bridge. Call
// it before `message` is assigned to the bridge. The index is bounded and only in memory, so some
// earlier messages are still sent.
void supersede_retained(Step& step, const Session& bridge, const Message& message);

}  // namespace tandemq
