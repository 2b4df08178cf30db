// Sparkplug: watches the messages of Sparkplug B as they are routed. It keeps the SparkplugView,
// and stores births as retained certificates [tck-id-conformance-mqtt-aware-store]. It never
// changes or refuses a message. docs/SPARKPLUG.md describes it for users.
#pragma once

#include "broker/step.hpp"
#include "topic/sparkplug_topic.hpp"

namespace tandemq {

std::string node_name(const SparkplugTopic& topic);  // "GROUP/NODE"
// These return the entry, which they create if necessary, or null if the view is full.
SparkplugNode* node_entry(SparkplugView& view, const SparkplugTopic& topic);
SparkplugHost* host_entry(BrokerContext& context, std::string_view state_topic);
// Returns the topic of a will, with type `none` unless the will is an NDEATH or a host's STATE.
SparkplugTopic parse_sparkplug_will(std::string_view topic, std::string_view payload);
// Returns null if that connection has ended.
const Connection* ready_connection(const BrokerContext& context, ConnectionId id);
// Returns whether the session has a subscription other than to STATE.
bool subscribes_to_nodes(const Session& host);

// A client has logged in with this will.
void note_sparkplug_will(Step& step, const Connection& connection, const mqtt::Will& will);
// Called at the end of route(), whose targets are still in BrokerContext::routing. `publisher` is
// null for a will and for a message of the operator.
void note_sparkplug_message(Step& step, const Connection* publisher, const Message& message);
// The broker has refused a PUBLISH, for the reason `cause`.
void note_sparkplug_refusal(Step& step, std::string_view topic, std::string_view cause);
// A hub has forwarded messages without the core, so their seq is unknown.
void note_sparkplug_forwarded(Step& step, std::string_view topic);
// Adds a certificate or a STATE that was retained before the takeover to the view.
void note_sparkplug_retained(Step& step, const Message& message);

}  // namespace tandemq
