#include "admin/http_connection.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::chrono::milliseconds kGlance{10};  // At how many others wait, and at the end.
constexpr std::int64_t kHurry = 10;               // How much shorter the patience is if one waits.
constexpr int kUnreadReads = 16;                  // Of a buffer each.
constexpr std::size_t kReadSize = 4'096;
constexpr char kHandshake = 0x16;  // The type of the first record (RFC 8446, section 5.1).
constexpr std::string_view kHeadEnd = "\r\n\r\n";

}  // namespace

void HttpConnection::Free::operator()(SSL* connection) const {
  SSL_free(connection);
}

HttpConnection::HttpConnection(int socket, const Terms& terms)
    : socket_(socket), terms_(terms), began_(std::chrono::steady_clock::now()) {
  const int on = 1;  // The library writes head and body one after the other.
  setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

HttpConnection::~HttpConnection() {
  if (tls_) SSL_shutdown(tls_.get());
  ERR_clear_error();
  // Unread bytes would make the kernel discard the answer.
  char unread[kReadSize];
  for (int i = 0; i < kUnreadReads; ++i)
    if (recv(socket_, unread, sizeof unread, MSG_DONTWAIT) <= 0) break;
  ::close(socket_);
}

bool HttpConnection::begins_with_tls() {
  char first = 0;
  while (recv(socket_, &first, 1, MSG_PEEK | MSG_DONTWAIT) < 0)
    if ((errno != EAGAIN && errno != EINTR) || !await(POLLIN)) return false;
  return first == kHandshake;
}

bool HttpConnection::shake_hands(SSL_CTX* context) {
  fcntl(socket_, F_SETFL, fcntl(socket_, F_GETFL) | O_NONBLOCK);
  tls_.reset(SSL_new(context));
  if (!tls_ || SSL_set_fd(tls_.get(), socket_) != 1) return false;
  for (;;) {
    ERR_clear_error();
    const int result = SSL_accept(tls_.get());
    if (result == 1) return true;
    const short wants = wanted_by_tls(result);
    if (wants == 0 || !await(wants)) return false;
  }
}

std::string_view HttpConnection::head() {
  std::size_t looked_at = 0;
  while (buffer_.find(kHeadEnd, looked_at) == std::string::npos) {
    looked_at = buffer_.size() - std::min(buffer_.size(), kHeadEnd.size() - 1);
    if (!fill()) break;
  }
  return std::string_view(buffer_).substr(begin_);
}

void HttpConnection::grant(std::chrono::milliseconds patience, std::size_t bytes) {
  began_ = std::chrono::steady_clock::now();
  hurried_ = false;
  terms_.patience = patience;
  terms_.request_bytes_max += bytes;
}

ssize_t HttpConnection::read(char* to, std::size_t size) {
  if (begin_ == buffer_.size()) {
    buffer_.clear();
    begin_ = 0;
    if (!fill()) return 0;
  }
  const std::size_t count = std::min(size, buffer_.size() - begin_);
  std::memcpy(to, buffer_.data() + begin_, count);
  begin_ += count;
  return static_cast<ssize_t>(count);
}

// Appends to the buffer.
bool HttpConnection::fill() {
  const std::size_t room = std::min(kReadSize, terms_.request_bytes_max - received_);
  if (room == 0) return false;
  const std::size_t before = buffer_.size();
  buffer_.resize(before + room);
  ssize_t count = -1;
  short wants = 0;
  do {
    count = receive(buffer_.data() + before, room, wants);
  } while (count < 0 && wants != 0 && await(wants));
  const std::size_t came = count > 0 ? static_cast<std::size_t>(count) : 0;
  buffer_.resize(before + came);
  received_ += came;
  return came > 0;
}

ssize_t HttpConnection::write(const char* from, std::size_t size) {
  std::size_t sent = 0;
  while (sent < size) {
    short wants = 0;
    const ssize_t count = transmit(from + sent, size - sent, wants);
    if (count > 0) {
      sent += static_cast<std::size_t>(count);
    } else if (wants == 0 || !await(wants)) {
      return -1;
    }
  }
  return static_cast<ssize_t>(sent);
}

ssize_t HttpConnection::receive(char* to, std::size_t size, short& wants) {
  if (tls_) {
    ERR_clear_error();
    const int count = SSL_read(tls_.get(), to, static_cast<int>(size));
    wants = count > 0 ? 0 : wanted_by_tls(count);
    return wants != 0 ? -1 : std::max(count, 0);
  }
  const ssize_t count = recv(socket_, to, size, MSG_DONTWAIT);
  wants = count < 0 && (errno == EAGAIN || errno == EINTR) ? POLLIN : 0;
  return count;
}

ssize_t HttpConnection::transmit(const char* from, std::size_t size, short& wants) {
  if (tls_) {
    ERR_clear_error();
    std::size_t count = 0;
    const int result = SSL_write_ex(tls_.get(), from, size, &count);
    wants = result == 1 ? 0 : wanted_by_tls(result);
    return result == 1 ? static_cast<ssize_t>(count) : -1;
  }
  const ssize_t count = send(socket_, from, size, MSG_DONTWAIT | MSG_NOSIGNAL);
  wants = count < 0 && (errno == EAGAIN || errno == EINTR) ? POLLOUT : 0;
  return count;
}

short HttpConnection::wanted_by_tls(int result) const {
  const int error = SSL_get_error(tls_.get(), result);
  return error == SSL_ERROR_WANT_READ ? POLLIN : error == SSL_ERROR_WANT_WRITE ? POLLOUT : 0;
}

bool HttpConnection::is_readable() const {
  return begin_ < buffer_.size() || (tls_ && SSL_has_pending(tls_.get()) == 1) || await(POLLIN);
}

bool HttpConnection::is_writable() const {
  return !has_left() && await(POLLOUT);
}

// socat and `nc -N` shut down their output after the request, and then read the answer. A unix
// socket reports a full close as POLLHUP. With TCP both look the same, and count as a disconnect.
bool HttpConnection::has_left() const {
  int domain = 0;
  socklen_t size = sizeof domain;
  getsockopt(socket_, SOL_SOCKET, SO_DOMAIN, &domain, &size);
  pollfd closed{socket_, static_cast<short>(domain == AF_UNIX ? POLLHUP : POLLRDHUP), 0};
  return poll(&closed, 1, 0) > 0;
}

void HttpConnection::get_remote_ip_and_port(std::string& ip, int& port) const {
  ip.clear();
  port = 0;
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  char host[NI_MAXHOST];
  if (getpeername(socket_, reinterpret_cast<sockaddr*>(&address), &size) != 0 ||
      getnameinfo(reinterpret_cast<const sockaddr*>(&address), size, host, sizeof host, nullptr, 0,
                  NI_NUMERICHOST) != 0)
    return;
  ip = host;
  port = ntohs(address.ss_family == AF_INET6
                   ? reinterpret_cast<const sockaddr_in6*>(&address)->sin6_port
                   : reinterpret_cast<const sockaddr_in*>(&address)->sin_port);
}

void HttpConnection::get_local_ip_and_port(std::string& ip, int& port) const {
  ip = is_secure() ? kSecure : "";
  port = 0;
}

// Until something happens on the socket; false: the time is over.
bool HttpConnection::await(short events) const {
  for (auto left = time_left(); left.count() > 0; left = time_left()) {
    pollfd one{socket_, events, 0};
    if (poll(&one, 1, static_cast<int>(std::min(left, kGlance).count())) > 0) return true;
  }
  return false;
}

std::chrono::milliseconds HttpConnection::time_left() const {
  if (terms_.stopping) return std::chrono::milliseconds(0);
  const auto waiting = hurried_ ? static_cast<std::int64_t>(terms_.waiting.load()) : 0;
  const auto allowed = waiting == 0 ? terms_.patience : terms_.patience / (kHurry * waiting);
  const auto passed = std::chrono::steady_clock::now() - began_;
  return std::chrono::ceil<std::chrono::milliseconds>(allowed - passed);
}

void HttpEngine::answer_request(HttpConnection& connection,
                                const std::function<void(httplib::Request&)>& prepare) {
  // cpp-httplib prefers Brotli, which takes 20 times as long as gzip: 29 ms for 17 KB of metrics.
  const auto set_up = [&](httplib::Request& request) {
    const bool gzip = request.get_header_value("Accept-Encoding").find("gzip") != std::string::npos;
    request.headers.erase("Accept-Encoding");
    if (gzip) request.set_header("Accept-Encoding", "gzip");
    prepare(request);
  };
  const auto process = [&](auto& stream) {
    bool closed = false;
    if constexpr (requires { this->process_request(stream, true, closed, prepare); }) {
      this->process_request(stream, true, closed, set_up);
    } else {  // 0.18 does not get the addresses from the stream.
      std::string peer;
      std::string own;
      int port = 0;
      int own_port = 0;
      stream.get_remote_ip_and_port(peer, port);
      stream.get_local_ip_and_port(own, own_port);
      this->process_request(stream, peer, port, own, own_port, true, closed, set_up);
    }
  };
  process(connection);
}

}  // namespace tandemq
