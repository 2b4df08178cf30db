#include "bridge/bridge_protocol.hpp"

#include "base/shell_word.hpp"
#include "bridge/bridge_echoes.hpp"
#include "bridge/bridge_suspects.hpp"
#include "bridge/bridge_topics.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace tandemq {
namespace {

using mqtt::Ack;
using mqtt::PacketType;
using mqtt::PropertyId;
using mqtt::QoS;
using mqtt::ReasonCode;

constexpr std::size_t kQuotedMax = 200;  // Bytes of a text from outside, in logs and reports.

// The same message may be taken later.
bool is_for_now(ReasonCode reason) {
  return reason == ReasonCode::unspecified_error ||
         reason == ReasonCode::implementation_specific_error ||
         reason == ReasonCode::quota_exceeded;
}

// What belongs to one connection alone [MQTT-3.3.4-6].
void keep_forwarded(mqtt::Properties& properties) {
  const auto is_ours = [](const mqtt::Property& one) {
    return one.id == PropertyId::subscription_identifier || one.id == PropertyId::topic_alias;
  };
  const auto& list = properties.list();
  if (std::none_of(list.begin(), list.end(), is_ours)) return;
  mqtt::Properties kept;
  for (const mqtt::Property& one : list)
    if (!is_ours(one)) kept.add(one);
  properties = std::move(kept);
}

// Returns the bytes of the whole packet. Unlike encoding, it works for a packet of any size.
std::size_t size_on_wire(const mqtt::Publish& packet, mqtt::Version version) {
  const auto with_length = [](std::size_t size) {
    return size + variable_u32_size(
                      static_cast<std::uint32_t>(std::min<std::size_t>(size, kVariableU32Max)));
  };
  std::size_t body = 2 + packet.topic.size() + packet.payload.size();
  if (packet.qos != QoS::at_most_once) body += 2;
  if (version == mqtt::Version::v5) body += with_length(properties_size(packet.properties));
  return 1 + with_length(body);
}

std::string shortened(std::string_view text) {
  if (text.size() <= kQuotedMax) return std::string(text);
  std::size_t size = kQuotedMax;
  while (size > 0 && (static_cast<unsigned char>(text[size]) & 0xC0U) == 0x80U) --size;  // UTF-8.
  return std::string(text.substr(0, size)) + "...";
}

}  // namespace

std::string client_of(const BridgeSettings& settings) {
  return std::string(kBridgePrefix) + settings.name;
}

std::vector<mqtt::SubscribeEntry> subscriptions_here(const BridgeSettings& settings) {
  std::vector<mqtt::SubscribeEntry> wanted;
  std::set<std::string, std::less<>> filters;
  for (const BridgeTopic& row : settings.topics)
    if (const std::string filter = row.here + row.filter;
        goes_out(row) && filters.insert(filter).second)
      wanted.push_back({filter, static_cast<QoS>(row.qos), true, true, 0});
  return wanted;
}

BridgeProtocol::BridgeProtocol(const BridgeSettings& settings, BridgeGreeting greeting,
                               BridgeSession session, Instant now)
    : settings_(settings),
      greeting_(std::move(greeting)),
      session_(std::move(session)),
      joined_(session_.filters.contains(client_of(settings) + "/joined")),
      session_flag_(greeting_.session_flag),
      denied_(greeting_.denied),
      denied_at_(now),
      begun_at_(now),
      now_(now),
      heard_at_(now),
      message_at_(now),
      backlog_at_(now),
      pinged_at_(now) {
  answers_.at = now;
  for (const std::uint16_t id : session_.packet_ids) answers_.ids.set(id);
  limits_.window = std::min(settings.window, greeting_.window);
  limits_.keep_alive_s = settings.keep_alive_s;
  greet();
}

BridgeProtocol::Packets BridgeProtocol::take_packets() {
  return std::exchange(packets_, {});
}

std::vector<std::string> BridgeProtocol::take_warnings() {
  return std::exchange(warnings_, {});
}

std::vector<BridgeProtocol::Dropped> BridgeProtocol::take_dropped() {
  return std::exchange(dropped_, {});
}

void BridgeProtocol::drop(std::string_view topic, std::string_view why) {
  ++counts_.dropped;
  auto same = std::ranges::find(dropped_, why, &Dropped::why);
  if (same == dropped_.end()) same = dropped_.insert(same, {why, {}, 0});
  same->topic = shortened(topic);
  ++same->count;
  warn(fmt::format("a message of '{}' is dropped: {}", same->topic, why));
}

