// SinkRow is a message in the form in which it is written to the table. Plain values and a pure
// function; any thread.
#pragma once

#include "mqtt/packet.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

struct SinkRow {
  std::uint16_t packet_id = 0;  // The id to acknowledge; 0 for QoS 0.
  std::int64_t time_ms = 0;     // The time of publication, as Unix time.
  std::int64_t id = 0;          // The broker's message id; 0 for QoS 0, which has none.
  std::string cluster;
  std::string topic;
  std::string payload;
  std::optional<double> value;  // The payload, if it is a number; true is 1, false 0.
  std::string json;             // The result of storable_json(); empty if the payload is not JSON.

  [[nodiscard]] std::size_t size() const { return topic.size() + payload.size() + json.size(); }
};

// Converts a message to a row. Returns nothing if it lacks the identity that the broker attaches
// for sinks (mqtt/identity.hpp).
std::optional<SinkRow> make_row(mqtt::Publish&& message);

}  // namespace tandemq
