// Both ends of the relay in one thread: RelayConnections and a RelayAcceptor.
#include "server/net/relay/relay_connections.hpp"

#include "config/listeners/listener_url.hpp"
#include "replication/peer_link.hpp"
#include "server/net/listener_sockets.hpp"
#include "server/net/relay/relay_acceptor.hpp"
#include "server/net/relay/relayed_listeners.hpp"
#include "tests/unit/server/net/loopback.hpp"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <asio/ip/tcp.hpp>
#include <doctest/doctest.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

using asio::ip::tcp;
using tests::Peer;

Config relaying() {
  Config config;
  config.failover.relay = true;
  config.replication.peer = "192.0.2.2:7400";
  config.replication.timeout = 600s;
  config.listeners = {parse_listener_url("mqtt://0.0.0.0").value()};
  return config;
}

struct Ends {
  Ends() {
    acceptor.set_secrets({"secret"});
    standby.set_keys(relay_keys_of({"secret"}));
    REQUIRE(port.open("127.0.0.1:0").has_value());
  }

  [[nodiscard]] tcp::endpoint address() const {
    return {asio::ip::make_address("127.0.0.1"), port.port()};
  }
  // Opens a connection to the replication port from this address, and waits until it is accepted.
  tcp::socket call(const char* from) {
    tcp::socket socket(loop.io, tcp::endpoint(asio::ip::make_address(from), 0));
    const std::size_t before = calls;
    socket.connect(address());
    REQUIRE(loop.run_until([&] { return calls > before; }));
    return socket;
  }
  // Starts the handshake for a new client, and returns the descriptor of the client's end.
  int begin(const std::string& url = "mqtt://0.0.0.0") {
    const std::pair<int, int> ends = tests::make_connection();
    const RelayHeader header{false,
                             {*parse_ip_address("192.0.2.7"), 50'123},
                             {},
                             0,
                             relay_rules_of(parse_listener_url(url).value())};
    verdict.reset();
    standby.begin(connect_to_primary(address()).value(), Descriptor(ends.first), header,
                  monotonic_now() + 600s,
                  [this](const Result<RelayVerdict>& got) { verdict = got; });
    return ends.second;
  }
  // Accepts the client as a Listener does, and returns the descriptor of the primary's end.
  int admit() {
    REQUIRE(loop.run_until([&] { return !accepted.empty(); }));
    RelayedClient client = std::move(accepted.back());
    accepted.pop_back();
    CHECK(format_endpoint(client.address) == "192.0.2.7:50123");
    REQUIRE(send_whole(client.socket.number(), client.response));
    REQUIRE(loop.run_until([&] { return verdict.has_value(); }));
    return client.socket.release();
  }
  // Returns whether the client is closed without having reached a listener.
  bool is_closed(Peer& client) {
    return loop.run_until([&] { return !client.read(); }) && accepted.empty() &&
           standby.clients() == 0 && standby.setups(0) == 0;
  }

  tests::Loopback loop;
  bool serves = true;
  std::size_t calls = 0;
  std::vector<tcp::socket> others;
  std::vector<RelayedClient> accepted;
  std::optional<Result<RelayVerdict>> verdict;
  RelayAcceptor acceptor{
      relaying(),
      {[this](tcp::socket socket) { others.push_back(std::move(socket)); },
       [](const asio::ip::address& from) { return from.to_string() == "127.0.0.2"; },
       [this] { return serves; },
       [this](RelayedClient client) { accepted.push_back(std::move(client)); },
       [](const std::string&) {}}};
  PeerListener port{loop.io, [this](tcp::socket socket) {
                      ++calls;
                      acceptor.add(std::move(socket));
                    }};
  RelayConnections standby{loop.io};
};

// Sends numbered lines until the relay takes no more, and returns the bytes that were sent.
std::string fill(Ends& ends, int socket) {
  std::string lines;
  for (int i = 0; i < 10'000; ++i) lines += std::to_string(i) + "\n";
  std::string sent;
  while (sent.size() < (64U << 20U)) {
    const ssize_t size = ::send(socket, lines.data(), lines.size(), MSG_DONTWAIT);
    if (size > 0) sent.append(lines, 0, static_cast<std::size_t>(size));
    if (ends.loop.io.poll() == 0 && size < 0) return sent;
  }
  FAIL("the relay reads without a limit");
  return sent;
}

}  // namespace

TEST_CASE("the relay carries bytes both ways, and passes on the end of each direction") {
  Ends ends;
  Peer client(ends.begin());
  client.send("early");
  client.shut_output();
  CHECK(ends.standby.setups(0) == 1);
  Peer primary(ends.admit());
  CHECK(ends.standby.setups(0) == 0);
  REQUIRE(ends.loop.run_until([&] { return !primary.read(); }));
  CHECK(primary.received == "early");
  CHECK(ends.standby.clients() == 1);
  primary.send("late");
  primary.close();
  CHECK(ends.is_closed(client));
  CHECK(client.received == "late");
  CHECK(ends.standby.ports() == 1);  // The client has closed first, so the port is in TIME_WAIT.
  ends.standby.sweep(monotonic_now() + 61s);
  CHECK(ends.standby.ports() == 0);
}

TEST_CASE("the relay stops reading for a side that does not read, and loses nothing") {
  Ends ends;
  const int client_end = ends.begin();
  const int primary_end = ends.admit();
  Peer client(client_end);
  Peer primary(primary_end);
  const std::string up = fill(ends, client_end);
  const std::string down = fill(ends, primary_end);
  REQUIRE(ends.loop.run_until([&] {
    return primary.read() && client.read() && primary.received.size() >= up.size() &&
           client.received.size() >= down.size();
  }));
  CHECK((primary.received == up));
  CHECK((client.received == down));
}

TEST_CASE("the last bytes of a client reach the primary though the client has gone") {
  Ends ends;
  Peer client(ends.begin());
  Peer primary(ends.admit());
  primary.send("for nobody");
  client.send("DISCONNECT");
  client.close();
  REQUIRE(ends.loop.run_until([&] { return !primary.read(); }));
  CHECK(primary.received == "DISCONNECT");
  primary.close();
  CHECK(ends.loop.run_until([&] { return ends.standby.clients() == 0; }));
}

TEST_CASE("the relay drops a client that stays after the primary's close, and no idle one") {
  Ends ends;
  Peer client(ends.begin());
  Peer primary(ends.admit());
  ends.standby.sweep(monotonic_now() + 24h);
  CHECK(ends.standby.clients() == 1);
  primary.close();
  REQUIRE(ends.loop.run_until([&] { return !client.read(); }));
  CHECK(ends.loop.run_until([&] {
    ends.standby.sweep(monotonic_now() + 24h);
    return ends.standby.clients() == 0;
  }));
}

TEST_CASE("a node that is not the primary, or has no such listener, takes no relayed client") {
  Ends ends;
  Peer stricter(ends.begin("mqtt://0.0.0.0?auth.anonymous=false"));
  REQUIRE(ends.is_closed(stricter));
  CHECK(ends.verdict.value().value() == RelayVerdict::no_listener);
  CHECK(ends.acceptor.refusals().no_listener == 1);
  ends.serves = false;
  Peer client(ends.begin());
  REQUIRE(ends.is_closed(client));
  CHECK(ends.verdict.value().value() == RelayVerdict::not_primary);
}

TEST_CASE("a standby with another secret is refused, and names the secret") {
  Ends ends;
  ends.standby.set_keys(relay_keys_of({"another"}));
  Peer client(ends.begin());
  REQUIRE(ends.is_closed(client));
  REQUIRE_FALSE(ends.verdict.value().has_value());
  CHECK(ends.verdict->error().text == "it has another replication.secret_file");
  CHECK(ends.acceptor.refusals().unproved == 1);
}

TEST_CASE("a relayed client is closed if the primary does not respond in time") {
  Ends ends;
  Peer client(ends.begin());
  REQUIRE(ends.loop.run_until([&] { return !ends.accepted.empty(); }));
  const RelayedClient unanswered = std::move(ends.accepted.back());
  ends.accepted.clear();
  ends.standby.sweep(monotonic_now() + 24h);
  REQUIRE(ends.is_closed(client));
  CHECK_FALSE(ends.verdict.value().has_value());
}

TEST_CASE("silent strangers evict neither a replication link nor a relayed client") {
  Ends ends;
  tcp::socket link = ends.call("127.0.0.2");
  std::vector<tcp::socket> strangers;
  for (std::size_t i = 0; i < RelayAcceptor::kCallersMax + 9; ++i)
    strangers.push_back(ends.call("127.0.0.3"));
  CHECK(ends.acceptor.refusals().unproved == 10);
  const Peer client(ends.begin());
  const Peer primary(ends.admit());
  REQUIRE(send_whole(link.native_handle(), "TMQR"));
  REQUIRE(ends.loop.run_until([&] { return ends.others.size() == 1; }));
  CHECK(ends.others[0].available() == 4);
}

}  // namespace tandemq
