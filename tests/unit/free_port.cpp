#include "tests/unit/free_port.hpp"

#include <algorithm>
#include <fstream>
#include <string>

#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace tandemq::tests {
namespace {

constexpr unsigned kFirst = 10'000;
constexpr unsigned kBlockSize = 100;

// The first port that the kernel may give to a client.
unsigned end_of_ours() {
  unsigned first_of_clients = 0;
  std::ifstream("/proc/sys/net/ipv4/ip_local_port_range") >> first_of_clients;
  return std::max(first_of_clients, kFirst + kBlockSize);
}

bool is_free(unsigned port, int type) {
  const int socket = ::socket(AF_INET, type | SOCK_CLOEXEC, 0);
  REQUIRE(socket >= 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  const bool bound = bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  close(socket);
  return bound;
}

// Claims a block of ports against the other shards, and returns its first port. The claim is the
// name of an abstract socket, which stays open until the process ends.
unsigned claim_block() {
  const int claim = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  REQUIRE(claim >= 0);
  const unsigned end = end_of_ours();
  for (unsigned first = kFirst; first + kBlockSize <= end; first += kBlockSize) {
    const std::string name = "tandemq-unit-test-ports-" + std::to_string(first);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    name.copy(&address.sun_path[1], name.size());
    if (bind(claim, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return first;
  }
  FAIL("no port of 127.0.0.1 is free");
  return 0;
}

}  // namespace

std::uint16_t free_port() {
  static unsigned next = 0;
  while (true) {
    if (next % kBlockSize == 0) next = claim_block();
    const unsigned port = next++;
    if (is_free(port, SOCK_STREAM) && is_free(port, SOCK_DGRAM))
      return static_cast<std::uint16_t>(port);
  }
}

}  // namespace tandemq::tests
