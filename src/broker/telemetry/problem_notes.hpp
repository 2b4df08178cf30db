// These functions report the broker's observations to Problems, with the details that an operator
// needs to find the device. Only note_echo() is on the path of a message, for a client that
// receives its own messages. Core thread.
#pragma once

#include "base/time.hpp"
#include "broker/step.hpp"

#include <string_view>

namespace tandemq {

// The cause for which note_refusal() reports ProblemKind::unknown_topic_alias.
inline constexpr std::string_view kUnknownAlias =
    "a Topic Alias that this connection has not assigned";

// The client ids of `tandemqctl drill` begin with this. Its probes have no login, and take a
// refusal as a response.
inline constexpr std::string_view kDrillClientPrefix = "tandemq-drill-";

// Reports that the broker refuses or ends a connection. Call it before the phase changes.
void note_refusal(Step& step, const Connection& connection, mqtt::ReasonCode reason,
                  std::string_view cause);
// Counts the end of an accepted client's connection towards ProblemKind::flapping, and towards
// ProblemKind::reconnects unless the client has sent a normal DISCONNECT (`is_orderly`).
void note_connection_end(Step& step, const Connection& connection, std::string_view cause,
                         bool is_orderly);
// Reports a client that has closed its connection as lwIP does when it cannot read a burst.
void note_hangup(Step& step, const Connection& connection);
// Reports that `next` takes over the client id of `earlier`. Returns true if it seems to be the
// same client reconnecting, and false if two devices seem to share the id.
bool note_takeover(Step& step, const Connection& earlier, const Connection& next);
// Reports a Keep Alive timeout.
void note_silence(Step& step, const Connection& connection, Milliseconds silence);
// Reports a connection whose first bytes are TLS or HTTP instead of MQTT.
void note_wrong_protocol(Step& step, const Connection& connection, WireProtocol protocol);
// Reports a failed TLS or WebSocket handshake, and its listener if most handshakes fail there.
void note_handshake_failure(Step& step, const HandshakeFailed& event);
// Counts a new connection as a successful handshake, and ends its listener's problem if most are.
void note_handshake_success(Step& step, const Origin& origin);
// Reports a client whose certificate is due for renewal and returns true, or resolves that problem.
bool note_device_certificate(BrokerContext& context, const Connection& connection, Instant now);
// Reports a bridge without MQTT 5 that sends back messages that left over another bridge.
void note_ring(Step& step, const Connection& connection, std::string_view topic);
// Counts a message that its publisher also receives, and reports a program that republishes what it
// receives.
void note_echo(Step& step, Connection& connection, const Message& message);

}  // namespace tandemq
