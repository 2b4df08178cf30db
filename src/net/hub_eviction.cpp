// Makes room for new connections on a full broker by closing connections that are no longer needed.
#include "net/hub.hpp"
#include "net/newcomer_share.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kLastPacketMax = 20ms;  // The time for a peer to read our last packet.
constexpr Seconds kSilentMax = 1s;             // The time for a client to send its CONNECT.
// A search visits all newcomers, and the acceptor asks for room far more often than this.
constexpr Milliseconds kSearchInterval = 100ms;

bool is_at_listener(const ClientSocket* socket, std::uint16_t listener) {
  return socket != nullptr && (listener == 0 || socket->listener == listener);
}

bool lacks_connect(const ClientSocket* socket) {
  return socket != nullptr && !socket->inbox.has_connect() && !socket->ending;
}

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
  visit_in_slices(watched_, [this, listener, now](ClientSocket& socket) {
    if (is_at_listener(&socket, listener) && socket.ending &&
        now - socket.ending->began >= kLastPacketMax)
      remove(socket, std::move(socket.ending->reason));
  });
  if (now - searched_at_[listener] < kSearchInterval) return;
  searched_at_[listener] = now;
  close_newcomers(listener, now);
}

void Hub::close_newcomers(std::uint16_t listener, Clock::time_point now) {
  std::vector<ConnectionId> late;
  const auto add_if_late = [&](const Newcomer& one) {
    if (now - one.accepted_at >= kSilentMax) late.push_back(one.id);
  };
  std::erase_if(newcomers_, [this](const Newcomer& one) { return !lacks_connect(find(one.id)); });
  std::vector<const Newcomer*> with_tls;
  std::vector<std::optional<IpAddress>> addresses;
  for (const Newcomer& one : newcomers_) {
    const ClientSocket* socket = find(one.id);
    if (!is_at_listener(socket, listener)) continue;
    if (socket->tls) {
      with_tls.push_back(&one);
      addresses.push_back(one.address);
    } else {
      add_if_late(one);
    }
  }
  for (const std::size_t i : beyond_share(addresses)) add_if_late(*with_tls[i]);
  visit_in_slices(std::move(late), [this](ClientSocket& socket) {
    if (!lacks_connect(&socket)) return;
    if (socket.phase == ClientSocket::Phase::handshaking)
      return setup_.refuse_handshake(socket,
                                     "limits.max_connections is reached, and others are waiting");
    remove(socket, "no CONNECT, and other clients are waiting to connect");
  });
}

void Hub::note_newcomer(const ClientSocket& socket, const Origin& origin) {
  while (!newcomers_.empty() && !lacks_connect(find(newcomers_.front().id))) newcomers_.pop_front();
  newcomers_.push_back(
      {socket.id, Clock::now(), socket.tls ? client_network(origin.address) : std::nullopt});
}

}  // namespace tandemq
