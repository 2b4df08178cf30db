// SinkRow: a message as it is written to the table. Plain values; the functions are pure.
#pragma once

#include "mqtt/packet.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

struct SinkRow {
  std::uint16_t packet_id = 0;  // To acknowledge it with; 0: QoS 0.
  std::int64_t time_ms = 0;     // Of publication, since 1970.
  std::int64_t id = 0;          // 0: the broker has none, for a message of QoS 0.
  std::string cluster;
  std::string topic;
  std::string payload;
  std::optional<double> value;  // The payload, if it is a number; true is 1, false 0.
  std::string json;             // The payload as storable_json() returns it; empty: it is not JSON.

  [[nodiscard]] std::size_t size() const { return topic.size() + payload.size() + json.size(); }
};

// Nothing: the broker has sent no identity with it (mqtt/identity.hpp).
std::optional<SinkRow> make_row(mqtt::Publish&& message);

}  // namespace tandemq
