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
// Publishes the client's stored will now if `at` has passed, and otherwise sets a timer for it.
void schedule_will(Step& step, std::string_view client_id, Instant at);
// Discards the client's stored will, which must exist, and counts it as not authorized.
void discard_will(Step& step, std::string_view client_id);
// Returns whether the will was set with a certificate or pre-shared key that is now revoked.
bool is_device_revoked(const BrokerContext& context, const WillSet& will);
// Discards the client's stored will, which must exist, if its user has been removed or its device
// revoked. Returns whether it did.
bool discard_revoked_will(Step& step, std::string_view client_id);
// Removes the client's stored will, which must exist, and routes it if the access rules allow.
void publish_will(Step& step, std::string_view client_id);
// Publishes the client's will, if any, without further Will Delay because its session has ended.
// After a takeover the will still waits for mqtt.will_grace_s, in which the client may return with
// a new session.
void end_will_delay(Step& step, std::string_view client_id);
// Starts the grace period for all stored wills at the start of a term. The wills of Sparkplug hosts
// are published at once instead.
void begin_waiting_wills(Step& step);
// Drops the will that has waited since a takeover or a restart, because its client has connected
// again, even with Clean Start. If this client id has none, drops one with the same user, topic and
// payload as `will`, the CONNECT's will or null. A Sparkplug NDEATH is published instead if the
// client returns without that will topic.
void cancel_waiting_will(Step& step, Connection& connection, const mqtt::Will* will);
// Drops the waiting retained wills of a topic whose retained message a client has set or deleted.
void drop_waiting_retained(Step& step, const std::string& topic);
// Drops the waiting wills on the NDEATH topic of a Sparkplug node that has returned.
void drop_waiting_deaths(Step& step, const std::string& topic);
// Removes the client's will without publishing it.
void clear_will(Step& step, std::string_view client_id);

}  // namespace tandemq
