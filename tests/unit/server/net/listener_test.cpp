#include "server/net/listener.hpp"

#include "tests/unit/server/net/loopback.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/ip/tcp.hpp>
#include <doctest/doctest.h>

namespace tandemq {
namespace {

using asio::ip::tcp;

ListenerConfig at(const std::string& host, std::uint16_t port) {
  return {"mqtt://" + host + ":" + std::to_string(port), "mqtt", host, port, {}};
}

std::uint16_t port_of(const Listener& listener) {
  const std::string url = listener.bound_urls().at(0);
  return static_cast<std::uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
}

constexpr std::uint32_t kNewcomers = 2;

struct ListenSocket {
  explicit ListenSocket(const LimitsConfig& limits)
      : loop(limits),
        acceptor({&loop.hub}, limits, kNewcomers,
                 [this](const std::string& text) { warning = text; }),
        listener(loop.io, at("127.0.0.1", 0), acceptor) {
    REQUIRE(listener.open().has_value());
    listener.start();
  }
  tcp::socket connect() {
    tcp::socket socket(clients);
    socket.connect({asio::ip::make_address("127.0.0.1"), port_of(listener)});
    return socket;
  }

  // Passes a client of the standby to the listener, and returns the standby's end.
  std::unique_ptr<tests::Peer> relay(const char* from) {
    const std::pair<int, int> ends = tests::make_connection();
    listener.accept_relayed({Descriptor(ends.first), {*parse_ip_address(from), 50'123}, 0, "go"});
    return std::make_unique<tests::Peer>(ends.second);
  }

  tests::Loopback loop;
  std::string warning;
  Acceptor acceptor;
  Listener listener;
  asio::io_context clients;
};

}  // namespace

TEST_CASE("a listener tells the hub who came, and over which listener") {
  ListenSocket listen_socket({});
  const tcp::socket client = listen_socket.connect();
  REQUIRE(listen_socket.loop.run_until([&] { return listen_socket.loop.count<Opened>() == 1; }));
  const Origin& origin = *listen_socket.loop.last<Opened>().origin;
  CHECK(origin.address == "127.0.0.1:" + std::to_string(client.local_endpoint().port()));
  CHECK(origin.listener.text() == "mqtt://127.0.0.1:0");
  CHECK(origin.loopback);
  CHECK_FALSE(origin.admin);
  CHECK(origin.entropy != std::array<std::uint8_t, 16>{});
}

TEST_CASE("port 0 is shown as the port that was chosen") {
  ListenSocket listen_socket({});
  CHECK(port_of(listen_socket.listener) != 0);
}

TEST_CASE("beyond the limit are places for newcomers, and those who say nothing lose them") {
  LimitsConfig limits;
  limits.max_connections = 1;
  ListenSocket listen_socket(limits);
  std::vector<tcp::socket> clients;
  for (std::uint32_t i = 0; i < 1 + kNewcomers; ++i) clients.push_back(listen_socket.connect());
  REQUIRE(listen_socket.loop.run_until(
      [&] { return listen_socket.loop.count<Opened>() == 1 + kNewcomers; }));
  CHECK(listen_socket.loop.count<Closed>() == 0);
  const tcp::socket another = listen_socket.connect();
  REQUIRE(listen_socket.loop.run_until(
      [&] { return listen_socket.loop.count<Opened>() == 2 + kNewcomers; }));
  CHECK(listen_socket.loop.count<Closed>() > 0);
  CHECK(listen_socket.loop.last<Closed>().cause.find("other clients are waiting") !=
        std::string::npos);
}

TEST_CASE("a newcomer waits until a connection beyond the limit has ended") {
  LimitsConfig limits;
  limits.max_connections = 1;
  ListenSocket listen_socket(limits);
  std::vector<tcp::socket> clients;
  for (std::uint32_t i = 0; i < 1 + kNewcomers; ++i) clients.push_back(listen_socket.connect());
  const tcp::socket another = listen_socket.connect();
  REQUIRE(listen_socket.loop.run_until(
      [&] { return listen_socket.loop.count<Opened>() == 1 + kNewcomers; }));
  clients.pop_back();
  REQUIRE(listen_socket.loop.run_until(
      [&] { return listen_socket.loop.count<Opened>() == 2 + kNewcomers; }));
  CHECK(listen_socket.loop.count<Closed>() == 1);
}

TEST_CASE("connections above the rate wait, and are accepted in the end") {
  LimitsConfig limits;
  limits.accept_rate = 200;  // 20 at once, then one every 5 ms.
  ListenSocket listen_socket(limits);
  std::vector<tcp::socket> clients;
  for (int i = 0; i < 30; ++i) clients.push_back(listen_socket.connect());
  const auto begin = std::chrono::steady_clock::now();
  REQUIRE(listen_socket.loop.run_until([&] { return listen_socket.loop.count<Opened>() == 30; }));
  CHECK(std::chrono::steady_clock::now() - begin >= 40ms);
}

TEST_CASE("a relayed client has its own address, is never local, and is not tickled") {
  ListenSocket listen_socket({});
  const auto standby = listen_socket.relay("127.0.0.7");
  REQUIRE(listen_socket.loop.run_until([&] { return listen_socket.loop.count<Opened>() == 1; }));
  const Origin& origin = *listen_socket.loop.last<Opened>().origin;
  CHECK(origin.address == "127.0.0.7:50123");
  CHECK(origin.listener.text() == "mqtt://127.0.0.1:0");
  CHECK(origin.relayed);
  CHECK_FALSE(origin.loopback);
  CHECK(listen_socket.loop.ends.empty());
  CHECK(listen_socket.loop.run_until([&] { return standby->read() && standby->received == "go"; }));
}

TEST_CASE("the standby gets no response for a client while the listener is full") {
  LimitsConfig limits;
  limits.max_connections = 1;
  ListenSocket listen_socket(limits);
  std::vector<std::unique_ptr<tests::Peer>> clients;
  for (std::uint32_t i = 0; i < 1 + kNewcomers; ++i)
    clients.push_back(listen_socket.relay("192.0.2.7"));
  const auto another = listen_socket.relay("192.0.2.7");
  CHECK(another->read());
  CHECK(another->received.empty());
  clients.pop_back();
  CHECK(listen_socket.loop.run_until([&] { return another->read() && another->received == "go"; }));
}

TEST_CASE("a client that connects while the sockets pass to another owner is served") {
  ListenSocket listen_socket({});
  const std::uint16_t port = port_of(listen_socket.listener);
  std::vector<Descriptor> sockets = listen_socket.listener.release();
  tcp::socket client(listen_socket.clients);
  client.connect({asio::ip::make_address("127.0.0.1"), port});
  Listener next(listen_socket.loop.io, at("127.0.0.1", 0), listen_socket.acceptor);
  REQUIRE(next.open(std::move(sockets)).has_value());
  CHECK(port_of(next) == port);
  next.start();
  REQUIRE(listen_socket.loop.run_until([&] { return listen_socket.loop.count<Opened>() == 1; }));
  const Origin& origin = *listen_socket.loop.last<Opened>().origin;
  CHECK(origin.loopback);
}

TEST_CASE("an address in use is an error that names it and says what to do") {
  ListenSocket listen_socket({});
  Listener second(listen_socket.loop.io, at("127.0.0.1", port_of(listen_socket.listener)),
                  listen_socket.acceptor);
  const auto opened = second.open();
  REQUIRE_FALSE(opened.has_value());
  CHECK(opened.error().text.find("in use") != std::string::npos);
  CHECK(opened.error().text.find(std::to_string(port_of(listen_socket.listener))) !=
        std::string::npos);
  CHECK(opened.error().text.find("another port") != std::string::npos);
}

TEST_CASE("an address of another machine is an error that names it") {
  ListenSocket listen_socket({});
  Listener listener(listen_socket.loop.io, at("192.0.2.1", 0), listen_socket.acceptor);
  const auto opened = listener.open();
  REQUIRE_FALSE(opened.has_value());
  CHECK(opened.error().text.find("192.0.2.1") != std::string::npos);
}

TEST_CASE("a listener that is closed accepts nobody") {
  ListenSocket listen_socket({});
  const std::uint16_t port = port_of(listen_socket.listener);
  listen_socket.listener.close();
  tcp::socket socket(listen_socket.clients);
  asio::error_code error;
  socket.connect({asio::ip::make_address("127.0.0.1"), port}, error);
  CHECK(error == asio::error::connection_refused);
}

}  // namespace tandemq
