// Wills (3.1.2.5, 3.1.3.2): stored with the CONNECT, published when the connection is lost, after
// their delay, or when the session ends.
//
// After a takeover or a restart the stored wills wait for mqtt.will_grace_s. A will that has waited
// must not undo what came after the loss, so it is dropped when its client is back under any client
// id. The drop is recorded at once, and therefore outlasts another takeover.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Why the server cannot accept a will; success if it can.
mqtt::ReasonCode will_error(const BrokerContext& context, const LimitsConfig& of_listener,
                            const mqtt::Will& will);

void set_will(Step& step, Connection& connection, const mqtt::Will& will);
// Publishes the will at this time, or now if it has passed.
void schedule_will(Step& step, std::string_view client_id, Instant at);
void publish_will(Step& step, std::string_view client_id);
// The session has ended, and the Will Delay with it. Within the grace period after a takeover the
// client may still come back with a new session.
void end_will_delay(Step& step, std::string_view client_id);
// At the start of a term: all stored wills begin to wait, except those of Sparkplug hosts.
void begin_waiting_wills(Step& step);
// A client has connected. Drops its own waiting will, even with Clean Start. If it has none, drops
// one that has the same user, topic and payload as `will`, which may be null.
void cancel_waiting_will(Step& step, Connection& connection, const mqtt::Will* will);
// The topic has got a retained message that is not a will, or its message was deleted.
void drop_waiting_retained(Step& step, const std::string& topic);
// The Sparkplug node with this NDEATH topic is back.
void drop_waiting_deaths(Step& step, const std::string& topic);
void clear_will(Step& step, std::string_view client_id);

}  // namespace tandemq