void BridgeProtocol::set_congested(bool congested) {
  congested_ = congested;
  send_behind();
}

void BridgeProtocol::finish(End::Kind kind, std::string why) {
  if (end_) return;
  End end;
  end.kind = kind;
  end.why = std::move(why);
  end.unanswered = answers_.missing;
  end.found_no_session = joined_ && (has_lost_session_ || !session_present_) &&
                         phase_ != Phase::serving && kind != End::Kind::checked;
  if (answers_.missing == 1 && answers_.open[answers_.last_id])
    end.only_unanswered = answers_.last_id;
  end.proved = answers_.count >= limits_.window || counts_.received > 0;
  end.stuck = answers_.missing > 0 && answers_.count < limits_.window && answers_.no_room.empty() &&
              no_room_here_.empty();
  end_ = std::move(end);
  // Without DISCONNECT the other site publishes the will, which is the state "0".
  const bool leaves_will = phase_ == Phase::serving && !settings_.state_topic.empty();
  if (phase_ != Phase::greeting && !leaves_will) packets_.there.emplace_back(mqtt::Disconnect{});
}

void BridgeProtocol::fail(std::string why) {
  finish(End::Kind::lost, std::move(why));
}

// Old brokers do so, without a word, if they do not know the version.
void BridgeProtocol::closed_there(std::string why) {
  if (end_) return;
  finish(phase_ == Phase::greeting ? End::Kind::other_version : End::Kind::lost, std::move(why));
  end_->closed_there = true;
  end_->denied = last_denied_;
}

void BridgeProtocol::warn(std::string text) {
  if (now_ - warned_at_ < 1s) return;
  warned_at_ = now_;
  warnings_.push_back(std::move(text));
}

// The broker here chooses those of messages, from 1 on.
std::uint16_t BridgeProtocol::free_packet_id() {
  do {
    --last_packet_id_;
  } while (last_packet_id_ == 0 || session_.packet_ids.contains(last_packet_id_) ||
           answers_.open[last_packet_id_]);
  return last_packet_id_;
}

// ---------------------------------------------------------------- packets of the other site

void BridgeProtocol::from_there(mqtt::Packet&& packet, Instant now) {
  if (end_) return;
  now_ = heard_at_ = now;
  if (const auto* disconnect = std::get_if<mqtt::Disconnect>(&packet))
    return take_goodbye(*disconnect);
  last_denied_.clear();
  if (const auto* message = std::get_if<mqtt::Publish>(&packet); message && was_greeted()) {
    checks_silence_ = now - message_at_ < kSilence;
    message_at_ = now;
    if (message->qos != QoS::at_most_once) backlog_at_ = now;
    if (session_flag_ != SessionFlag::checking && is_own(*message))
      return acknowledge_there(*message);
  }
  if (std::holds_alternative<mqtt::Ping>(packet) && !answers_.pings.empty()) {
    answers_.answered_ping = answers_.pings.front();
    answers_.pings.pop_front();
  }
  if (phase_ == Phase::serving) return take_serving(std::move(packet));
  if (phase_ == Phase::joining) return take_joining(std::move(packet));
  if (phase_ == Phase::comparing) return take_comparing(std::move(packet));
  const auto* connack = std::get_if<mqtt::Connack>(&packet);
  if (connack == nullptr) return finish(End::Kind::lost, "it does not answer CONNECT with CONNACK");
  take_connack(*connack);
}

// Returns true for a message that this site has already, because it came from here or was compared.
bool BridgeProtocol::is_own(const mqtt::Publish& packet) {
  if (is_v5() || (phase_ == Phase::comparing && packet.retain)) return false;
  if (packet.retain && compare_.repeats.erase(BridgeEchoes::digest_of(packet)) > 0) return true;
  // Such a site gets a SUBSCRIBE on each connection, and sets RETAIN only in response to that.
  if (packet.retain && limits_.hides_session && !greeting_.dialect.says_bridge)
    if (const auto topic = topic_here(settings_.topics, packet.topic);
        topic && goes_out(*topic->row))
      return true;
  return greeting_.echoes != nullptr && greeting_.echoes->is_echo(packet);
}

