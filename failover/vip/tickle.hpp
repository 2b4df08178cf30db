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

// Returns a bare ACK from our endpoint to the client's, without an IP header. `sequence` is a
// guess. If it happens to fit the connection, the client does not reply, so use a different one for
// each attempt.
std::array<std::uint8_t, kTcpHeaderBytes> ack_segment(const FourTuple& client,
                                                      std::uint32_t sequence);
// Returns a bare SYN in the same form.
std::array<std::uint8_t, kTcpHeaderBytes> syn_segment(const FourTuple& ends,
                                                      std::uint32_t sequence);

}  // namespace tandemq::failover
