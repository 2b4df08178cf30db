// icmp_echo: the ICMP packets that ping a gateway (RFC 792, RFC 4443). The reply repeats the
// payload: a nonce that is unique on this machine, and the number of the request.
//
//   u8 type | u8 code 0 | u16 checksum | u16 identifier | u16 sequence | u64 nonce | u64 number
//
// Pure functions; any thread.
#pragma once

#include "base/wire.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

enum class EchoFamily : std::uint8_t { v4, v6 };

inline constexpr std::size_t kEchoSize = 8 + 2 * 8;

// Returns an echo request. For IPv6, the kernel fills in the checksum.
std::string echo_request(EchoFamily family, std::uint64_t nonce, std::uint64_t number);
// Returns the number of the request that `packet` replies to, or nothing if it is not a reply with
// this nonce. Skips the IP header that a raw IPv4 socket prepends.
std::optional<std::uint64_t> read_echo_reply(EchoFamily family, std::uint64_t nonce,
                                             ByteView packet);

}  // namespace tandemq
