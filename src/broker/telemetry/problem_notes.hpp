// problem_notes: what the rules of the broker report to Problems, with all that the operator needs
// to find the device. Nothing here is on the way of a message, but for a client that gets its own
// messages back, and for a topic without subscribers.
#pragma once

#include "base/time.hpp"
#include "broker/step.hpp"

#include <string_view>

namespace tandemq {

// A connection was refused, or ended by the broker. Its phase is still the one it had.
void note_refusal(Step& step, const Connection& connection, mqtt::ReasonCode reason,
                  std::string_view cause);
// A connection of a client that was accepted ended without DISCONNECT.
void note_loss(Step& step, const Connection& connection, std::string_view cause);
// Another connection takes the client id over. True: the client itself is back.
bool note_takeover(Step& step, const Connection& earlier, const Connection& next);
void note_silence(Step& step, const Connection& connection, Milliseconds silence);
// An action without a right.
inline constexpr std::string_view kSubscribeTo = "subscribe to";
void note_denied(Step& step, std::string_view client_id, std::string_view action,
                 std::string_view topic);
// The first bytes of the connection are not MQTT.
void note_wrong_protocol(Step& step, const Connection& connection, WireProtocol protocol);
void note_handshake_failure(Step& step, const HandshakeFailed& event);
// A bridge without MQTT 5 sends back what went to another one.
void note_ring(Step& step, const Connection& connection, std::string_view topic);
// The publisher of the message receives it, too. Finds programs that publish what they receive.
void note_echo(Step& step, Connection& connection, const Message& message);

}  // namespace tandemq
