// SinkProtocol runs one MQTT connection of the sink: it connects with a persistent session,
// subscribes, and acknowledges each message once it is in the database. The broker keeps all
// unacknowledged messages on both nodes, so the sink stores nothing itself.
//
// It subscribes with QoS 1 even to QoS 2 messages, because their identity reveals duplicates. It
// retries refused subscriptions, and reports problems to the broker. Pure: packets and time come
// in, packets and rows go out. Owned by a SinkLink, and used on its thread.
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
  // Queues the CONNECT. `settings` must outlive this object.
  SinkProtocol(const SinkSettings& settings, std::optional<std::string> password, Instant now);

  void on_packet(mqtt::Packet&& packet, Instant now);
  // Checks timeouts; call it about once a second. `reads` says whether the connection is being
  // read, because only then does silence indicate a failure.
  void tick(Instant now, bool reads);
  void acknowledge(const std::vector<std::uint16_t>& packet_ids);
  // Sends a problem to the broker when it changes, and then periodically. An empty text clears it.
  void report(mqtt::SinkReport kind, std::string_view text);
  void fail(std::string reason);

  std::vector<mqtt::Packet> take_packets();
  std::vector<SinkRow> take_rows();
  std::vector<std::string> take_warnings();  // Returns new messages for the log.
  // Returns why the connection must end, or an empty text while it continues.
  [[nodiscard]] const std::string& end() const { return end_; }
  // Returns whether connections will keep failing this way until a setting changes.
  [[nodiscard]] bool was_refused() const { return refused_; }
  [[nodiscard]] bool is_serving() const { return phase_ == Phase::serving && end_.empty(); }
  // Returns the first filter that the broker refuses and the reason, or an empty text.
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
  // Times are counted in ticks, because the wall clock may be set back.
  std::uint32_t ticks_ = 0;
  std::uint32_t subscribe_in_ = 0;     // The ticks until the next SUBSCRIBE; 0 if none is due.
  std::uint32_t subscribe_pause_ = 0;  // The last value that subscribe_in_ was set to.
  bool may_report_ = false;            // Whether the broker accepts reports.
  std::array<std::string, mqtt::kSinkReports.size()> reports_;  // Indexed by SinkReport.
  Instant received_at_;
  Instant pinged_at_;
  std::int64_t last_id_ = INT64_MIN;  // The last id that was made up for a QoS 0 message.
};

}  // namespace tandemq
