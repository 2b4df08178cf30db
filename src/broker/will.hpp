// Wills (3.1.2.5, 3.1.3.2): stored with the CONNECT, published when the connection is lost, after
// their delay, or when the session ends.
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// Why the server cannot accept a will; success if it can.
mqtt::ReasonCode will_problem(const BrokerContext& context, const LimitsConfig& of_listener,
                              const mqtt::Will& will);

void set_will(Step& step, Connection& connection, const mqtt::Will& will);
// Publishes the will at this time, or now if it has passed.
void schedule_will(Step& step, std::string_view client_id, Instant at);
void publish_will(Step& step, std::string_view client_id);
// The session has ended, and the Will Delay with it. Within the grace period after a takeover the
// client may still come back with a new session.
void end_will_delay(Step& step, std::string_view client_id);
// The client has connected again. Within the grace period its will is not published, even with
// Clean Start.
void take_back_will(Step& step, std::string_view client_id);
void clear_will(Step& step, std::string_view client_id);

}  // namespace tandemq
