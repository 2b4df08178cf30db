// Queries about the hosts on this machine's own networks: which of them has an IP address, and how
// many of them the kernel can remember. The functions block; any thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/result.hpp"

#include <atomic>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace tandemq {

// Returns the MAC addresses, such as "02:00:00:00:00:04", of the other hosts that also have
// `address`, an address of this machine. Sends an ARP probe (RFC 5227) or a neighbour solicitation
// (RFC 4861), neither of which changes any host's entry for the address. Then collects responses
// for 250 ms, or until `cancelled` is set. Fails without CAP_NET_RAW or, for IPv4, AF_PACKET.
Result<std::set<std::string>> other_holders_of(const IpAddress& address,
                                               const std::atomic<bool>& cancelled);

// Returns gc_thresh3, the most entries in the IPv4 or IPv6 neighbour table, or nothing if the
// kernel does not report it. Unlike the sysctl, this works in any network namespace.
std::optional<std::uint64_t> neighbour_table_max(bool is_v6);

}  // namespace tandemq
