// Makes room for new connections on a full broker by closing connections that are no longer needed.
#include "net/hub.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kLastPacketMax = 20ms;  // The time for a peer to read our last packet.
constexpr Seconds kSilentMax = 1s;             // The time for a client to send its CONNECT.

}  // namespace

void Hub::make_room(std::uint16_t listener) {
  if (eviction_pending_.exchange(true)) return;
  loop_.post([this, listener] {
    eviction_pending_ = false;
    close_waiting(listener);
  });
}

void Hub::close_waiting(std::uint16_t listener) {
  const Clock::time_point now = Clock::now();
  const auto is_there = [&](const ClientSocket* socket) {
    return socket != nullptr && (listener == 0 || socket->listener == listener);
  };
  for (const ConnectionId id : std::vector<ConnectionId>(watched_)) {
    ClientSocket* socket = find(id);
    if (!is_there(socket) || !socket->ending) continue;
    if (now - socket->ending->began >= kLastPacketMax)
      remove(*socket, std::move(socket->ending->reason));
  }
  for (const auto& [id, accepted_at] : newcomers_) {
    if (now - accepted_at < kSilentMax) break;
    ClientSocket* socket = find(id);
    if (is_there(socket) && !socket->inbox.has_connect() && !socket->ending)
      remove(*socket, "no CONNECT, and other clients are waiting to connect");
  }
}

void Hub::note_newcomer(const ClientSocket& socket) {
  while (!newcomers_.empty()) {
    const ClientSocket* first = find(newcomers_.front().first);
    if (first != nullptr && !first->inbox.has_connect()) break;
    newcomers_.pop_front();
  }
  newcomers_.emplace_back(socket.id, Clock::now());
}

}  // namespace tandemq
