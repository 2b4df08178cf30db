// tickle: builds tickle ACKs, which tickler.hpp sends. An idle client would not notice a moved
// address until its next keep-alive, minutes later. A bare ACK on its old connection makes its
// kernel reply with the current sequence numbers. This machine does not know the connection and
// resets it, so the client reconnects at once. Pure values.
#pragma once

#include "base/ip_address.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

namespace tandemq::failover {

inline constexpr std::size_t kTcpHeaderBytes = 20;

// From our end to theirs, without an IP header. `sequence` is a guess: one that fits the
// connection by chance is believed and not answered, so each try has another.
std::array<std::uint8_t, kTcpHeaderBytes> ack_segment(const FourTuple& client,
                                                      std::uint32_t sequence);

}  // namespace tandemq::failover
