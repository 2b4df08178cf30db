// BridgePublishCheck implements `bridge test --publish`, which finds faults of the remote broker
// that only real messages reveal. It publishes under one topic and compares what arrives: a burst,
// a retained message, a backlog for an offline session, and topics with unusual characters.
//
// The check is a series of connections, one at a time. The last one deletes the retained message
// and the session. Pure: packets and time come in, packets go out. Owned by a BridgeTester, and
// used on its thread.
#pragma once

#include "base/time.hpp"
#include "bridge/bridge_protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

class BridgePublishCheck {
 public:
  // Plans a check under `topic`, a valid topic name at the other site. `dialect` and `limits` are
  // those of an earlier connection. `settings` must outlive the check.
  BridgePublishCheck(const BridgeSettings& settings, std::string topic, BridgeDialect dialect,
                     SiteLimits limits, std::optional<std::string> password);

  // Queues the CONNECT for a newly opened connection. Must not be called once done() is true.
  void on_connected(Instant now);
  void on_packet(const mqtt::Packet& packet, Instant now);
  void tick(Instant now);                  // Checks timeouts; call it once a second.
  void on_lost(const std::string& error);  // Ends the current connection with this error.
  std::vector<mqtt::Packet> take_packets();

  // Returns whether the check still needs the current connection. If not, the caller sends the
  // remaining packets and closes it.
  [[nodiscard]] bool is_connected() const { return phase_ != Phase::closed; }
  [[nodiscard]] bool done() const { return next_ == plan_.size(); }
  [[nodiscard]] mqtt::Version version() const { return dialect_.version; }
  // Returns why the check could not be completed, or an empty text.
  [[nodiscard]] const std::string& error() const { return error_; }
  // Returns one warning for each fault of the remote broker found so far. Each begins with its
  // category, as in caveats_of(), or with "Topic".
  [[nodiscard]] const std::vector<std::string>& caveats() const { return caveats_; }

 private:
  enum class Purpose : std::uint8_t {
    burst,         // A client publishes with each QoS, and must receive all of its messages.
    character,     // The same with one message, whose topic has an unusual character.
    retain,        // A client stores a retained message.
    subscribe,     // The bridge subscribes with a wildcard, and must receive that message.
    backlog,       // A client publishes while the bridge is offline.
    resume,        // The bridge returns for the backlog.
    resume_again,  // The bridge must receive nothing twice.
    clean_up,
  };
  struct Connection {
    Purpose purpose{};
    std::vector<mqtt::Publish> messages{};  // The messages to publish.
    std::vector<mqtt::Publish> awaited{};   // The messages that must arrive, matched by payload.
  };
  enum class Phase : std::uint8_t { closed, connecting, subscribing, publishing, fencing };

  void plan();
  [[nodiscard]] mqtt::Publish message(const std::string& level, std::uint8_t qos);
  [[nodiscard]] mqtt::Connect make_connect() const;
  [[nodiscard]] bool acts_as_bridge() const;
  void on_connack(const mqtt::Connack& packet);
  void on_ack(const mqtt::Ack& packet);
  void on_message(const mqtt::Publish& packet);
  void advance(bool is_quiet);
  void close(const std::string& failure_text, bool has_timed_out = false);
  void evaluate();
  void evaluate_character(const std::string& failure_text);
  [[nodiscard]] std::size_t count_arrived(const std::vector<mqtt::Publish>& messages) const;
  [[nodiscard]] const Connection& current() const { return plan_[next_]; }

  const BridgeSettings& settings_;
  const std::string topic_;
  const BridgeDialect dialect_;
  const SiteLimits limits_;
  const std::optional<std::string> password_;
  std::uint8_t qos_ = 0;  // The highest QoS that the bridge uses.
  std::size_t message_count_ = 0;
  std::vector<Connection> plan_;
  std::size_t next_ = 0;  // The index of the open connection, or of the next one.

  Phase phase_ = Phase::closed;
  std::optional<std::size_t> repeated_;  // The index of the last connection that was tried twice.
  bool session_present_ = false;
  std::size_t published_ = 0;
  std::size_t acknowledged_ = 0;
  std::map<std::string, std::string> arrived_;  // The topics of test messages, by payload.
  std::deque<std::uint16_t> unreleased_;  // Packet ids of the backlog; the first has its PUBREC.
  std::vector<std::uint16_t> released_;   // Their PUBCOMPs wait until `unreleased_` is empty.
  Instant connected_at_;
  Instant progress_at_;  // The time of the last packet, ignoring other clients' messages.

  std::vector<mqtt::Packet> packets_;
  std::string error_;
  std::vector<std::string> caveats_;
};

}  // namespace tandemq
