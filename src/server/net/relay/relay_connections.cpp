#include "server/net/relay/relay_connections.hpp"

#include "server/net/listener_sockets.hpp"
#include "server/net/outbox.hpp"
#include "server/net/relay/relayed_client.hpp"

#include <cerrno>
#include <cstring>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

constexpr std::size_t kRelayCopyBytes = 65'536;  // The most for one connection in a turn.
constexpr int kRelaySocketBytes = 131'072;       // Each buffer of a socket to the primary.
// The time that a client may go without reading or closing after the primary has closed.
constexpr Milliseconds kRelayLinger = 2s;
constexpr Milliseconds kTimeWait = 60s;  // TCP_TIMEWAIT_LEN of Linux.
// Detects a primary that has dropped a connection whose client does not read.
constexpr int kRelayKeepAliveIdleS = 60;
constexpr const char* kRelayNotWatched = "the kernel cannot watch another socket";

// A failure only costs speed or memory.
void set_relay_option(const Descriptor& socket, int level, int name, int value) {
  ::setsockopt(socket.number(), level, name, &value, sizeof(value));
}

// Sends the first packets of `bytes` with one write each, and returns a result like that of send().
// An incomplete packet is left for the next call, unless it is the first one.
ssize_t send_separately(int socket, ByteView bytes, PacketBoundaries& boundaries) {
  ssize_t total = 0;
  for (std::size_t writes = 0; writes < kSeparateWritesMax && !bytes.empty(); ++writes) {
    const std::size_t rest = boundaries.rest(bytes);
    const bool is_whole = rest <= bytes.size();
    if (!is_whole && total > 0) break;
    const ssize_t sent = ::send(socket, bytes.data(), is_whole ? rest : bytes.size(),
                                MSG_NOSIGNAL | (is_whole ? MSG_EOR : MSG_MORE));
    if (sent < 0) return total > 0 ? total : sent;
    boundaries.advance(bytes.substr(0, static_cast<std::size_t>(sent)));
    bytes.remove_prefix(static_cast<std::size_t>(sent));
    total += sent;
  }
  return total;
}

}  // namespace

