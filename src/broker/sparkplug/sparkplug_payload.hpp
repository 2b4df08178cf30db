// The few values that the broker reads from Sparkplug payloads (Protocol Buffers, section 6.4 of
// Sparkplug 3.0), and the one payload that it writes. Pure functions; they accept any bytes.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tandemq {

inline constexpr std::string_view kRebirthMetric = "Node Control/Rebirth";

// These return nothing if the payload is malformed or lacks the value.
std::optional<std::uint8_t> read_seq(std::string_view payload);
std::optional<std::uint64_t> read_bd_seq(std::string_view payload);
// Whether a STATE payload says online: JSON in 3.0, ONLINE or OFFLINE in 2.2.
std::optional<bool> read_host_state(std::string_view payload);

// Encoders write `seq` last. So this test spares nearly all messages a walk over their metrics.
inline bool ends_with_seq(std::string_view payload, std::uint8_t seq) {
  const char bytes[] = {'\x18', static_cast<char>(seq), '\x01'};
  return payload.ends_with(std::string_view(bytes, seq < 0x80 ? 2 : 3));
}

// Returns the payload of an NCMD that asks for a new birth
// [tck-id-operational-behavior-data-commands-ncmd-rebirth-name].
std::string rebirth_request(Instant now);

}  // namespace tandemq
