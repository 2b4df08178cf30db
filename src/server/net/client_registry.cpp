#include "server/net/client_registry.hpp"

#include <cstddef>

namespace tandemq {
namespace {

// The largest backlog in bytes that WAL records have to wait behind.
constexpr std::size_t kUnsentMax = 256U << 10U;

}  // namespace

// A change wakes no thread: it is sent with the next batch or the next ping.
ClientRegistry::ClientRegistry() : changes_(kUnbounded, [] {}) {}

void ClientRegistry::opened(ConnectionId client, const FourTuple& tuple) {
  changes_.put({client, tuple});
}

void ClientRegistry::closed(ConnectionId client) {
  changes_.put({client, std::nullopt});
}

void ClientRegistry::send_changes(PeerLink* link) {
  changes_.drain(drained_);
  for (const Change& change : drained_) {
    if (change.tuple) {
      tuples_.opened(number(change.client), *change.tuple);
    } else {
      tuples_.closed(number(change.client));
    }
  }
  drained_.clear();
  if (link == nullptr || !link->is_open()) return;
  while (link->unsent_bytes() < kUnsentMax) {
    const auto piece = tuples_.take_piece();
    if (!piece) return;
    link->send(*piece);
  }
}

}  // namespace tandemq
