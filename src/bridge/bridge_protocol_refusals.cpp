// The part of BridgeProtocol that deals with a remote broker that stops taking messages, and sends
// the probe messages that BridgeSuspects asks for.
#include "base/fmt.hpp"
#include "bridge/bridge_protocol.hpp"
#include "bridge/bridge_suspects.hpp"
#include "topic/name.hpp"

#include <utility>

namespace tandemq {
namespace {

using mqtt::Ack;
using mqtt::PacketType;
using mqtt::ReasonCode;

constexpr std::size_t kProbeTopicsMax = 4;
constexpr std::size_t kProbeTopicBytesMax = 256;  // The limit of AWS IoT.

bool is_overload(ReasonCode reason) {
  return reason == ReasonCode::quota_exceeded || reason == ReasonCode::message_rate_too_high ||
         reason == ReasonCode::server_busy;
}

// Returns the topics for a probe message, the least intrusive first. A broker that closes the
// connection at any topic outside its access rules needs one within an outgoing line.
std::vector<std::string> probe_topics_of(const BridgeSettings& settings) {
  std::vector<std::string> topics = {"$tandemq/probe"};
  if (settings.has_remote_state()) topics = {settings.state_topic};
  for (const BridgeTopic& row : settings.topics) {
    if (!goes_out(row) || !has_wildcard(row.filter)) continue;
    std::string& topic = topics.emplace_back(row.remote_prefix);
    for (const char character : row.filter)
      topic += character == '+' || character == '#' ? "tandemq-probe" : std::string(1, character);
    if (topic.size() > kProbeTopicBytesMax) topics.pop_back();
    if (topics.size() == kProbeTopicsMax) break;
  }
  return topics;
}

}  // namespace

void BridgeProtocol::on_remote_disconnect(const mqtt::Disconnect& packet) {
  const bool taken_over = packet.reason == ReasonCode::session_taken_over;
  finish(
      End::Kind::lost,
      fmt::format(
          "it ends the connection: {}{}", name(packet.reason),
          taken_over ? fmt::format("; another client has the client id '{}': does the other node "
                                   "of the pair act as primary, too? If not, set another client_id",
                                   settings_.client_id)
                     : ""));
  end_->taken_over = taken_over;
  end_->closed_by_remote = true;
  end_->reason_code = packet.reason;
  end_->over_quota = is_overload(packet.reason);
  end_->denied = last_denied_;
  record_server_reference(packet.properties);
}

// A Mosquitto that was killed restores old QoS 2 messages from disk, which wait for a PUBREL that
// it has already received. They use up its quota until it accepts no message at all, so send those
// PUBRELs again. The connection ends after the PINGRESP, because the refused message may be resent
// only on a new connection.
void BridgeProtocol::on_remote_full(ReasonCode reason) {
  if (!acks_.remote_full_error.empty()) return;
  const std::string error = "it cannot take messages now: " + std::string(name(reason));
  const bool may_be_old = joined_ && reason == ReasonCode::quota_exceeded && limits_.qos_max == 2 &&
                          acks_.count < limits_.window;
  if (!may_be_old) {
    finish(End::Kind::lost, error);
    end_->over_quota = is_overload(reason);
    return;
  }
  acks_.remote_full_error = error;
  for (std::size_t id = 1; id < acks_.ids.size(); ++id)
    if (!acks_.ids[id])
      packets_.remote.emplace_back(Ack{PacketType::pubrel, static_cast<std::uint16_t>(id), {}, {}});
  packets_.remote.emplace_back(mqtt::Ping{PacketType::pingreq});
}

bool BridgeProtocol::awaits_probes(const mqtt::Publish& packet) {
  if (packet.qos == mqtt::QoS::at_most_once) return false;
  if (!probing_.topics.empty()) return probing_.left > 0;
  if (options_.suspects == nullptr || limits_.qos_max == 0) return false;
  probing_.left = options_.suspects->probes_before(packet, !is_v5() && limits_.qos_max == 2);
  if (probing_.left == 0) return false;
  probing_.topics = probe_topics_of(settings_);
  send_probe();
  return true;
}

void BridgeProtocol::send_probe() {
  mqtt::Publish& probe = acks_.waiting.emplace_back();
  probe.qos = mqtt::QoS::at_least_once;
  probe.packet_id = probing_.packet_id = free_packet_id();
  probe.topic = probing_.topics[options_.suspects->probe_topic()];
  probe.payload = "1";  // The state topic has this value already.
  send_waiting();
}

// A denial counts as a pass, because the remote broker has kept the connection.
void BridgeProtocol::on_probe_ack() {
  acks_.open.reset(std::exchange(probing_.packet_id, 0));
  --acks_.missing;
  if (--probing_.left > 0) return send_probe();
  for (mqtt::Publish& packet : std::exchange(probing_.held, {}))
    on_local_publish(std::move(packet));
}

void BridgeProtocol::record_failed_probe() {
  end_->probe_failed = true;
  end_->probe_topics = probing_.topics.size();
  end_->error +=
      "; it takes no probe message either, so all messages stay queued. Check its quota, or set "
      "state_topic to a topic that the bridge may publish to";
}

}  // namespace tandemq
