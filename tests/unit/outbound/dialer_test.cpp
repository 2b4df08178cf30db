#include "outbound/dialer.hpp"

#include "tests/unit/free_port.hpp"

#include <optional>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a dialer says which step has failed, and nothing once it is cancelled") {
  asio::io_context io;
  std::string why;
  const auto take = [&why](const Result<std::shared_ptr<ClientStream>>& dialled) {
    why = dialled ? "connected" : dialled.error().text;
  };
  const std::uint16_t port = tests::free_port();
  Dialer::dial(io, {"127.0.0.1", port}, take);
  io.run();
  CHECK(why.starts_with("it cannot be reached: "));

  why.clear();
  io.restart();
  Dialer::dial(io, {"127.0.0.1", port}, take)->cancel();
  io.run();
  CHECK(why.empty());

  io.restart();
  asio::ip::tcp::acceptor server(io, {asio::ip::address_v4::loopback(), 0});
  Dialer::dial(io, {"127.0.0.1", server.local_endpoint().port()}, take);
  io.run();
  CHECK(why == "connected");
}

}  // namespace tandemq