void BridgeProtocol::take_goodbye(const mqtt::Disconnect& packet) {
  const bool taken_over = packet.reason == ReasonCode::session_taken_over;
  finish(End::Kind::lost,
         fmt::format("it ends the connection: {}{}", name(packet.reason),
                     taken_over
                         ? fmt::format("; another client has the client id '{}': does the other "
                                       "node of the pair lead, too? If not, set another client_id",
                                       settings_.client_id)
                         : ""));
  end_->taken_over = taken_over;
  end_->closed_there = true;
  end_->reason = packet.reason;
  end_->denied = last_denied_;
  name_other_server(packet.properties);
}

void BridgeProtocol::name_other_server(const mqtt::Properties& properties) {
  const std::string* const server = properties.text(PropertyId::server_reference);
  if (server == nullptr) return;
  end_->elsewhere = *server;
  end_->why += "; it names the server " + shortened(*server);
}

void BridgeProtocol::take_serving(mqtt::Packet&& packet) {
  if (auto* message = std::get_if<mqtt::Publish>(&packet)) return take_message(std::move(*message));
  if (const auto* suback = std::get_if<mqtt::SubscriptionAck>(&packet)) return take_suback(*suback);
  auto* const ack = std::get_if<Ack>(&packet);
  if (ack == nullptr && !answers_.no_room.empty()) finish(End::Kind::lost, answers_.no_room);
  if (greeting_.suspects != nullptr && std::holds_alternative<mqtt::Ping>(packet))
    greeting_.suspects->note_response(0);
  if (ack == nullptr) return;
  if (ack->type != PacketType::pubrel) return take_answer_there(std::move(*ack));
  packets_.here.emplace_back(Ack{PacketType::pubrel, ack->packet_id, {}, {}});
}

void BridgeProtocol::take_message(mqtt::Publish&& packet) {
  if (!no_room_here_.empty() && packet.qos != QoS::at_most_once) return;  // It waits there.
  if (copies_.is_copy(packet)) return acknowledge_there(packet);
  if (!is_valid_name(packet.topic)) {
    drop(packet.topic, "it came from the other site, and its topic or its properties are invalid");
    return acknowledge_there(packet);
  }
  auto topic = topic_here(settings_.topics, packet.topic);
  keep_forwarded(packet.properties);
  if (topic) packet.topic = std::move(topic->topic);
  if (!topic) {
    drop(packet.topic, "it came from the other site, and no line gives it a name here");
  } else if (packet.too_large) {
    drop(packet.topic, "it came from the other site, and is larger than limits.max_packet_size");
  } else if (size_on_wire(packet, mqtt::Version::v5) > greeting_.bounds.encoded_size) {
    drop(packet.topic, "with the local prefix it exceeds the maximum packet size of MQTT");
  } else {
    // A retained copy would go stale when the demand ends, and replace newer values later.
    if (topic->row->demand) packet.retain = false;
    ++counts_.received;
    packets_.here.emplace_back(std::move(packet));
    return;
  }
  acknowledge_there(packet);  // It could do nothing with an error.
}

// Of a message that this broker does not get. The PUBREL of QoS 2 is answered by the broker.
void BridgeProtocol::acknowledge_there(const mqtt::Publish& packet) {
  if (packet.qos == QoS::at_most_once) return;
  const bool qos2 = packet.qos == QoS::exactly_once;
  packets_.there.emplace_back(
      Ack{qos2 ? PacketType::pubrec : PacketType::puback, packet.packet_id, {}, {}});
}

