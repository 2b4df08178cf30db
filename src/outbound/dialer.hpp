// The outbound directory has the client's side of the connections that this software opens: to
// other brokers, etcd, Kubernetes and the login service. Bridges, the sink and the tools share it,
// so proxies, TLS and WebSocket behave and report errors in the same way everywhere. All I/O is
// asynchronous, so a slow server cannot block a thread, and the parsers are pure so that they can
// be fuzzed.
//
// Dialer opens a connection to a server in steps: name resolution, TCP, and then optionally a
// tunnel through an HTTP proxy, TLS and WebSocket. It uses the first address that accepts the
// connection. Pending operations keep it alive. It is used on the one thread of its io_context.
#pragma once

#include "base/result.hpp"
#include "config/host_port.hpp"
#include "outbound/client_stream.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ssl/context.hpp>

namespace tandemq {

struct ServerAddress {
  std::string host;  // A name or an address; IPv6 without brackets.
  std::uint16_t port = 0;
  std::shared_ptr<asio::ssl::context> tls = nullptr;  // Null: plain TCP.
  std::string websocket_path{};                       // Empty: no WebSocket.
  std::optional<HostPort> proxy{};                    // An HTTP proxy, which resolves `host`.
  std::string proxy_login{};                          // "USER:PASSWORD"; empty: none.
  std::string server_name{};                          // The name for TLS; empty: `host`.
};

// The steps of a connection, in their order. With a proxy, the first two lead to the proxy.
inline constexpr std::string_view kDialName = "name";
inline constexpr std::string_view kDialTcp = "TCP";
inline constexpr std::string_view kDialProxy = "proxy";
inline constexpr std::string_view kDialTls = "TLS";
inline constexpr std::string_view kDialWebSocket = "WebSocket";

class Dialer : public std::enable_shared_from_this<Dialer> {
 public:
  // The callback with the connected stream. An error is a clause that says which step failed.
  using Done = std::function<void(Result<std::shared_ptr<ClientStream>>)>;
  // The callback after each successful step. `found` is a clause that describes the outcome.
  using Passed = std::function<void(std::string_view step, const std::string& found)>;

  // Starts to connect, and calls `done` once, never within dial(). There is no timeout, so the
  // caller must cancel.
  static std::shared_ptr<Dialer> dial(asio::io_context& io, ServerAddress address, Done done,
                                      Passed passed = nullptr);
  void cancel();  // Aborts the attempt without calling `done`.
  // Returns the step that is under way, or has failed.
  [[nodiscard]] std::string_view current_step() const { return step_; }

 private:
  Dialer(asio::io_context& io, ServerAddress address, Done done, Passed passed);
  void resolve();
  void connect(const std::vector<asio::ip::tcp::endpoint>& endpoints);
  void tunnel();
  void secure();
  void upgrade();
  // Sends an HTTP request, and reads the head of the response into `response_`. Calls `then` when
  // the head is complete, invalid or too long, or the connection ends.
  void request(std::string text, std::function<void(Dialer&)> then);
  void read_response();
  void report_step(const std::string& found);
  [[nodiscard]] std::string with_proxy_prefix(const std::string& clause) const;
  void fail(const std::string& reason) { fail(Error{reason}); }
  void fail(const Error& error);
  void finish(Result<std::shared_ptr<ClientStream>> result);
  template <class Then>
  auto step(Then then);

  const ServerAddress address_;
  const HostPort first_hop_;  // The proxy, or else the server.
  asio::ip::tcp::resolver resolver_;
  std::shared_ptr<ClientStream> stream_;
  Done done_;  // Null once the dial has ended or was cancelled.
  const Passed passed_;
  std::string_view step_ = kDialName;
  std::string request_;
  std::string response_;
  std::function<void(Dialer&)> on_response_;
};

}  // namespace tandemq
