#include "server/net/connection_setup.hpp"

#include "base/fmt.hpp"
#include "server/net/proxy_header.hpp"
#include "server/net/tls/tls_stream.hpp"
#include "server/net/websocket/websocket_stream.hpp"
#include "server/net/websocket/websocket_upgrade.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/socket.h>

namespace tandemq {
namespace {

using Phase = ClientSocket::Phase;
using SetupClock = std::chrono::steady_clock;

// Handshake steps per turn, so that other sockets are not delayed.
constexpr std::size_t kStepsMax = 4;
// A handshake may take this many times limits.connect_timeout_ms, unless its memory is needed.
constexpr int kHandshakeTimeouts = 6;
constexpr Seconds kRefusalLogInterval = 1s;
constexpr Seconds kRefusalMax = 1s;  // The time for a client to read why it was refused.

}  // namespace

ConnectionSetup::ConnectionSetup(const ListenerLimits& limits, Callbacks callbacks)
    : limits_(limits), callbacks_(std::move(callbacks)) {}

// ---------------------------------------------------------------- stages

void ConnectionSetup::begin(ClientSocket& socket, std::unique_ptr<Origin> origin,
                            const Transport& transport) {
  if (!socket.tls && !socket.websocket && transport.proxy == ProxyUse::none)
    return callbacks_.serve(socket, std::move(origin));
  Newcomer& newcomer = newcomers_[socket.id];
  newcomer.origin = std::move(origin);
  newcomer.began_at = SetupClock::now();
  newcomer.proxy = transport.proxy;
  newcomer.websocket = transport.websocket;
  if (transport.proxy != ProxyUse::none) return begin_stage(socket, Phase::proxy_header);
  end_header(socket);
}

void ConnectionSetup::begin_stage(ClientSocket& socket, Phase stage) {
  socket.phase = stage;
  callbacks_.watch(socket);
  callbacks_.update_interest(socket);
}

void ConnectionSetup::end_header(ClientSocket& socket) {
  if (socket.tls) return begin_stage(socket, Phase::handshaking);
  end_handshake(socket);
}

void ConnectionSetup::end_handshake(ClientSocket& socket) {
  if (socket.websocket) return begin_stage(socket, Phase::upgrading);
  finish(socket);
}

void ConnectionSetup::finish(ClientSocket& socket) {
  const auto waited = SetupClock::now() - newcomer_of(socket).began_at;
  std::unique_ptr<Origin> origin = std::move(newcomer_of(socket).origin);
  newcomers_.erase(socket.id);
  origin->waited = std::chrono::floor<Milliseconds>(waited);
  socket.phase = Phase::serving;
  callbacks_.serve(socket, std::move(origin));
  callbacks_.update_interest(socket);
}

bool ConnectionSetup::advance(ClientSocket& socket, bool has_ended) {
  if (socket.phase == Phase::handshaking) return advance_handshake(socket, has_ended);
  read_header(socket);
  return false;
}

bool ConnectionSetup::wants_input(const ClientSocket& socket) const {
  if (socket.phase != Phase::handshaking) return true;
  return !socket.send_waiting && newcomers_.at(socket.id).handshake != Newcomer::Handshake::queued;
}

void ConnectionSetup::check(ClientSocket& socket, TimePoint now) {
  const Newcomer& late = newcomer_of(socket);
  const bool is_patient = socket.phase == Phase::handshaking && !is_crowded_ &&
                          late.handshake == Newcomer::Handshake::running;
  const bool is_late =
      late.handshake != Newcomer::Handshake::queued &&
      now - late.began_at >= limits_.of(0).connect_timeout * (is_patient ? kHandshakeTimeouts : 1);
  if (is_late && socket.phase == Phase::proxy_header)
    return refuse_header(socket, "it took longer than limits.connect_timeout_ms");
  if (is_late && socket.phase == Phase::handshaking)
    return refuse_handshake(socket, "the handshake took longer than limits.connect_timeout_ms");
  if (is_late) return refuse_upgrade(socket, refuse_late_upgrade());
  callbacks_.watch(socket);
}

bool ConnectionSetup::forget(const ClientSocket& socket) {
  handshakes_.remove(socket.id);
  if (handshakes_.has_waiting()) callbacks_.schedule_turn();
  return newcomers_.erase(socket.id) > 0;
}

void ConnectionSetup::log_refusal(const std::string& what, const Origin& origin,
                                  const std::string& reason) {
  const TimePoint now = SetupClock::now();
  if (!callbacks_.log || now - refusal_logged_at_ < kRefusalLogInterval) return;
  refusal_logged_at_ = now;
  callbacks_.log(fmt::format("{}{}: {}", what, origin.address, reason));
}

void ConnectionSetup::report(const ClientSocket& socket, HandshakeFailed::Kind kind,
                             const std::string& reason) {
  const Origin& origin = *newcomer_of(socket).origin;
  callbacks_.report({socket.id, kind, origin.address, origin.listener.text(), reason});
}

void ConnectionSetup::begin_close(ClientSocket& socket, Phase phase, const std::string& reason) {
  socket.phase = phase;
  socket.ending = std::make_unique<ClientSocket::Ending>(
      ClientSocket::Ending{SetupClock::now() + kRefusalMax, reason});
  callbacks_.watch(socket);
}

// ---------------------------------------------------------------- PROXY header

// Consumes exactly the header's bytes, so that the data after it takes the usual path, including
// TLS.
void ConnectionSetup::read_header(ClientSocket& socket) {
  std::array<char, kProxyHeaderSizeMax> buffer;
  std::string& bytes = newcomer_of(socket).bytes;
  const std::size_t before = bytes.size();
  const ssize_t seen =
      ::recv(socket.descriptor.number(), buffer.data(), kProxyHeaderSizeMax - before, MSG_PEEK);
  if (seen < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return;
  if (seen < 0) return refuse_header(socket, std::strerror(errno));
  // This is only a probe of the port, such as a health check without a header.
  if (seen == 0 && before == 0)
    return callbacks_.remove(socket, "the connection ended without data");
  if (seen == 0) return refuse_header(socket, "the connection ended inside the header");
  bytes.append(buffer.data(), static_cast<std::size_t>(seen));
  const auto header = parse_proxy_header(bytes);
  if (!header) return refuse_header(socket, header.error().text);
  // Consume an incomplete header too, or the poller would report the same bytes again.
  const std::size_t end = *header ? (*header)->size : bytes.size();
  if (::recv(socket.descriptor.number(), buffer.data(), end - before, 0) !=
      static_cast<ssize_t>(end - before))
    return refuse_header(socket, "the connection ended inside the header");
  if (*header) on_header(socket, **header);
}

void ConnectionSetup::on_header(ClientSocket& socket, const ProxyHeader& header) {
  Newcomer& client = newcomer_of(socket);
  Origin& origin = *client.origin;
  // A remote client does not become local because its proxy runs on this machine.
  if (header.from != ProxyHeader::From::proxy) origin.loopback = origin.loopback && header.loopback;
  if (header.from == ProxyHeader::From::client) origin.address = header.address;
  if (client.proxy == ProxyUse::address_and_user && header.certificate_user)
    origin.transport = certified_user(*header.certificate_user);
  std::string().swap(client.bytes);
  end_header(socket);
}

void ConnectionSetup::refuse_header(ClientSocket& socket, const std::string& reason) {
  callbacks_.count(NetEvent::proxy_header);
  log_refusal("no PROXY header from ", *newcomer_of(socket).origin, reason);
  callbacks_.remove(socket, reason);
}

// ---------------------------------------------------------------- TLS handshake

void ConnectionSetup::begin_turn() {
  const std::size_t running_max = limits_.buffers().handshake_bytes / kHandshakeBytes;
  for (std::size_t steps = std::exchange(handshake_steps_, 0); steps < kStepsMax; ++steps) {
    const auto start = handshakes_.start_next(running_max);
    is_crowded_ = !start && handshakes_.has_waiting();
    if (!start) return;
    if (start->evicted)
      refuse_handshake(*callbacks_.find(*start->evicted),
                       "its address has the most unfinished handshakes, and others are waiting");
    ClientSocket& socket = *callbacks_.find(start->begins);
    Newcomer& client = newcomer_of(socket);
    client.handshake = Newcomer::Handshake::admitted;
    client.began_at += SetupClock::now() - client.queued_at;
    callbacks_.update_interest(socket);
  }
  if (handshakes_.has_waiting()) callbacks_.schedule_turn();
}

bool ConnectionSetup::advance_handshake(ClientSocket& socket, bool has_ended) {
  using Handshake = Newcomer::Handshake;
  TlsStream& tls = *socket.tls;
  Newcomer& client = newcomer_of(socket);
  // The client has not received our part of the handshake, so the handshake cannot succeed.
  if (has_ended && client.handshake != Handshake::running) {
    callbacks_.count(NetEvent::tls_failed);
    if (client.handshake != Handshake::unseen)
      report(socket, HandshakeFailed::Kind::other, "the client gave up before its turn came");
    callbacks_.remove(socket, "closed by the client");
    return false;
  }
  if (client.handshake == Handshake::unseen) {
    client.handshake = Handshake::queued;
    client.queued_at = SetupClock::now();
    handshakes_.add(socket.id, client_network(client.origin->address));
    callbacks_.schedule_turn();
    callbacks_.update_interest(socket);
    return false;
  }
  // The poller reports the socket again later.
  if (handshake_steps_ >= kStepsMax || client.handshake == Handshake::queued) return false;
  client.handshake = Handshake::running;
  ++handshake_steps_;
  callbacks_.schedule_turn();  // The end of the turn resets the step count.
  const TlsStream::Step step = tls.handshake();
  if (step == TlsStream::Step::failed) {
    refuse_handshake(socket, tls.failure());
    return false;
  }
  socket.send_waiting = step == TlsStream::Step::wants_output;
  if (step != TlsStream::Step::done) {
    callbacks_.update_interest(socket);
    return false;
  }
  handshakes_.remove(socket.id);
  client.began_at = SetupClock::now();
  callbacks_.count(tls.resumed() ? NetEvent::tls_resumed : NetEvent::tls_full);
  if (const auto login = tls.login()) {
    // A user name from the proxy takes precedence.
    if (const std::string* const user = client.origin->certificate_user()) login->user = *user;
    client.origin->transport = login;
  }
  end_handshake(socket);
  return tls.holds_input();
}

void ConnectionSetup::refuse_handshake(ClientSocket& socket, const std::string& reason) {
  TlsStream& tls = *socket.tls;
  Newcomer& client = newcomer_of(socket);
  callbacks_.count(NetEvent::tls_failed);
  if (!tls.was_silent() || tls.failed_because() != HandshakeFailed::Kind::other) {
    log_refusal("no TLS with ", *client.origin, reason);
    report(socket, tls.failed_because(), reason);
  }
  handshakes_.remove(socket.id);
  callbacks_.schedule_turn();
  tls.give_up();
  socket.send_waiting = false;
  begin_close(socket, Phase::lingering, reason);
  socket.shut_output();
  callbacks_.update_interest(socket);
}

// ---------------------------------------------------------------- upgrade to WebSocket

std::span<char> ConnectionSetup::read_upgrade(ClientSocket& socket, std::span<char> bytes) {
  Newcomer& client = newcomer_of(socket);
  std::string& request = client.bytes;
  const std::size_t seen = request.size();
  const std::size_t room = std::min(bytes.size(), kUpgradeSizeMax - seen);
  request.append(bytes.data(), room);
  const std::size_t size = upgrade_size(request, seen);
  if (size > 0) {
    UpgradeResponse response = respond_to_upgrade(ByteView(request).substr(0, size),
                                                  *client.websocket, client.origin->loopback);
    if (response.accepted) {
      end_upgrade(socket, std::move(response));
      return bytes.subspan(size - seen);
    }
    refuse_upgrade(socket, std::move(response));
  } else if (!may_become_upgrade({bytes.data(), room})) {
    refuse_upgrade(socket, refuse_malformed_upgrade());
  } else if (request.size() == kUpgradeSizeMax) {
    refuse_upgrade(socket, refuse_oversized_upgrade());
  }
  return {};
}

void ConnectionSetup::end_upgrade(ClientSocket& socket, UpgradeResponse response) {
  callbacks_.count(NetEvent::websocket_done);
  Origin& origin = *newcomer_of(socket).origin;
  origin.foreign_page = response.foreign_page;
  if (response.forwarded) origin.loopback = false;  // The real client is behind a proxy.
  finish(socket);
  socket.websocket->output.put(std::move(response.bytes));
  callbacks_.send(socket);
}

void ConnectionSetup::refuse_upgrade(ClientSocket& socket, UpgradeResponse response) {
  Newcomer& client = newcomer_of(socket);
  constexpr char kConnect = 0x10;  // The first byte of an MQTT CONNECT.
  callbacks_.count(NetEvent::websocket_refused);
  log_refusal("no WebSocket with ", *client.origin, response.reason);
  if (client.bytes.starts_with(kConnect))
    report(socket, HandshakeFailed::Kind::no_websocket, response.reason);
  std::string().swap(client.bytes);
  begin_close(socket, Phase::flushing, response.reason);
  socket.websocket->output.put(std::move(response.bytes));
  callbacks_.send(socket);
}

}  // namespace tandemq
