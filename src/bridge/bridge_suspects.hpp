// BridgeSuspects finds the messages that make the remote broker close the connection. MQTT 3.1.1
// has no other way to refuse a message, and Mosquitto also closes for a topic with too many levels.
//
// Each such disconnect shrinks the window. With a window of 1, a message that is the only one in
// flight at three disconnects in a row is the culprit, and is no longer sent. A broker over its
// quota closes at any message, so probe messages must pass between and after those disconnects.
// For a minute, messages that are unusual in the same way are withheld too, so a thousand of them
// need only one search. Pure. Owned by a BridgeLink, and used on its thread by each BridgeProtocol.
#pragma once

#include "base/time.hpp"
#include "bridge/bridge_protocol.hpp"
#include "mqtt/packet.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace tandemq {

class BridgeSuspects {
 public:
  explicit BridgeSuspects(std::uint16_t window_max);

  // Returns how many probe messages must be acknowledged before check() is called for the message.
  [[nodiscard]] int probes_before(const mqtt::Publish& packet, bool may_lack_qos2) const;
  // Returns the index of the topic for probe messages, which is below End::probe_topics.
  [[nodiscard]] std::size_t probe_topic() const { return probe_topic_; }
  // Returns why the message, which has its remote topic, must be withheld, or an empty text if it
  // may be sent. Set `may_lack_qos2` if the broker cannot announce its limits. A QoS 2 message that
  // caused disconnects is then retried with QoS 1, unless the broker has accepted QoS 2 before.
  std::string_view check(const mqtt::Publish& packet, Instant now, bool may_lack_qos2 = false);
  [[nodiscard]] bool lacks_qos2() const { return lowered_id_ != 0; }
  void record_qos2_accepted() { has_accepted_qos2_ = true; }

  // Records the topic and payload sizes of a message that was sent to the remote broker.
  void record_sent(const mqtt::Publish& packet);
  // Records that a PINGREQ was sent.
  void record_ping();
  // Records an acknowledgement, or a PINGRESP with packet id 0. It proves that the broker has read
  // all earlier packets without disconnecting.
  void record_response(std::uint16_t packet_id);

  // Records the end of a connection that carried messages; `was_stable` means for a minute or more.
  // Returns true if a message may have caused the end, so that the search should continue.
  bool record_end(const BridgeProtocol::End& end, bool was_stable, Instant now);

  // Returns how many messages may be in flight on the next connection.
  [[nodiscard]] std::uint16_t window() const { return window_; }
  // Quadruples the number of messages that may be in flight, up to the maximum.
  void widen_window();

 private:
  // The measures that brokers limit: doubtful characters in the topic (0 or 1), levels, bytes of
  // the topic, and bytes of the payload.
  using Shape = std::array<std::size_t, 4>;
  struct Ban {
    std::size_t from = 0;  // The smallest value of the measure that is not sent.
    Instant until;
  };
  using Bans = std::array<Ban, std::tuple_size_v<Shape>>;
  struct Fence {  // A packet whose response proves that the earlier ones were accepted.
    std::uint16_t packet_id = 0;
    Shape sent{};  // `sent_` when that packet left.
  };

  static Shape shape_of(const mqtt::Publish& packet);
  // Adds a temporary ban to `bans` for the first measure in `shape`, such as the payload size, that
  // exceeds all messages that the broker has accepted. Returns false if no measure does.
  bool ban(Bans& bans, const Shape& shape, Instant now) const;
  [[nodiscard]] bool may_need_qos1(const mqtt::Publish& packet, bool may_lack_qos2) const;
  // Returns true if another topic for probe messages remains to be tried.
  bool record_failed_probe(std::size_t topics);
  void blame_message(const mqtt::Publish& packet, Instant now);

  const std::uint16_t window_max_;
  std::uint16_t window_;
  std::uint16_t suspect_id_ = 0;  // The packet id that has the strikes; 0: none.
  int strikes_ = 0;
  std::uint16_t lowered_id_ = 0;  // The culprit that got the second chance; 0: none.
  bool has_accepted_qos2_ = false;
  std::size_t probe_topic_ = 0;
  int failed_searches_ = 0;      // The searches in a row in which no probe message passed.
  bool message_blamed_ = false;  // Whether the last DISCONNECT named a fault of the message.
  bool topic_blamed_ = false;    // Whether the last DISCONNECT blamed the topic.
  Shape accepted_;               // The maxima that the broker is known to accept.
  Shape sent_{};                 // The maxima sent on this connection.
  Shape sent_qos0_{};            // The maxima of its QoS 0 messages.
  std::optional<Fence> fence_;
  Bans bans_{};
  Bans qos0_bans_{};
  std::map<std::string, Instant, std::less<>> banned_topics_;  // The end of the ban, by topic.
};

}  // namespace tandemq
