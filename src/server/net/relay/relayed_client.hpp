// RelayedClient: a connection from the standby whose header is proved, on its way from the
// RelayAcceptor to a Listener. Also the two socket calls of the handshake. Any thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/os/descriptor.hpp"
#include "base/wire.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace tandemq {

struct RelayedClient {
  Descriptor socket;         // A non-blocking socket; the client's bytes follow the response.
  IpEndpoint address;        // See RelayHeader::client.
  std::size_t listener = 0;  // The index in this node's Config::listeners.
  std::string response;      // The response that tells the standby to begin.
};

// Sends a step of the handshake, for which a socket always has room. Returns false if the
// connection has ended.
[[nodiscard]] bool send_whole(int socket, ByteView bytes);

enum class Filled : std::uint8_t { whole, partly, ended };
// Reads from a non-blocking socket until `bytes` has `size` bytes, and never beyond them.
[[nodiscard]] Filled fill_from(int socket, std::string& bytes, std::size_t size);

// Returns whether the error in errno only says that a non-blocking call must be repeated later.
[[nodiscard]] bool must_retry_later();

}  // namespace tandemq
