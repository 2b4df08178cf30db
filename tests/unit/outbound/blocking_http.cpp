#include "tests/unit/outbound/blocking_http.hpp"

#include "base/c_ptr.hpp"
#include "base/ip_address.hpp"
#include "base/os/descriptor.hpp"
#include "base/os/socket_address.hpp"

#include <array>
#include <cerrno>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <sys/time.h>

namespace tandemq::tests {
namespace {

// Sends the request, and returns the bytes that arrive until the server closes.
std::string exchange_http(const BlockingHttp& client, const std::string& request) {
  const SocketAddress server(IpEndpoint{parse_ip_address("127.0.0.1").value(), client.port});
  const Descriptor line(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval patience{60, 0};
  ::setsockopt(line.number(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  if (::connect(line.number(), server.get(), server.size()) != 0) return {};
  CPtr<SSL, SSL_free> tls;
  if (client.uses_tls) {
    const CPtr<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_client_method()));
    tls.reset(SSL_new(context.get()));
    SSL_set_fd(tls.get(), line.number());
    if (SSL_connect(tls.get()) != 1) return {};
    SSL_write(tls.get(), request.data(), static_cast<int>(request.size()));
  } else {
    ::send(line.number(), request.data(), request.size(), MSG_NOSIGNAL);
  }
  std::string received;
  std::array<char, 16'384> part{};
  while (received.size() < client.bytes_max) {
    errno = 0;
    const ssize_t size = tls ? SSL_read(tls.get(), part.data(), static_cast<int>(part.size()))
                             : ::recv(line.number(), part.data(), part.size(), 0);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) break;
    received.append(part.data(), static_cast<std::size_t>(size));
  }
  ERR_clear_error();
  return received;
}

void join_http_chunks(const std::string& chunks, HttpAnswer& answer) {
  for (std::size_t at = 0, end = 0; (end = chunks.find("\r\n", at)) != std::string::npos;) {
    const std::size_t size = std::stoul(chunks.substr(at, end - at), nullptr, 16);
    answer.body += chunks.substr(end + 2, size);
    at = end + 2 + size + 2;
    answer.is_complete = size == 0 && at == chunks.size();
  }
}

}  // namespace

std::string HttpAnswer::header(const std::string& name) const {
  const std::string label = "\r\n" + name + ": ";
  const std::size_t found = head.find(label);
  if (found == std::string::npos) return {};
  const std::size_t value = found + label.size();
  return head.substr(value, head.find('\r', value) - value);
}

HttpAnswer BlockingHttp::ask(const std::string& method, const std::string& path,
                             HttpHeaders headers, const std::string& body) const {
  if (!headers.contains("Host")) headers.emplace("Host", "127.0.0.1:" + std::to_string(port));
  headers.emplace("Connection", "close");
  headers.emplace("Content-Length", std::to_string(body.size()));
  std::string request = method + " " + path + " HTTP/1.1\r\n";
  for (const auto& field : headers) request += field.first + ": " + field.second + "\r\n";
  const std::string received = exchange_http(*this, request + "\r\n" + body);
  const std::size_t head_end = received.find("\r\n\r\n");
  HttpAnswer answer;
  if (!received.starts_with("HTTP/1.1 ") || head_end == std::string::npos) return answer;
  answer.status = std::stoi(received.substr(9, 3));
  answer.head = received.substr(0, head_end);
  if (answer.header("Transfer-Encoding") == "chunked") {
    join_http_chunks(received.substr(head_end + 4), answer);
  } else {
    answer.body = received.substr(head_end + 4);
    answer.is_complete = answer.header("Content-Length") == std::to_string(answer.body.size());
  }
  return answer;
}

}  // namespace tandemq::tests
