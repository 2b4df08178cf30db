// Event: what may happen to the broker, the only input of Broker::step(). Made by the shells (net,
// admin, the password workers), carried to the core thread through its mailbox. Plain values.
#pragma once

#include "access/access.hpp"
#include "base/ids.hpp"
#include "base/shared_text.hpp"
#include "base/time.hpp"
#include "broker/messages/fast_route.hpp"
#include "journal/message.hpp"
#include "mqtt/decode.hpp"
#include "mqtt/packet.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>

namespace tandemq {

// Where a connection comes from.
struct Origin {
  std::string address;                // "192.0.2.7:50123", for the log and `clients list`.
  SharedText listener;                // Its URL.
  bool loopback : 1 = false;          // The listener is bound to a loopback address.
  bool foreign_page : 1 = false;      // A web page of another host, which no `origin` allows.
  bool admin : 1 = false;             // A client inside this process: of tandemqctl, or a bridge.
  bool bridge : 1 = false;            // The latter.
  bool fast_path : 1 = false;         // Its hub can forward from it and to it, see FastRoute.
  std::uint16_t listener_number = 0;  // See ListenerConfig; 0: of none.
  std::chrono::duration<std::uint32_t, std::milli> waited{};  // From accept to Opened.
  Instant opened_at;                                          // Set by the broker.
  // The user name in the certificate of the client; empty: it has none. Null: this listener takes
  // no user names from certificates.
  SharedString certificate_user;
  // From the shell's random source: for an assigned client id and for SCRAM's nonce.
  std::array<std::uint8_t, 16> entropy{};
};
static_assert(sizeof(Origin) <= 80, "an idle connection stays within its budget");

// A connection was accepted. Always the first event of its id.
struct Opened {
  ConnectionId connection{};
  std::unique_ptr<Origin> origin;
};

// One whole packet.
struct Received {
  // With a constructor, the room for the largest packet is not zeroed for each small one.
  explicit Received(ConnectionId from = {}) : connection(from) {}
  Received(ConnectionId from, mqtt::Packet whole) : connection(from), packet(std::move(whole)) {}

  ConnectionId connection{};
  mqtt::Packet packet = mqtt::Ping{};  // What is decoded takes its place; this costs nothing.
};

// A part of a large packet was received.
struct Receiving {
  ConnectionId connection{};
};

// What the first bytes of a connection look like.
enum class WireProtocol : std::uint8_t { mqtt, tls, http };

// Bytes that are not a valid packet. The connection is not read from any more.
struct Malformed {
  ConnectionId connection{};
  mqtt::DecodeError error;
  WireProtocol protocol = WireProtocol::mqtt;
};

// A connection ended in TLS or WebSocket, before MQTT. It was never Opened. For the operator.
struct HandshakeFailed {
  enum class Kind : std::uint8_t {
    no_tls,              // It speaks without TLS on a port that takes only TLS.
    no_websocket,        // It speaks plain MQTT on a port for WebSocket.
    server_certificate,  // It does not accept our certificate.
    client_certificate,  // Its own certificate is missing or not valid.
    tls_mismatch,        // No common version or cipher.
    other,
  };
  ConnectionId connection{};
  Kind kind{};
  std::string address;
  std::string listener;  // Its URL.
  std::string text;      // A clause.
};

// The connection has ended: by the client, by the network, or after a Close of the broker. Always
// the last event of its id.
struct Closed {
  ConnectionId connection{};
  std::string cause;
};

// The client has closed its side before its CONNECT was answered; all its packets were received. If
// this is known before its CONNECT is handled, this event precedes it.
struct HungUp {
  ConnectionId connection{};
};

// QoS 0 deliveries that did not fit the connection's outbox.
struct OutboxDropped {
  ConnectionId connection{};
  std::string topic;  // Of the last one.
  std::uint32_t count = 0;
};

// The client does not read, and its outbox is over its limit.
struct OutboxOverflowed {
  ConnectionId connection{};
};

// Answer to NotifyWhenSent; one each.
struct SentAll {
  ConnectionId connection{};
};

// Answer to a check in Effects::checks, even if the connection was closed meanwhile.
struct PasswordChecked {
  ConnectionId connection{};
  CheckResult result;
};

// The connection is not read from for this time, because it publishes more than it may.
struct Throttled {
  ConnectionId connection{};
  Milliseconds pause{};
  bool by_bytes = false;  // limits.byte_rate; else limits.message_rate.
};

// Messages of this connection that its hub has forwarded along a route.
struct Forwarded {
  ConnectionId connection{};
  RouteRef route;
  std::uint32_t count = 0;
  std::uint64_t bytes = 0;  // Of their payloads.
};

// A PUBLISH of QoS 1 or 2 to a topic with a route. Its hub has built the message.
struct ReceivedOnRoute {
  ConnectionId connection{};
  RouteRef route;                    // It may have been revoked since.
  std::shared_ptr<Message> message;  // The only reference.
  std::uint16_t packet_id = 0;
};

using Event = std::variant<Received, Opened, Malformed, Closed, OutboxDropped, OutboxOverflowed,
                           SentAll, PasswordChecked, Throttled, HungUp, Receiving, HandshakeFailed,
                           Forwarded, ReceivedOnRoute>;

}  // namespace tandemq
