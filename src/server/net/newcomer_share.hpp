// newcomer_share decides which unfinished TLS connections a full broker may close to make room. A
// slow device looks like an idle attacker, so each address keeps its oldest connections, and these
// can finish. At most half of the connections are kept, so no number of addresses can hold all the
// room. A pure function; any thread.
#pragma once

#include "base/ip_address.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

namespace tandemq {

// Takes the client_network() of each connection, oldest first. Returns the rising indices of the
// connections that exceed the share of their address.
std::vector<std::size_t> beyond_share(std::span<const std::optional<IpAddress>> addresses);

}  // namespace tandemq
