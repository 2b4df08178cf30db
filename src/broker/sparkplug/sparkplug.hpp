// This directory makes the broker aware of Sparkplug B. It observes messages as they are routed and
// never changes or refuses one, so other MQTT traffic is unaffected. This file maintains the
// SparkplugView and stores births as retained certificates [tck-id-conformance-mqtt-aware-store].
// docs/guides/sparkplug.md describes it for users. Core thread.
#pragma once

#include "broker/step.hpp"
#include "mqtt/topic/sparkplug_topic.hpp"

namespace tandemq {

// Returns "GROUP/NODE".
std::string node_name(const SparkplugTopic& topic);
// Returns the edge node of this topic, which it adds if necessary, or null if the view is full.
SparkplugNode* node_entry(SparkplugView& view, const SparkplugTopic& topic);
// Returns the host of this STATE topic, which it adds if necessary, or null if the view is full.
SparkplugHost* host_entry(BrokerContext& context, std::string_view state_topic);
// Parses the topic of a will. The result has type `none` unless the will is an NDEATH or a host's
// STATE.
SparkplugTopic parse_sparkplug_will(std::string_view topic, std::string_view payload);
// Returns the connection if it is accepted and still open, or else null.
const Connection* ready_connection(const BrokerContext& context, ConnectionId id);
// Returns whether a host's session subscribes to anything other than Sparkplug STATE topics.
bool subscribes_to_nodes(const Session& host);

// Registers a client that has logged in as a node or a host, if its will identifies it as one.
void note_sparkplug_will(Step& step, const Connection& connection, const mqtt::Will& will);
// Updates the view from a routed message. Call it at the end of route(), while the targets are
// still in BrokerContext::routing. `publisher` is null for a will or an operator's message.
void note_sparkplug_message(Step& step, const Connection* publisher, const Message& message);
// Stops expecting the next seq of a node whose PUBLISH was refused, and reports a refused birth.
void note_sparkplug_refusal(Step& step, std::string_view topic, std::string_view cause);
// Records that a hub has forwarded a node's messages without the core, so its seq is unknown.
void note_sparkplug_forwarded(Step& step, std::string_view topic);
// Adds the node, device or host of a retained birth certificate or STATE message from before the
// takeover to the SparkplugView.
void note_sparkplug_retained(Step& step, const Message& message);

}  // namespace tandemq