Result<Descriptor> connect_to_primary(const asio::ip::tcp::endpoint& primary) {
  Descriptor socket(
      ::socket(primary.protocol().family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket) return failure(std::strerror(errno));
  set_relay_option(socket, SOL_SOCKET, SO_SNDBUF, kRelaySocketBytes);
  set_relay_option(socket, SOL_SOCKET, SO_RCVBUF, kRelaySocketBytes);
  set_relay_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_relay_option(socket, IPPROTO_TCP, TCP_KEEPIDLE, kRelayKeepAliveIdleS);
  set_relay_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  if (::connect(socket.number(), primary.data(), static_cast<socklen_t>(primary.size())) != 0 &&
      errno != EINPROGRESS)
    return failure(std::strerror(errno));
  return socket;
}

RelayConnections::RelayConnections(asio::io_context& io)
    : loop_(io),
      poller_(loop_, [this](std::uint64_t tag, Interest ready) { on_ready(tag, ready); }),
      buffer_(kRelayCopyBytes) {}

// ---------------------------------------------------------------- handshake

void RelayConnections::begin(Descriptor primary, Descriptor client, RelayHeader header,
                             Instant deadline, Done done,
                             std::unique_ptr<PacketBoundaries> boundaries) {
  if (client) {
    set_relay_option(client, IPPROTO_TCP, TCP_NODELAY, 1);
    ++setups_[header.listener];
    ++clients_;
  }
  const std::uint64_t id = next_id_++;
  Connection& connection = connections_[id];
  connection.ends[kPrimary].socket = std::move(primary);
  connection.ends[kClient].socket = std::move(client);
  connection.ends[kClient].boundaries = std::move(boundaries);
  connection.setup = std::make_unique<Setup>(Setup{std::move(header), std::move(done)});
  connection.deadline = deadline;
  if (!watch(id, connection)) end_setup(id, failure(kRelayNotWatched));
}

void RelayConnections::advance(std::uint64_t id, Connection& connection) {
  Setup& setup = *connection.setup;
  const int socket = connection.ends[kPrimary].socket.number();
  if (setup.step == Setup::Step::connecting) {
    setup.greetings = relay_greeting(entropy_.take());
    // This also returns the error of connect().
    if (!send_whole(socket, setup.greetings)) return end_setup(id, failure(std::strerror(errno)));
    setup.step = Setup::Step::greeting;
    if (!watch(id, connection)) end_setup(id, failure(kRelayNotWatched));
    return;
  }
  const bool greets = setup.step == Setup::Step::greeting;
  const Filled filled =
      fill_from(socket, setup.input, greets ? kRelayGreetingBytes : kRelayResponseBytes);
  if (filled == Filled::partly) return;
  if (greets && (filled == Filled::ended || !setup.input.starts_with(kRelayMagic)))
    return end_setup(
        id, failure("it does not accept relayed connections; is failover.relay set there?"));
  if (greets) {
    setup.greetings += std::exchange(setup.input, {});
    setup.step = Setup::Step::response;
    if (send_whole(socket, write_relay_header(setup.header, keys_, setup.greetings))) return;
  }
  if (greets || filled == Filled::ended) return end_setup(id, failure("it closed the connection"));
  const auto verdict = read_relay_response(setup.input, keys_, setup.greetings);
  if (!verdict) return end_setup(id, failure("it has another replication.secret_file"));
  end_setup(id, *verdict);
}

void RelayConnections::end_setup(std::uint64_t id, const Result<RelayVerdict>& verdict) {
  Connection& connection = connections_.at(id);
  const std::unique_ptr<Setup> setup = std::move(connection.setup);
  const bool has_client = static_cast<bool>(connection.ends[kClient].socket);
  if (has_client) --setups_[setup->header.listener];
  connection.deadline = Instant::never();
  const bool relays = has_client && verdict && *verdict == RelayVerdict::accepted;
  if (relays && watch(id, connection)) return setup->done(verdict);
  remove(id);
  setup->done(relays ? Result<RelayVerdict>(failure(kRelayNotWatched)) : verdict);
}

std::size_t RelayConnections::setups(std::uint16_t listener) const {
  const auto found = setups_.find(listener);
  return found == setups_.end() ? 0 : found->second;
}

// ---------------------------------------------------------------- copying

void RelayConnections::on_ready(std::uint64_t tag, Interest ready) {
  const std::uint64_t id = tag / 2;
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  Connection& connection = found->second;
  if (connection.setup) return advance(id, connection);
  const std::size_t side = tag % 2;
  End& end = connection.ends[side];
  const End& other = connection.ends[1 - side];
  if (side == kPrimary && ready.end && connection.deadline.is_never())
    connection.deadline = monotonic_now() + kRelayLinger;
  if (ready.output && std::exchange(end.is_full, false)) copy(connection, 1 - side);
  if (ready.input && !end.has_ended && !other.is_full) copy(connection, side);
  if ((end.has_ended && other.has_ended) || !watch(id, connection)) remove(id);
}

void RelayConnections::copy(Connection& connection, std::size_t from) {
  End& source = connection.ends[from];
  End& target = connection.ends[1 - from];
  const int input = source.socket.number();
  const int output = target.socket.number();
  const ssize_t size = ::recv(input, buffer_.data(), buffer_.size(), MSG_PEEK);
  if (size < 0 && must_retry_later()) return;
  if (size > 0) {
    const ByteView bytes(buffer_.data(), static_cast<std::size_t>(size));
    ssize_t sent = target.boundaries ? send_separately(output, bytes, *target.boundaries)
                                     : ::send(output, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && must_retry_later()) sent = 0;
    // The target's input is still passed on: it may end with a DISCONNECT that cancels the will.
    if (sent < 0) {
      ::shutdown(output, SHUT_WR);
      sent = size;
    }
    if (from == kPrimary && sent > 0 && !connection.deadline.is_never())
      connection.deadline = monotonic_now() + kRelayLinger;
    if (sent == 0 ||
        ::recv(input, buffer_.data(), static_cast<std::size_t>(sent), MSG_TRUNC) == sent) {
      target.is_full = sent < size;
      return;
    }
  }
  source.has_ended = true;
  if (from == kClient && !target.has_ended) time_waits_.push_back(monotonic_now() + kTimeWait);
  ::shutdown(output, SHUT_WR);  // If the target has gone, a read from it finds out.
}

bool RelayConnections::watch(std::uint64_t id, Connection& connection) {
  for (const std::size_t side : {kPrimary, kClient}) {
    End& end = connection.ends[side];
    Interest wanted;
    if (!connection.setup) {
      wanted = {!end.has_ended && !connection.ends[1 - side].is_full, end.is_full,
                side == kPrimary && connection.deadline.is_never()};
    } else if (side == kPrimary) {
      const bool connects = connection.setup->step == Setup::Step::connecting;
      wanted = {!connects, connects, false};
    }
    if (!poller_.set(end.socket.number(), 2 * id + side, end.interest, wanted)) return false;
    end.interest = wanted;
  }
  return true;
}

// ---------------------------------------------------------------- end

void RelayConnections::sweep(Instant now) {
  while (!time_waits_.empty() && time_waits_.front() <= now) time_waits_.pop_front();
  std::vector<std::uint64_t> late;
  for (const auto& [id, connection] : connections_)
    if (connection.deadline <= now) late.push_back(id);
  for (const std::uint64_t id : late) {
    const auto found = connections_.find(id);  // A `done` may have closed it.
    if (found == connections_.end()) continue;
    found->second.setup ? end_setup(id, failure("it does not respond")) : remove(id);
  }
}

void RelayConnections::remove(std::uint64_t id) {
  if (connections_.at(id).ends[kClient].socket) --clients_;
  connections_.erase(id);
}

// Resets the connections to the primary, so that their ports are free for the clients' return.
void RelayConnections::close_all() {
  const linger reset{1, 0};
  for (const auto& entry : connections_)
    ::setsockopt(entry.second.ends[kPrimary].socket.number(), SOL_SOCKET, SO_LINGER, &reset,
                 sizeof(reset));
  connections_.clear();
  setups_.clear();
  clients_ = 0;
}

}  // namespace tandemq
