#include "replication/peer_address.hpp"

#include "base/ip_address.hpp"

namespace tandemq {

std::string text_of(const asio::ip::tcp::endpoint& endpoint) {
  return format_host_port(endpoint.address().to_string(), endpoint.port());
}

}  // namespace tandemq
