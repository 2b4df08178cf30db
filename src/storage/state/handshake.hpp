// The sender's half of the QoS 1 and QoS 2 handshakes (section 4.3), as a table that maps the phase
// of a delivery and the receiver's acknowledgement to the next action. Pure.
#pragma once

#include "mqtt/packet.hpp"

#include <array>
#include <cstdint>
#include <string_view>

namespace tandemq {

enum class DeliveryPhase : std::uint8_t {
  queued,    // The delivery is queued, and has no packet id yet.
  sent,      // PUBLISH was sent; waiting for PUBACK or PUBREC.
  released,  // PUBREL was sent; waiting for PUBCOMP. The message is no longer needed.
};

enum class AckKind : std::uint8_t { puback, pubrec, pubrec_error, pubcomp };

enum class AckOutcome : std::uint8_t {
  done,           // The delivery is complete.
  release,        // Record the PUBREC, and send PUBREL.
  repeat_pubrel,  // The PUBREC is a duplicate: send PUBREL again, and change nothing.
  mismatch,       // The acknowledgement does not fit the delivery's QoS and phase.
};

struct HandshakeRow {
  mqtt::QoS qos;
  DeliveryPhase phase;
  AckKind ack;
  AckOutcome outcome;
  std::string_view why;
};

inline constexpr std::array kHandshake = {
    HandshakeRow{mqtt::QoS::at_least_once, DeliveryPhase::sent, AckKind::puback, AckOutcome::done,
                 "[MQTT-4.3.2-3] PUBACK ends QoS 1, also with an error"},
    HandshakeRow{mqtt::QoS::exactly_once, DeliveryPhase::sent, AckKind::pubrec, AckOutcome::release,
                 "[MQTT-4.3.3-4] PUBREC below 0x80 is followed by PUBREL"},
    HandshakeRow{mqtt::QoS::exactly_once, DeliveryPhase::sent, AckKind::pubrec_error,
                 AckOutcome::done, "4.3.3: PUBREC of 0x80 or more ends the handshake"},
    HandshakeRow{mqtt::QoS::exactly_once, DeliveryPhase::released, AckKind::pubrec,
                 AckOutcome::repeat_pubrel, "the PUBREL was not seen yet"},
    HandshakeRow{mqtt::QoS::exactly_once, DeliveryPhase::released, AckKind::pubrec_error,
                 AckOutcome::done, "the receiver has forgotten the packet id"},
    HandshakeRow{mqtt::QoS::exactly_once, DeliveryPhase::released, AckKind::pubcomp,
                 AckOutcome::done, "[MQTT-4.3.3-6] PUBCOMP ends QoS 2"},
};

// Returns the action for an acknowledgement, or `mismatch` if the table has no row for it.
constexpr AckOutcome handshake(mqtt::QoS qos, DeliveryPhase phase, AckKind ack) {
  for (const HandshakeRow& row : kHandshake)
    if (row.qos == qos && row.phase == phase && row.ack == ack) return row.outcome;
  return AckOutcome::mismatch;
}

}  // namespace tandemq