void BridgeProtocol::take_answer_there(Ack&& packet) {
  // This broker would take a response to a message that has not left yet, and send the next one.
  if (!answers_.open[packet.packet_id]) return;
  if (greeting_.suspects != nullptr) greeting_.suspects->note_response(packet.packet_id);
  if (greeting_.suspects != nullptr && packet.type == PacketType::pubrec)
    greeting_.suspects->note_qos2_taken();
  const bool refused = packet.type != PacketType::pubcomp && is_error(packet.reason);
  if (refused && is_for_now(packet.reason)) return take_no_room(packet.reason);
  if (refused) {
    warn(fmt::format(
        "the other site has refused a message: {}. It is kept: tandemqctl queue peek {}",
        name(packet.reason), shell_argument(client_of(settings_) + "/refused")));
    ++counts_.refused;
  }
  const bool was_lowered = packet.type == PacketType::puback && answers_.qos2[packet.packet_id];
  // RabbitMQ 3 responds to QoS 2 with PUBACK.
  if (was_lowered && (!answers_.lowered[packet.packet_id] ||
                      (greeting_.suspects != nullptr && greeting_.suspects->lacks_qos2())))
    note_lack_of_qos2();
  if (was_lowered) answers_.lowered.set(packet.packet_id);
  if (refused || packet.type != PacketType::pubrec) count_answer(packet.packet_id);
  if (was_lowered) packet.type = PacketType::pubrec;
  ReasonCode reason = refused ? packet.reason : ReasonCode::success;
  if (!mqtt::allowed_in(reason, packet.type)) reason = ReasonCode::unspecified_error;
  Ack answer{packet.type, packet.packet_id, reason, {}};
  if (refused)
    answer.properties.add(PropertyId::reason_string,
                          "the other site refuses it: " + std::string(name(packet.reason)));
  packets_.here.emplace_back(std::move(answer));
}

// A Mosquitto that was killed reads old messages of QoS 2 from its disk, which wait for a PUBREL
// that it has had. They use up its quota, until it takes no message at all. So they get a PUBREL
// again. The connection ends when it has answered: only another one may repeat what was refused.
void BridgeProtocol::take_no_room(ReasonCode reason) {
  if (!answers_.no_room.empty()) return;
  const std::string why = "it cannot take messages now: " + std::string(name(reason));
  const bool may_be_old = joined_ && reason == ReasonCode::quota_exceeded && limits_.qos_max == 2 &&
                          answers_.count < limits_.window;
  if (!may_be_old) return finish(End::Kind::lost, why);
  answers_.no_room = why;
  for (std::size_t id = 1; id < answers_.ids.size(); ++id)
    if (!answers_.ids[id])
      packets_.there.emplace_back(Ack{PacketType::pubrel, static_cast<std::uint16_t>(id), {}, {}});
  packets_.there.emplace_back(mqtt::Ping{PacketType::pingreq});
}

void BridgeProtocol::expect_answer(std::uint16_t packet_id) {
  if (answers_.open[packet_id]) return;
  answers_.open.set(packet_id);
  if (answers_.missing++ == 0) answers_.at = now_;
}

void BridgeProtocol::count_answer(std::uint16_t packet_id) {
  answers_.at = now_;
  ++answers_.count;
  if (answers_.open[packet_id]) --answers_.missing;
  answers_.open.reset(packet_id);
  send_behind();
}

// ---------------------------------------------------------------- packets of this broker

void BridgeProtocol::from_here(mqtt::Packet&& packet) {
  if (end_) return;
  if (auto* message = std::get_if<mqtt::Publish>(&packet)) return send_message(std::move(*message));
  if (auto* ack = std::get_if<Ack>(&packet)) return take_answer_here(std::move(*ack));
  const auto* connack = std::get_if<mqtt::Connack>(&packet);
  if (connack != nullptr && is_error(connack->reason))
    finish(End::Kind::lost, "this broker refuses it: " + std::string(name(connack->reason)));
  if (const auto* disconnect = std::get_if<mqtt::Disconnect>(&packet))
    finish(End::Kind::lost, "this broker ends it: " + std::string(name(disconnect->reason)));
  if (const auto* suback = std::get_if<mqtt::SubscriptionAck>(&packet))
    if (suback->type == PacketType::suback &&
        std::any_of(suback->reasons.begin(), suback->reasons.end(), mqtt::is_error))
      finish(End::Kind::lost, "this broker refuses its subscriptions");
}

std::string_view BridgeProtocol::blocker_of(const mqtt::Publish& packet) {
  if (size_on_wire(packet, greeting_.dialect.version) >
      std::min(limits_.packet_size_max, greeting_.bounds.encoded_size))
    return "it is larger than the other site takes";
  if (greeting_.suspects == nullptr) return {};
  const bool lacked_qos2 = greeting_.suspects->lacks_qos2();
  const std::string_view why =
      greeting_.suspects->check(packet, now_, !is_v5() && limits_.qos_max == 2);
  if (greeting_.suspects->lacks_qos2() != lacked_qos2 && !lacks_qos2_)
    limits_.qos_max = lacked_qos2 ? 2 : 1;
  return why;
}

