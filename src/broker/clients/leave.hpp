// How a client leaves: DISCONNECT, a lost connection, a refusal, take-over, the end of a session;
// and what becomes of its will and of what it has not acknowledged (3.1.2.5, 3.1.4, 3.14, 4.13).
#pragma once

#include "broker/step.hpp"

namespace tandemq {

// The Reason String while Backpressure::disk_low.
inline constexpr std::string_view kDiskFull = "the disk of the broker is nearly full";

enum class WillFate : std::uint8_t {
  publish,  // After its delay [MQTT-3.1.2-8].
  discard,  // The client has said goodbye [MQTT-3.1.2-10].
};

void disconnect(Step& step, Connection& connection, const mqtt::Disconnect& packet);

// Returns whether the client is a bridge, a sink or tandemqctl. These cope with every reason code,
// and need it: a bridge takes an unexplained end as a sign of a bad message or a wrong version.
bool always_retries(const Connection& connection);

enum class Refusal : std::uint8_t {
  permanent,
  temporary,  // Of a CONNECT. It gets no CONNACK, after which some clients never try again.
};

// Sends the reason, if the version of MQTT has an answer for it, and closes. [MQTT-4.13.1-1],
// [MQTT-4.13.2-1]. Logs and counters have the reason even if the client does not get it.
void refuse(Step& step, Connection& connection, mqtt::ReasonCode reason, std::string_view cause,
            Refusal refusal = Refusal::permanent);
// For clients of MQTT 5. Sends no DISCONNECT if the client should come back and might not.
void send_disconnect(Step& step, Connection& connection, mqtt::ReasonCode reason,
                     std::string_view cause);
// Closes without a reply.
void close(Step& step, Connection& connection, std::string cause,
           WillFate will_fate = WillFate::publish,
           std::optional<mqtt::ReasonCode> reason = std::nullopt);

// Separates the connection from its session: the session waits or ends, the will is published,
// delayed or discarded. Does nothing if the connection has no session.
void detach(Step& step, Connection& connection, WillFate will_fate);

}  // namespace tandemq
