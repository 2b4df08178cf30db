// SinkRow is a message in the form in which it is written to the table. Plain values and pure
// functions; any thread.
#pragma once

#include "base/json.hpp"
#include "sink/sink_message.hpp"

#include <optional>
#include <string>

namespace tandemq {

struct SinkRow : SinkMessage {
  std::optional<double> value;  // The payload, if it is a number; true is 1, false 0.
  std::string json;             // The result of storable_json(); empty if the payload is not JSON.
};

// Converts a message to a row, by parsing its payload.
SinkRow make_row(SinkMessage&& message);
// Stores a result of SparkplugDecoder as the row's JSON, and a lone metric as its value.
void set_sparkplug_values(SinkRow& row, const Json& decoded);

}  // namespace tandemq
