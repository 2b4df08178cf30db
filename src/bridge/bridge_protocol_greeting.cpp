// The part of BridgeProtocol that sends CONNECT to each broker and interprets the remote CONNACK.
#include "base/fmt.hpp"
#include "bridge/bridge_echoes.hpp"
#include "bridge/bridge_protocol.hpp"
#include "bridge/bridge_suspects.hpp"
#include "bridge/bridge_topics.hpp"
#include "mqtt/via.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace tandemq {
namespace {

using mqtt::PropertyId;
using mqtt::ReasonCode;

constexpr std::uint16_t kReceiveMaximum = 1'000;  // High, because the sender is a whole site.
constexpr std::uint16_t kAheadMax = 1'000;  // The most messages that wait for room in the window.
constexpr std::uint16_t kMosquittoInflightMax = 20;  // The default of max_inflight_messages.

BridgeProtocol::End::Kind kind_of(ReasonCode reason) {
  using Kind = BridgeProtocol::End::Kind;
  switch (reason) {
    case ReasonCode::unsupported_protocol_version:
    case ReasonCode::malformed_packet:
    case ReasonCode::protocol_error:
    case ReasonCode::implementation_specific_error:
      return Kind::other_version;
    case ReasonCode::client_identifier_not_valid:
    case ReasonCode::bad_user_name_or_password:
    case ReasonCode::not_authorized:
    case ReasonCode::banned:
    case ReasonCode::bad_authentication_method:
      return Kind::refused;
    default:
      return Kind::lost;
  }
}

std::unique_ptr<mqtt::Will> state_will(const std::string& topic, bool retain) {
  if (topic.empty()) return nullptr;
  return std::make_unique<mqtt::Will>(mqtt::Will{mqtt::QoS::at_most_once, retain, topic, "0", {}});
}

}  // namespace

void announce_bridge(mqtt::Connect& connect, const std::string& name) {
  connect.bridge = connect.version != mqtt::Version::v5;
  if (!connect.bridge) connect.properties.add_user(mqtt::kBridgeProperty, name);
}

// In MQTT 3, Clean Session also discards the new session at disconnect. A new bridge therefore uses
// a separate connection to remove any old session under its client id.
bool BridgeProtocol::is_probe() const {
  const bool is_new = !joined_ && !settings_.resume && is_persistent();
  return options_.only_probes || (is_new && !is_v5() && !options_.was_probed);
}

void BridgeProtocol::send_connect() {
  mqtt::Connect connect;
  connect.version = options_.dialect.version;
  if (options_.dialect.announces_bridge) announce_bridge(connect, settings_.name);
  connect.clean_start =
      !is_persistent() || (!joined_ && !settings_.resume && (is_v5() || is_probe()));
  connect.keep_alive_s = settings_.keep_alive_s;
  connect.client_id = settings_.client_id;
  if (!is_probe() && settings_.has_remote_state())
    connect.will = state_will(settings_.state_topic, settings_.retain && options_.retains_will);
  if (!settings_.user.empty()) connect.user_name = settings_.user;
  connect.password = options_.password;
  connect.properties.add(PropertyId::session_expiry_interval,
                         settings_.clean_session ? 0 : settings_.session_expiry_s);
  connect.properties.add(PropertyId::receive_maximum, std::uint32_t{kReceiveMaximum});
  connect.properties.add(PropertyId::maximum_packet_size, options_.packet_size_max);
  packets_.remote.emplace_back(std::move(connect));
}

void BridgeProtocol::on_connack(const mqtt::Connack& packet) {
  if (packet.reason != ReasonCode::success) {
    const End::Kind kind = kind_of(packet.reason);
    finish(kind, fmt::format("it refuses the connection: {}{}", name(packet.reason),
                             kind == End::Kind::refused
                                 ? "; check user, password_file and client_id of the bridge"
                                 : ""));
    end_->reason_code = packet.reason;
    return record_server_reference(packet.properties);
  }
  phase_ = Phase::joining;
  read_limits(packet.properties);
  session_present_ = packet.session_present && !options_.after_loss;
  loss_reported_ = packet.session_present && options_.loss_reported;
  if (is_probe()) return finish(End::Kind::probed, "it connects again");
  is_first_acceptance_ = !joined_ && !settings_.clean_session;
  update_session_flag();
  // A broker that has lost the session may have been upgraded, so its QoS 2 gets another chance.
  if (!is_v5() && !has_lost_session_ && session_.filters.contains(client_of(settings_) + "/qos1"))
    disable_qos2();
  if (session_flag_ == SessionFlag::checking) return join();
  compare();
}

