// A will (3.1.2.5, 3.1.3.2) is stored with the CONNECT. After the connection is lost it is
// published when its delay has passed or the session ends. Core thread.
//
// After a takeover or a restart the stored wills wait for mqtt.will_grace_s. A late will must not
// undo what has happened since, so it is dropped when its client returns under any client id. The
// drop is recorded at once, and therefore survives another takeover.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Returns the reason code for refusing the will, or success if the settings allow it.
mqtt::ReasonCode will_error(const BrokerContext& context, const LimitsConfig& of_listener,
                            const mqtt::Will& will);

// Stores the will of an accepted CONNECT in the State.
void set_will(Step& step, Connection& connection, const mqtt::Will& will);
// Publishes the will at this time, or now if it has passed.
void schedule_will(Step& step, std::string_view client_id, Instant at);
// Removes the client's stored will, which must exist, and routes it if the access rules allow.
void publish_will(Step& step, std::string_view client_id);
// Ends the Will Delay because the session has ended. The will still waits for the grace period
// after a takeover, in which the client may return with a new session.
void end_will_delay(Step& step, std::string_view client_id);
// Starts the grace period for all stored wills at the start of a term. The wills of Sparkplug hosts
// are published at once instead.
void begin_waiting_wills(Step& step);
// Drops the waiting will of a client that has connected, even with Clean Start. If it has none,
// drops one with the same user, topic and payload as `will`, which may be null.
void cancel_waiting_will(Step& step, Connection& connection, const mqtt::Will* will);
// Drops the waiting retained wills of a topic whose retained message a client has set or deleted.
void drop_waiting_retained(Step& step, const std::string& topic);
// Drops the waiting wills on the NDEATH topic of a Sparkplug node that has returned.
void drop_waiting_deaths(Step& step, const std::string& topic);
// Removes the client's will without publishing it.
void clear_will(Step& step, std::string_view client_id);

}  // namespace tandemq
