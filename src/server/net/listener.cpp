#include "server/net/listener.hpp"

#include "base/os/socket_address.hpp"
#include "base/os/unix_socket_file.hpp"
#include "replication/peer_address.hpp"
#include "server/net/relay/relay_protocol.hpp"

#include <algorithm>

namespace tandemq {
namespace {

ProxyUse use_of(const ListenerConfig& config) {
  if (config.proxies.empty()) return ProxyUse::none;
  return config.proxy_user ? ProxyUse::address_and_user : ProxyUse::address;
}

}  // namespace

Listener::Listener(asio::io_context& io, ListenerConfig config, Acceptor& acceptor,
                   std::shared_ptr<const TlsContext> tls)
    : acceptor_(acceptor),
      sockets_(io, std::move(config),
               {[this](Instant now) { return acceptor_.next_at(config_.number, now); },
                [this](Descriptor socket, const asio::ip::tcp::endpoint& peer, bool is_local) {
                  accept(std::move(socket), peer, is_local);
                },
                [this](const std::string& text) {
                  acceptor_.warn_rate_limited(text, monotonic_now());
                }}),
      config_(sockets_.config()),
      url_(config_.url),
      relayed_pause_(io) {
  transport_.tls = std::move(tls);
  if (config_.websocket)
    transport_.websocket = std::make_shared<const ListenerWebSocket>(*config_.websocket);
  transport_.proxy = use_of(config_);
}

void Listener::close() {
  sockets_.close();
  relayed_.clear();
}

void Listener::accept(Descriptor socket, const asio::ip::tcp::endpoint& peer, bool is_local) {
  auto origin = std::make_unique<Origin>();
  origin->address = config_.unix_path.empty() ? text_of(peer) : unix_peer_text(socket.number());
  origin->loopback = is_local;
  dispatch(std::move(socket), std::move(origin), endpoint_of(peer.data()));
}

void Listener::accept_relayed(RelayedClient client) {
  if (!sockets_.is_open()) return;
  // The standby sends no more than this at once, so it has given up on the oldest one.
  if (relayed_.size() >= kRelaySetupsMax) relayed_.pop_front();
  relayed_.push_back(std::move(client));
  admit_relayed();
}

void Listener::admit_relayed() {
  while (!relayed_.empty()) {
    const Instant now = monotonic_now();
    if (const Instant next_at = acceptor_.next_at(config_.number, now); next_at > now) {
      relayed_pause_.expires_after(next_at - now);
      return relayed_pause_.async_wait([this](const asio::error_code& error) {
        if (!error) admit_relayed();
      });
    }
    RelayedClient client = std::move(relayed_.front());
    relayed_.pop_front();
    if (!send_whole(client.socket.number(), client.response)) continue;
    auto origin = std::make_unique<Origin>();
    origin->address = format_endpoint(client.address);
    origin->relayed = true;
    dispatch(std::move(client.socket), std::move(origin), client.address);
  }
}

void Listener::dispatch(Descriptor socket, std::unique_ptr<Origin> origin,
                        const std::optional<IpEndpoint>& peer) {
  origin->listener = url_;
  origin->listener_number = config_.number;
  const auto has_peer = [&peer](const IpNetwork& proxies) {
    return peer && proxies.contains(peer->address);
  };
  if (!config_.proxies.empty() && std::ranges::none_of(config_.proxies, has_peer))
    return acceptor_.refuse_unlisted(std::move(socket), *origin, monotonic_now());
  acceptor_.dispatch(socket.release(), std::move(origin), transport_);
}

}  // namespace tandemq
