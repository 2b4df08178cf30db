// peer_address: formats a TCP endpoint for logs and errors. Plain function; any thread.
#pragma once

#include <string>

#include <asio/ip/tcp.hpp>

namespace tandemq {

// Returns text such as "127.0.0.1:7400" or "[::1]:7400".
std::string text_of(const asio::ip::tcp::endpoint& endpoint);

}  // namespace tandemq
