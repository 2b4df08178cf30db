#include "server/net/relay/relay_acceptor.hpp"

#include "base/fmt.hpp"

#include <algorithm>
#include <utility>

#include <sys/socket.h>

namespace tandemq {

RelayAcceptor::Caller::Caller(asio::ip::tcp::socket accepted)
    : socket(std::move(accepted)), timeout(socket.get_executor()) {}

RelayAcceptor::RelayAcceptor(const Config& config, Callbacks callbacks)
    : callbacks_(std::move(callbacks)), listeners_(config), timeout_(config.replication.timeout) {}

void RelayAcceptor::add(asio::ip::tcp::socket socket) {
  asio::error_code error;
  const asio::ip::address address = socket.remote_endpoint(error).address();
  if (error) return;
  if (callers_.size() >= kCallersMax) {
    const auto stranger =
        std::ranges::find_if(callers_, [](const Shared& one) { return !one->is_peer; });
    const Shared oldest = stranger == callers_.end() ? callers_.front() : *stranger;
    refuse(oldest, "too many connections wait for their handshake");
  }
  const Shared caller = std::make_shared<Caller>(std::move(socket));
  caller->address = address;
  caller->is_peer = address == proved_ || callbacks_.is_peer(address);
  callers_.push_back(caller);
  caller->timeout.expires_after(timeout_);
  caller->timeout.async_wait([this, caller](const asio::error_code&) {
    if (caller->socket.is_open()) refuse(caller, "it sent no handshake in time");
  });
  wait(caller);
}

void RelayAcceptor::close() {
  while (!callers_.empty()) take(Shared(callers_.back()));
}

void RelayAcceptor::wait(const Shared& caller) {
  caller->socket.async_wait(
      asio::ip::tcp::socket::wait_read, [this, caller](const asio::error_code& error) {
        if (!caller->socket.is_open()) return;
        if (error) return refuse(caller, error.message());
        caller->greetings.empty() ? read_greeting(caller) : read_header(caller);
      });
}

void RelayAcceptor::read_greeting(const Shared& caller) {
  const int socket = caller->socket.native_handle();
  if (caller->input.empty()) {
    char first = 0;
    const ssize_t seen = ::recv(socket, &first, 1, MSG_PEEK);
    if (seen < 0 && must_retry_later()) return wait(caller);
    if (seen <= 0) return static_cast<void>(take(caller));  // This was only a probe of the port.
    if (first != kRelayMagic.front()) return callbacks_.other(take(caller));
  }
  const Filled filled = fill_from(socket, caller->input, kRelayGreetingBytes);
  if (filled == Filled::partly) return wait(caller);
  if (filled == Filled::ended || !caller->input.starts_with(kRelayMagic))
    return refuse(caller, "it speaks another protocol, or another version of the relay's");
  const std::string ours = relay_greeting(entropy_.take());
  caller->greetings = std::exchange(caller->input, {}) + ours;
  if (!send_whole(socket, ours)) return refuse(caller, "it closed the connection");
  wait(caller);
}

void RelayAcceptor::read_header(const Shared& caller) {
  const Filled filled = fill_from(caller->socket.native_handle(), caller->input, kRelayHeaderBytes);
  if (filled == Filled::partly) return wait(caller);
  if (filled == Filled::ended) return refuse(caller, "it closed the connection");
  const auto proved = read_relay_header(caller->input, keys_, caller->greetings);
  if (!proved) {
    // A response without a proof lets a standby name the secret as the cause.
    static_cast<void>(
        send_whole(caller->socket.native_handle(), std::string(kRelayResponseBytes, '\xff')));
    return refuse(caller, "its header is not proved by the secret of the pair");
  }
  proved_ = caller->address;
  const RelayHeader& header = proved->header;
  const auto listener = listeners_.find(header);
  const RelayVerdict verdict = !callbacks_.serves() ? RelayVerdict::not_primary
                               : listener           ? RelayVerdict::accepted
                                                    : RelayVerdict::no_listener;
  if (verdict == RelayVerdict::no_listener) ++refusals_.no_listener;
  std::string response = write_relay_response(verdict, proved->key, caller->greetings);
  asio::error_code error;
  Descriptor socket(take(caller).release(error));
  if (error) return;
  if (verdict != RelayVerdict::accepted || header.is_probe)
    return static_cast<void>(send_whole(socket.number(), response));
  callbacks_.accepted({std::move(socket), header.client, listener.value(), std::move(response)});
}

void RelayAcceptor::refuse(const Shared& caller, const std::string& reason) {
  ++refusals_.unproved;
  take(caller);
  callbacks_.warn(fmt::format("replication: a connection from {} is refused: {}",
                              caller->address.to_string(), reason));
}

asio::ip::tcp::socket RelayAcceptor::take(const Shared& caller) {
  caller->timeout.cancel();
  std::erase(callers_, caller);
  return std::move(caller->socket);
}

}  // namespace tandemq
