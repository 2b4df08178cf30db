#include "base/text.hpp"
#include "config/host_port.hpp"
#include "replication/peer_address.hpp"
#include "replication/peer_link.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <asio/error.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <fcntl.h>

namespace tandemq {

using asio::ip::tcp;

// Runs one dial at a time. Steps are numbered, so that the results of older steps are ignored.
struct PeerDialler::Call : std::enable_shared_from_this<Call> {
  using Done = std::function<void(Result<tcp::socket>)>;

  explicit Call(asio::io_context& context)
      : io(context), resolver(context), socket(context), timer(context) {}

  void dial(const std::string& to, Milliseconds timeout, Done then);
  void cancel();

  void resolve(const HostPort& parsed);
  void connect();
  void try_next(const std::string& what, const asio::error_code& error);
  void limit(std::chrono::steady_clock::duration time, const std::string& what);
  void finish(Result<tcp::socket> result);

  asio::io_context& io;
  tcp::resolver resolver;
  tcp::socket socket;
  asio::steady_timer timer;  // Limits the current step.
  std::uint64_t step = 0;
  std::string address;  // The "host:port" being dialled.
  std::chrono::steady_clock::time_point deadline;
  std::vector<tcp::endpoint> endpoints;  // The untried endpoints; the next one is at the back.
  std::vector<asio::ip::address> known;  // The addresses of the last name that resolved.
  std::string failures;                  // The errors of the attempts so far.
  bool refused = false;                  // Every attempt was refused.
  Done done;
};

void PeerDialler::Call::dial(const std::string& to, Milliseconds timeout, Done then) {
  cancel();
  address = to;
  deadline = std::chrono::steady_clock::now() + timeout;
  endpoints.clear();
  failures.clear();
  refused = false;
  done = std::move(then);
  const Result<HostPort> parsed = parse_host_port(address);
  if (parsed) return resolve(*parsed);
  asio::post(io, [self = shared_from_this(), begun = step, why = parsed.error().text] {
    if (self->step == begun) self->finish(failure(why));
  });
}

void PeerDialler::Call::cancel() {
  ++step;
  const Done last = std::exchange(done, nullptr);  // It may own this object, so destroy it last.
  asio::error_code ignored;                        // A failure to close cannot be handled.
  socket.close(ignored);
  resolver.cancel();
  timer.cancel();
}

void PeerDialler::Call::resolve(const HostPort& parsed) {
  // An io_context has one thread for all lookups. An address must not wait there behind a name
  // that a silent name server holds up.
  asio::error_code not_numeric;
  if (const auto numeric = asio::ip::make_address(parsed.host, not_numeric); !not_numeric) {
    known = {numeric};
    endpoints = {tcp::endpoint(numeric, parsed.port)};
    return asio::post(io, [self = shared_from_this(), begun = step] {
      if (self->step == begun) self->connect();
    });
  }
  limit(deadline - std::chrono::steady_clock::now(), "no response from the name server");
  resolver.async_resolve(
      parsed.host, std::to_string(parsed.port), tcp::resolver::numeric_service,
      [self = shared_from_this(), begun = step](const asio::error_code& error,
                                                const tcp::resolver::results_type& found) {
        if (self->step != begun) return;
        if (error) return self->try_next("the name has no address", error);
        self->known.clear();
        for (const auto& entry : found) {
          self->endpoints.insert(self->endpoints.begin(), entry.endpoint());
          self->known.push_back(entry.endpoint().address());
        }
        self->connect();
      });
}

void PeerDialler::Call::connect() {
  if (endpoints.empty()) return finish(failure("'{}' cannot be reached: {}", address, failures));
  ++step;
  const tcp::endpoint endpoint = endpoints.back();
  const std::string name = text_of(endpoint);
  // Equal shares, so that an address that does not answer leaves time for the others.
  limit((deadline - std::chrono::steady_clock::now()) / static_cast<int>(endpoints.size()), name);
  endpoints.pop_back();
  socket = tcp::socket(io);
  asio::error_code error;
  socket.open(endpoint.protocol(), error);
  if (error) return try_next(name, error);
  ::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
  socket.async_connect(
      endpoint, [self = shared_from_this(), begun = step, name](const asio::error_code& result) {
        if (self->step != begun) return;
        if (result) return self->try_next(name, result);
        self->finish(std::move(self->socket));
      });
}

void PeerDialler::Call::limit(std::chrono::steady_clock::duration time, const std::string& what) {
  timer.expires_after(time);
  timer.async_wait([self = shared_from_this(), begun = step, what](const asio::error_code& error) {
    if (!error && self->step == begun) self->try_next(what, asio::error::timed_out);
  });
}

void PeerDialler::Call::try_next(const std::string& what, const asio::error_code& error) {
  refused = error == asio::error::connection_refused && (refused || failures.empty());
  append_item(failures, (what == address ? "" : what + ": ") + error.message(), "; ");
  connect();
}

void PeerDialler::Call::finish(Result<tcp::socket> result) {
  ++step;
  timer.cancel();
  asio::error_code ignored;  // The socket belongs to a failed attempt, if it is still open.
  socket.close(ignored);
  const Done last = std::exchange(done, nullptr);
  last(std::move(result));
}

PeerDialler::PeerDialler(asio::io_context& io) : call_(std::make_shared<Call>(io)) {}

bool PeerDialler::was_refused() const {
  return call_->refused;
}

bool PeerDialler::has_resolved_to(const asio::ip::address& address) const {
  return std::find(call_->known.begin(), call_->known.end(), address) != call_->known.end();
}

PeerDialler::~PeerDialler() {
  call_->cancel();
}

void PeerDialler::dial(const std::string& address, Milliseconds timeout,
                       std::function<void(Result<tcp::socket>)> done) {
  call_->dial(address, timeout, std::move(done));
}

void PeerDialler::cancel() {
  const auto call = call_;  // The callback may own this object, and cancelling destroys it.
  call->cancel();
}

}  // namespace tandemq
