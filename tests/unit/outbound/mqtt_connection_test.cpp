#include "outbound/mqtt_connection.hpp"

#include "tests/unit/free_port.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/local/connect_pair.hpp>
#include <asio/local/stream_protocol.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <doctest/doctest.h>

namespace tandemq {
namespace {

using HandlerCalls = std::vector<std::string>;

// A started connection on a socket pair. The test plays the broker.
struct AdoptedConnection {
  AdoptedConnection() {
    asio::local::stream_protocol::socket own(io);
    asio::local::connect_pair(own, broker);
    client->adopt(own.release());
    MqttConnection::Handlers handlers;
    handlers.received = [this] {
      while (client->next_packet()) events.emplace_back("packet");
    };
    handlers.failed = [this](MqttConnection::Failure kind, const std::string&) {
      events.emplace_back(kind == MqttConnection::Failure::read    ? "read failed"
                          : kind == MqttConnection::Failure::write ? "write failed"
                                                                   : "invalid");
    };
    handlers.progress = [this] { events.emplace_back("progress"); };
    client->start(mqtt::Version::v311, 100, std::move(handlers));
  }

  // Completes the pending operations, and returns the calls of the handlers.
  HandlerCalls run() {
    io.restart();
    io.run();
    return std::exchange(events, {});
  }

  HandlerCalls receive(const std::string& bytes) {
    asio::write(broker, asio::buffer(bytes));
    client->read();
    return run();
  }

  asio::io_context io;
  asio::local::stream_protocol::socket broker{io};
  std::shared_ptr<MqttConnection> client = std::make_shared<MqttConnection>(io);
  HandlerCalls events;
};

}  // namespace

TEST_CASE("an MQTT connection reads only on request, and joins the parts of a packet") {
  AdoptedConnection open;
  CHECK(open.receive({"\xD0\x00\xD0", 3}) == HandlerCalls{"packet", "progress"});
  CHECK_FALSE(open.client->is_reading());
  CHECK(open.receive({"\x00", 1}) == HandlerCalls{"packet", "progress"});
  CHECK(open.receive({"\xD1\x00", 2}) == HandlerCalls{"invalid", "progress"});
}

TEST_CASE("an MQTT connection has one write under way, and counts the responses behind it") {
  AdoptedConnection open;
  mqtt::Publish publish;
  publish.topic = "t";
  const mqtt::Ping ping{mqtt::PacketType::pingreq};
  open.client->queue(ping);
  open.client->flush();
  open.client->queue(std::move(publish));
  open.client->queue(ping);
  open.client->flush();
  CHECK(open.client->backlog() == 9);
  CHECK(open.client->queued_response_bytes() == 2);
  CHECK(open.run() == HandlerCalls{"progress"});
  open.client->flush();
  CHECK(open.run() == HandlerCalls{"progress"});
  CHECK(open.client->backlog() == 0);
  std::string bytes(9, '\0');
  asio::read(open.broker, asio::buffer(bytes));
  CHECK(bytes == std::string("\xC0\x00\x30\x03\x00\x01t\xC0\x00", 9));
}

TEST_CASE("an MQTT connection reports a lost broker, and nothing after it was closed") {
  AdoptedConnection open;
  open.broker.close();
  open.client->read();
  CHECK(open.run() == HandlerCalls{"read failed", "progress"});
  open.client->queue(mqtt::Disconnect{});
  open.client->flush();
  CHECK(open.run() == HandlerCalls{"write failed", "progress"});
  open.client->read();
  open.client->close();
  CHECK(open.run().empty());
}

TEST_CASE("an MQTT connection reports the result of its dial, unless it is closed first") {
  asio::io_context io;
  const asio::ip::tcp::acceptor server(io, {asio::ip::address_v4::loopback(), 0});
  HandlerCalls results;
  const auto dial = [&](std::uint16_t port) {
    auto connection = std::make_shared<MqttConnection>(io);
    connection->dial({"127.0.0.1", port}, [&results](const Result<void>& dialed) {
      results.emplace_back(dialed ? "connected" : "failed");
    });
    return connection;
  };
  dial(server.local_endpoint().port())->close();
  const auto accepted = dial(server.local_endpoint().port());
  io.run();
  const auto refused = dial(tests::free_port());
  io.restart();
  io.run();
  CHECK(results == HandlerCalls{"connected", "failed"});
  CHECK(accepted->is_open());
  CHECK_FALSE(refused->is_open());
  CHECK(refused->failed_step() == kDialTcp);
}

}  // namespace tandemq