void BridgeProtocol::reject_here(const mqtt::Publish& packet, std::string_view why) {
  const bool qos2 = packet.qos == QoS::exactly_once;
  const auto type = qos2 ? PacketType::pubrec : PacketType::puback;
  Ack answer{type, packet.packet_id, ReasonCode::topic_name_invalid, {}};
  answer.properties.add(PropertyId::reason_string, std::string(why));
  packets_.here.emplace_back(std::move(answer));
}

void BridgeProtocol::send_message(mqtt::Publish&& packet) {
  if (congested_ && packet.qos == QoS::at_most_once)
    return drop(packet.topic, "it has QoS 0, and the other site reads too slowly");
  auto topic = topic_there(settings_.topics, packet.topic);
  const std::string before = std::exchange(packet.topic, topic ? std::move(topic->topic) : "");
  packet.retain = packet.retain && limits_.retains;
  keep_forwarded(packet.properties);
  const std::string_view blocker =
      topic ? blocker_of(packet) : "no line gives it a name at the other site";
  if (!blocker.empty()) {
    if (packet.qos == QoS::at_most_once) return drop(before, blocker);
    if (topic) ++counts_.refused;
    warn(fmt::format("a message of '{}' is not sent, and kept in '{}/refused': {}",
                     shortened(before), client_of(settings_), blocker));
    return reject_here(packet, blocker);
  }
  if (packet.qos == QoS::at_most_once) return transmit(std::move(packet));
  if (is_idle()) answers_.at = now_;
  answers_.behind.push_back(std::move(packet));
  send_behind();
}

// This broker has committed them already, so that the other site does not wait for its disk.
void BridgeProtocol::send_behind() {
  while (!answers_.behind.empty() && answers_.missing < limits_.window &&
         answers_.no_room.empty() && !congested_ && !end_) {
    mqtt::Publish packet = std::move(answers_.behind.front());
    answers_.behind.pop_front();
    const bool is_qos2 = packet.qos == QoS::exactly_once;
    packet.qos = std::min(packet.qos, static_cast<QoS>(limits_.qos_max));
    answers_.lowered[packet.packet_id] = is_qos2 && packet.qos != QoS::exactly_once;
    if (packet.qos == QoS::at_most_once) {
      packets_.here.emplace_back(Ack{is_qos2 ? PacketType::pubrec : PacketType::puback,
                                     std::exchange(packet.packet_id, 0),
                                     {},
                                     {}});
      packet.dup = false;
      answers_.at = now_;
    } else {
      answers_.qos2[packet.packet_id] = is_qos2;
      answers_.ids.set(packet.packet_id);
      answers_.last_id = packet.packet_id;
      expect_answer(packet.packet_id);
    }
    transmit(std::move(packet));
  }
}

void BridgeProtocol::transmit(mqtt::Publish&& packet) {
  ++counts_.sent;
  message_at_ = now_;
  if (packet.qos == QoS::at_most_once) checks_silence_ = true;
  if (greeting_.suspects != nullptr) greeting_.suspects->note_sent(packet);
  if (!is_v5() && greeting_.echoes != nullptr && topic_here(settings_.topics, packet.topic))
    greeting_.echoes->note_sent(packet);
  packets_.there.emplace_back(std::move(packet));
}

void BridgeProtocol::take_answer_here(Ack&& packet) {
  // The message went out with a lower QoS, so its PUBREL ends here. One from an earlier connection
  // may have had QoS 2, and wait at the other site for this packet.
  const std::uint16_t id = packet.packet_id;
  if (packet.type == PacketType::pubrel && !answers_.open[id] &&
      (limits_.qos_max < 2 || answers_.lowered[id])) {
    packets_.here.emplace_back(Ack{PacketType::pubcomp, id, {}, {}});
    if (!answers_.lowered[id] && !lacks_qos2_)
      packets_.there.emplace_back(Ack{PacketType::pubrel, id, {}, {}});
    return;
  }
  const bool refused = is_error(packet.reason);
  if (refused && is_for_now(packet.reason)) {
    if (no_room_here_.empty()) no_room_at_ = now_;
    no_room_here_ = "this broker has no room now: " + std::string(name(packet.reason));
    return;
  }
  if (refused) ++counts_.dropped;
  if (packet.type == PacketType::pubrel) expect_answer(packet.packet_id);
  packets_.there.emplace_back(Ack{packet.type, packet.packet_id, {}, {}});
}

}  // namespace tandemq
