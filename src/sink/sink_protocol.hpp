// SinkProtocol: what the sink says to the broker in one connection: CONNECT with a persistent
// session, the subscriptions, and the acknowledgement of each message that is in the database. The
// broker keeps all that is not acknowledged, on both nodes, so the sink remembers nothing.
//
// It subscribes with QoS 1 also to what is published with QoS 2: a message that comes twice is
// known by its identity. It repeats a refused SUBSCRIBE, and reports problems to the broker.
// Pure: packets and time come in, packets and rows go out. Owned by a SinkLink.
#pragma once

#include "base/time.hpp"
#include "mqtt/identity.hpp"
#include "mqtt/packet.hpp"
#include "sink/sink_row.hpp"
#include "sink/sink_settings.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

class SinkProtocol {
 public:
  // Begins with CONNECT.
  SinkProtocol(const SinkSettings& settings, std::optional<std::string> password, Instant now);

  void on_packet(mqtt::Packet&& packet, Instant now);
  // Once a second or so. `reads`: what the broker sends is read, so its silence means something.
  void tick(Instant now, bool reads);
  void acknowledge(const std::vector<std::uint16_t>& packet_ids);
  // Sends the problem to the broker when it changes, and repeats it. An empty text ends it.
  void report(mqtt::SinkReport kind, std::string_view text);
  void fail(std::string reason);

  std::vector<mqtt::Packet> take_packets();
  std::vector<SinkRow> take_rows();
  std::vector<std::string> take_warnings();  // Sentences for the log.
  // Why the connection has to end, as a clause; empty as long as it goes on.
  [[nodiscard]] const std::string& end() const { return end_; }
  // It ends in this way each time, until a setting changes.
  [[nodiscard]] bool was_refused() const { return refused_; }
  [[nodiscard]] bool is_serving() const { return phase_ == Phase::serving && end_.empty(); }
  // Returns the first filter that the broker refuses, with the reason; empty: there is none.
  [[nodiscard]] const std::string& unsubscribed() const {
    return reports_[static_cast<std::size_t>(mqtt::SinkReport::unsubscribed)];
  }

 private:
  enum class Phase : std::uint8_t { connecting, subscribing, serving };

  void on_connack(const mqtt::Connack& packet);
  void on_suback(const mqtt::SubscriptionAck& packet);
  void on_publish(mqtt::Publish&& packet);
  void subscribe();
  void send_report(std::size_t kind);

  const SinkSettings& settings_;
  const Instant begun_at_;
  Phase phase_ = Phase::connecting;
  std::vector<mqtt::Packet> packets_;
  std::vector<SinkRow> rows_;
  std::vector<std::string> warnings_;
  std::string end_;
  bool refused_ = false;
  std::vector<std::string> ungranted_;  // The filters that are not granted with QoS 1 yet.
  // Ticks, not the wall clock, which may be set back.
  std::uint32_t ticks_ = 0;
  std::uint32_t subscribe_in_ = 0;     // Ticks until the next SUBSCRIBE; 0: none is planned.
  std::uint32_t subscribe_pause_ = 0;  // The last value that subscribe_in_ was set to.
  bool may_report_ = false;            // The broker accepts reports.
  std::array<std::string, mqtt::kSinkReports.size()> reports_;  // By SinkReport.
  Instant received_at_;
  Instant pinged_at_;
  std::int64_t last_id_ = INT64_MIN;  // That a message of QoS 0 got here.
};

}  // namespace tandemq