void BridgeProtocol::read_limits(const mqtt::Properties& properties) {
  const auto number = [&properties](PropertyId id, std::uint32_t absent) {
    return properties.number(id).value_or(absent);
  };
  limits_.session_expiry_s = number(PropertyId::session_expiry_interval, UINT32_MAX);
  limits_.subscription_qos_max =
      std::min(settings_.max_qos, static_cast<std::uint8_t>(number(PropertyId::maximum_qos, 2)));
  // A session that ends with the connection could lose a message in its QoS 2 handshake.
  const bool lacks_qos2 = settings_.clean_session ||
                          (is_persistent() && limits_.session_expiry_s == 0) ||
                          (options_.suspects != nullptr && options_.suspects->lacks_qos2());
  limits_.qos_max = std::min<std::uint8_t>(limits_.subscription_qos_max, lacks_qos2 ? 1 : 2);
  limits_.wildcards = number(PropertyId::wildcard_subscription_available, 1) == 1;
  limits_.shared_subscriptions = number(PropertyId::shared_subscription_available, 1) == 1;
  limits_.retains = settings_.retain && number(PropertyId::retain_available, 1) == 1;
  limits_.subscription_ids =
      is_v5() && number(PropertyId::subscription_identifier_available, 1) == 1;
  full_window_ = static_cast<std::uint16_t>(std::min<std::uint32_t>(
      settings_.max_inflight, number(PropertyId::receive_maximum, UINT16_MAX)));
  // Mosquitto cannot refuse a message in MQTT 3, and drops those of QoS 2 beyond its limit.
  const auto sends_qos2 = [](const BridgeTopic& row) { return goes_out(row) && row.qos == 2; };
  if (!is_v5() && limits_.qos_max == 2 && std::ranges::any_of(settings_.topics, sends_qos2))
    full_window_ = std::min(full_window_, kMosquittoInflightMax);
  limits_.window = std::min(limits_.window, full_window_);
  limits_.keep_alive_s =
      static_cast<std::uint16_t>(number(PropertyId::server_keep_alive, limits_.keep_alive_s));
  limits_.packet_size_max =
      std::min(settings_.max_packet_size, number(PropertyId::maximum_packet_size, UINT32_MAX));
  if (is_v5() || options_.echoes == nullptr) return;
  options_.echoes->connect(!options_.dialect.announces_bridge);
  limits_.lacks_bridge_flag = options_.echoes->is_active();
}

void BridgeProtocol::update_session_flag() {
  if (session_present_) {
    has_lost_session_ = session_flag_ == SessionFlag::checking;
    session_flag_ = SessionFlag::reliable;
  } else if (joined_ && !settings_.clean_session) {
    has_lost_session_ = session_flag_ == SessionFlag::reliable;
    if (!has_lost_session_)
      session_flag_ =
          session_flag_ == SessionFlag::unknown ? SessionFlag::checking : SessionFlag::useless;
  }
  limits_.hides_session = session_flag_ == SessionFlag::useless;
  if (has_lost_session_)
    warnings_.emplace_back(
        "the other site has forgotten the session: messages that waited there are lost, and those "
        "that were on their way there may arrive twice");
}

// Limits the QoS to 1. MQTT 3 cannot announce this limit, so a mark stores it for later
// connections, including those after a failover.
void BridgeProtocol::disable_qos2() {
  limits_.qos_max = std::min<std::uint8_t>(limits_.qos_max, 1);
  if (is_v5() || std::exchange(lacks_qos2_, true) || phase_ != Phase::serving) return;
  mqtt::Subscribe mark;
  mark.packet_id = free_packet_id();
  mark.entries.push_back({client_of(settings_) + "/qos1", mqtt::QoS::at_most_once, true, true, 2});
  packets_.local.emplace_back(std::move(mark));
}

void BridgeProtocol::connect_local() {
  if (std::exchange(early_.connected_locally, true)) return;
  mqtt::Connect connect;
  connect.version = mqtt::Version::v5;
  connect.clean_start = false;
  connect.client_id = client_of(settings_);
  connect.will = state_will(settings_.state_topic, true);
  connect.properties.add(PropertyId::session_expiry_interval, UINT32_MAX);
  const std::uint32_t ahead = std::min(full_window_, kAheadMax);
  connect.properties.add(PropertyId::receive_maximum,
                         std::min<std::uint32_t>(full_window_ + ahead, UINT16_MAX));
  // A second report would discard the QoS 2 handshakes of the new session.
  const bool is_new = has_lost_session_ || (!session_present_ && !limits_.hides_session);
  if (is_new && !std::exchange(loss_reported_, true))
    connect.properties.add_user(mqtt::kNewSessionProperty, "");
  packets_.local.emplace_back(std::move(connect));
}

// Publishes with QoS 0, so that a broker without room for the state does not block later messages.
void BridgeProtocol::announce_state() {
  if (settings_.state_topic.empty()) return;
  const auto state = [this](bool retain) {
    mqtt::Publish packet;
    packet.topic = settings_.state_topic;
    packet.payload = "1";
    packet.retain = retain;
    return packet;
  };
  packets_.local.emplace_back(state(true));
  if (!settings_.has_remote_state()) return;
  // A retained "1" would outlast a will that is not retained.
  mqtt::Packet remote = state(limits_.retains && options_.retains_will);
  if (!fits(remote)) return drop(settings_.state_topic, "it is larger than the other site accepts");
  packets_.remote.push_back(std::move(remote));
}

}  // namespace tandemq
