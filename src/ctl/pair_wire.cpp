#include "ctl/pair_wire.hpp"

#include "replication/secret_tls.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace tandemq {
namespace {

using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

constexpr milliseconds kHandshakePatience{10'000};
constexpr milliseconds kLastWords{1'000};
constexpr std::size_t kMessageSizeMax = 64 * 1'024 * 1'024;  // Users, rules and certificates.

volatile std::sig_atomic_t interrupted = 0;

std::string system_text() {
  return std::strerror(errno);
}

// False: the time is over, or a signal came.
bool wait_for(int socket, short what, milliseconds patience) {
  const Clock::time_point end = Clock::now() + patience;
  while (!is_interrupted()) {
    const auto left = std::chrono::duration_cast<milliseconds>(end - Clock::now());
    pollfd one{socket, what, 0};
    const int ready = ::poll(&one, 1, static_cast<int>(std::max(left, milliseconds{0}).count()));
    if (ready > 0) return true;
    if (ready == 0) return false;
    if (errno != EINTR) return false;
  }
  return false;
}

// Does `step` of TLS again until it is done; the socket does not block. 0: time is over or the
// connection has ended.
template <class Step>
int repeat(SSL* tls, int socket, milliseconds patience, Step step) {
  while (true) {
    ERR_clear_error();
    const int done = step();
    if (done > 0) return done;
    const int why = SSL_get_error(tls, done);
    const bool reads = why == SSL_ERROR_WANT_READ;
    if (!reads && why != SSL_ERROR_WANT_WRITE) return 0;
    if (!wait_for(socket, reads ? POLLIN : POLLOUT, patience)) return 0;
  }
}

Error no_answer() {
  return {is_interrupted() ? "Interrupted." : "The other machine does not answer any more."};
}

}  // namespace

void catch_interruptions() {
  struct sigaction action = {};
  action.sa_handler = [](int) { interrupted = 1; };  // Without SA_RESTART.
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(signal, &action, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
}

bool is_interrupted() {
  return interrupted != 0;
}

Descriptor::~Descriptor() {
  if (number_ >= 0) ::close(number_);
}

Result<PairWire> PairWire::open(Descriptor socket, Side side, const std::string& code) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_method()),
                                                                  SSL_CTX_free);
  if (context == nullptr) return failure("OpenSSL has no memory.");
  use_secrets(context.get());
  std::shared_ptr<SSL> tls(SSL_new(context.get()), SSL_free);
  if (tls == nullptr || SSL_set_fd(tls.get(), socket.number()) != 1)
    return failure("OpenSSL has no memory.");
  set_tls_secrets(tls.get(), {code});
  const int done = repeat(tls.get(), socket.number(), kHandshakePatience, [&] {
    return side == Side::create ? SSL_accept(tls.get()) : SSL_connect(tls.get());
  });
  if (done == 1) return PairWire(std::move(socket), std::move(tls));
  if (ERR_peek_error() != 0) return failure("The code is wrong, or it is that of another machine.");
  return tl::unexpected(no_answer());
}

Result<void> PairWire::send(const Json& message) {
  const std::string line = json_text(message) + "\n";
  std::size_t sent = 0;
  while (sent < line.size()) {
    const int size = repeat(tls_.get(), socket_.number(), kHandshakePatience, [&] {
      return SSL_write(tls_.get(), &line[sent], static_cast<int>(line.size() - sent));
    });
    if (size == 0) return tl::unexpected(no_answer());
    sent += static_cast<std::size_t>(size);
  }
  return {};
}

Result<Json> PairWire::receive(milliseconds patience) {
  while (true) {
    if (const std::size_t end = input_.find('\n'); end != std::string::npos) {
      const std::string line = input_.substr(0, end);
      input_.erase(0, end + 1);
      return parse_json(line);
    }
    std::array<char, 16'384> bytes{};
    const int size = repeat(tls_.get(), socket_.number(), patience, [&] {
      return SSL_read(tls_.get(), bytes.data(), static_cast<int>(bytes.size()));
    });
    if (size == 0 || input_.size() > kMessageSizeMax) return tl::unexpected(no_answer());
    input_.append(bytes.data(), static_cast<std::size_t>(size));
  }
}

Result<void> PairWire::check_waiting() {
  pollfd one{socket_.number(), POLLIN, 0};
  if (input_.empty() && SSL_pending(tls_.get()) == 0 && ::poll(&one, 1, 0) <= 0) return {};
  const auto message = receive(kLastWords);
  if (!message) return tl::unexpected(message.error());
  return failure(text_of(*message, "failed"));
}

Result<Descriptor> listen_for_join(std::uint16_t port) {
  Descriptor socket(::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_in6 address{};
  address.sin6_family = AF_INET6;
  address.sin6_addr = in6addr_any;
  address.sin6_port = htons(port);
  const int yes = 1;
  const int no = 0;
  ::setsockopt(socket.number(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  ::setsockopt(socket.number(), IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no);  // IPv4, too.
  if (::bind(socket.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
      ::listen(socket.number(), 1) == 0)
    return socket;
  return failure("Port " + std::to_string(port) + " cannot be opened: " + system_text() + ".");
}

Result<Descriptor> accept_join(const Descriptor& listener, milliseconds patience) {
  if (wait_for(listener.number(), POLLIN, patience)) {
    Descriptor socket(::accept4(listener.number(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (socket.number() >= 0) return socket;
  }
  return failure(is_interrupted() ? "Interrupted." : "No machine has joined in time.");
}

Result<Descriptor> connect_to_create(const std::string& host, std::uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const std::string place = host + ", port " + std::to_string(port);
  if (const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &list);
      error != 0)
    return failure("'" + host + "' has no address: " + ::gai_strerror(error) + ".");
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(list, ::freeaddrinfo);
  std::string why = "no answer";
  for (const addrinfo* one = list; one != nullptr; one = one->ai_next) {
    Descriptor socket(::socket(one->ai_family, one->ai_socktype | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (::connect(socket.number(), one->ai_addr, one->ai_addrlen) != 0 && errno != EINPROGRESS) {
      why = system_text();
      continue;
    }
    if (!wait_for(socket.number(), POLLOUT, kHandshakePatience)) continue;
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(socket.number(), SOL_SOCKET, SO_ERROR, &error, &size);
    if (error == 0) return socket;
    why = std::strerror(error);
  }
  return failure(
      "No connection to " + place + ": " + why +
      ". Is the command that showed the code waiting there, and does a firewall let the port "
      "through?");
}

}  // namespace tandemq
