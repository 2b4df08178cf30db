// Dialer: opens a connection to a server: its name, TCP, and TLS if asked for. The first address of
// a name that answers is taken. ClientStream: that connection.
// One io_context, one thread.
#pragma once

#include "base/result.hpp"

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
#include <asio/ssl/stream.hpp>

namespace tandemq {

// What is still under way on a stream keeps it, so that it may be given up at any time.
struct ClientStream {
  explicit ClientStream(asio::io_context& io) : socket(io) {}

  template <class Use>
  void with(Use use) {
    if (tls) return use(*tls);
    use(socket);
  }
  void close();  // What is under way on it ends with an error.
  // Whether the peer has acknowledged data in the last seconds while more is on its way. On a slow
  // line that is the only sign of life during a large write.
  [[nodiscard]] bool is_sending();

  asio::ip::tcp::socket socket;
  std::optional<asio::ssl::stream<asio::ip::tcp::socket&>> tls;
};

struct ServerAddress {
  std::string host;  // A name or an address; IPv6 without brackets.
  std::uint16_t port = 0;
  std::shared_ptr<asio::ssl::context> tls = nullptr;  // Null: plain TCP.
};

// The steps of a connection, in their order.
inline constexpr std::string_view kDialName = "name";
inline constexpr std::string_view kDialTcp = "TCP";
inline constexpr std::string_view kDialTls = "TLS";

class Dialer : public std::enable_shared_from_this<Dialer> {
 public:
  // The error is a clause that says which step failed.
  using Done = std::function<void(Result<std::shared_ptr<ClientStream>>)>;
  // A step has succeeded; what was found, as a clause.
  using Passed = std::function<void(std::string_view step, const std::string& found)>;

  // `done` is called once, not within dial(). No deadline: the caller cancels.
  static std::shared_ptr<Dialer> dial(asio::io_context& io, ServerAddress address, Done done,
                                      Passed passed = nullptr);
  void cancel();  // `done` is not called any more.

 private:
  Dialer(asio::io_context& io, ServerAddress address, Done done, Passed passed);
  void resolve();
  void connect(const std::vector<asio::ip::tcp::endpoint>& endpoints);
  void secure();
  void pass(std::string_view step, const std::string& found);
  void fail(std::string why);
  void finish(Result<std::shared_ptr<ClientStream>> result);
  template <class Then>
  auto step(Then then);

  const ServerAddress address_;
  asio::ip::tcp::resolver resolver_;
  std::shared_ptr<ClientStream> stream_;
  Done done_;  // Null: it is over.
  const Passed passed_;
};

}  // namespace tandemq
