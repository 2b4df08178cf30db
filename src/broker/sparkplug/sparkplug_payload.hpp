// Reads the few values that the broker needs from Sparkplug payloads (Protocol Buffers, section 6.4
// of Sparkplug 3.0), and writes one payload. Pure functions that accept any bytes.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tandemq {

inline constexpr std::string_view kRebirthMetric = "Node Control/Rebirth";

// Returns the payload's sequence number `seq`, or nothing if it is malformed or has none.
std::optional<std::uint8_t> read_seq(std::string_view payload);
// Returns the value of the payload's metric bdSeq, or nothing if it is malformed or has none.
std::optional<std::uint64_t> read_bd_seq(std::string_view payload);
// Returns whether a STATE payload (JSON in 3.0, ONLINE or OFFLINE in 2.2) says online, or nothing
// if it is malformed.
std::optional<bool> read_host_state(std::string_view payload);

// Returns whether the payload ends with this `seq`. Encoders write it last, so this test avoids
// parsing the metrics of nearly all messages.
inline bool ends_with_seq(std::string_view payload, std::uint8_t seq) {
  const char bytes[] = {'\x18', static_cast<char>(seq), '\x01'};
  return payload.ends_with(std::string_view(bytes, seq < 0x80 ? 2 : 3));
}

// Returns the payload of an NCMD that asks for a new birth
// [tck-id-operational-behavior-data-commands-ncmd-rebirth-name].
std::string rebirth_request(Instant now);

}  // namespace tandemq
