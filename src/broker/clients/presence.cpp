#include "broker/clients/presence.hpp"

#include "access/digest.hpp"
#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/json.hpp"
#include "base/utf8.hpp"
#include "broker/messages/route.hpp"
#include "broker/telemetry/client_events.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// A review pauses after each page, so that subscribers can keep up.
constexpr std::size_t kPresencePageBytes = 65'536;  // Counts the growth of the record.
constexpr std::size_t kPresencePageChecks = 2'048;
constexpr Milliseconds kPresencePause = 10ms;

// Returns the name as one topic level. A client may disconnect if a topic has a control character
// or a non-character (1.5.4). In UTF-8, each non-character begins with a byte from 0xEF.
std::string event_topic_level(std::string_view text) {
  const auto is_high = [](char c) { return static_cast<unsigned char>(c) >= 0xEFU; };
  const bool is_safe =
      is_mqtt_utf8(text) && !has_control_character(text) && std::ranges::none_of(text, is_high);
  std::string level;
  for (const char c : text.substr(0, kExcerptMax + 1)) {
    const unsigned byte = static_cast<unsigned char>(c);
    const bool is_special = c == '/' || c == '+' || c == '#' || c == '%';
    if (is_special || (!is_safe && (byte < 0x20U || byte >= 0x7FU)))
      level += fmt::format("%{:02X}", byte);
    else
      level += c;
  }
  return excerpt(level);
}

// Returns the JSON members that both events of the connection have, without braces.
std::string presence_members(const Step& step, const Connection& connection, Instant connected_at) {
  const Origin& origin = *connection.origin;
  std::uint16_t port = 0;
  for (const ListenerConfig& listener : step.context.policy.config.listeners)
    if (listener.url == origin.listener.text() && listener.unix_path.empty()) port = listener.port;
  return fmt::format(R"("username":{},"ipaddress":{},"sockport":{},)"
                     R"("proto_name":"{}","proto_ver":{},"connected_at":{})",
                     json_text(connection.user_name),
                     json_text(std::string(host_of(origin.address))), port,
                     connection.version == mqtt::Version::v31 ? "MQIsdp" : "MQTT",
                     static_cast<int>(connection.version), connected_at.ms);
}

void publish_client_event(Step& step, const std::string& client_id, std::string_view event,
                          std::string_view members) {
  Publication publication{std::make_shared<Message>()};
  Message& message = *publication.message;
  message.topic = fmt::format("$SYS/brokers/{}/clients/{}/{}",
                              event_topic_level(step.context.policy.config.cluster_id),
                              event_topic_level(client_id), event);
  message.payload =
      fmt::format(R"({{"clientid":{},{},"ts":{}}})", json_text(client_id), members, step.now.ms);
  message.published_at = step.now;
  message.qos = mqtt::QoS::exactly_once;
  message.awaits_commit = true;
  // Like a will, an event has no publisher that a nearly full disk could refuse.
  message.publisher = kWillOf;
  route(step, publication);
}

// Deletes the note with this key and publishes `disconnected`, if there is such a note.
void end_presence(Step& step, const std::string& key, std::string_view reason) {
  const ConfigPut* const note = step.state.entry_group(EntryGroup::presence_notes).find(key);
  if (note == nullptr) return;
  Reader reader(note->value);
  const std::string client_id(reader.varint_bytes());
  const std::string members = fmt::format(R"({},"reason":"{}","disconnected_at":{})",
                                          reader.varint_bytes(), reason, step.now.ms);
  step.apply(ConfigPut{key, {}});
  publish_client_event(step, client_id, "disconnected", members);
}

// Returns EMQX's word for the reason, where that differs from the timeline's.
std::string presence_reason(std::optional<mqtt::ReasonCode> reason) {
  if (!reason) return "tcp_closed";
  if (reason == mqtt::ReasonCode::keep_alive_timeout) return "keepalive_timeout";
  if (reason == mqtt::ReasonCode::session_taken_over) return "takenover";
  if (reason == mqtt::ReasonCode::administrative_action) return "kicked";
  return closing_code(reason);
}

// Checks one session or one note. Returns false if none is left.
bool review_next_presence(Step& step, PresenceReview& review) {
  if (review.slots_left > 0) {
    Connection* const connection =
        step.context.clients.connections.of(static_cast<SessionId>(--review.slots_left));
    if (connection != nullptr && !connection->announced)
      announce_connected(step, *connection, connection->origin->opened_at);
    return true;
  }
  const ConfigPut* const note =
      step.state.entry_group(EntryGroup::presence_notes).next_after(review.last_key);
  if (note == nullptr) return false;
  review.last_key = note->key;
  // Every connection has been announced by now, so a connected client's note is current.
  if (step.connection_of(Reader(note->value).varint_bytes()) == nullptr)
    end_presence(step, review.last_key, review.reason);
  return true;
}

}  // namespace

void announce_connected(Step& step, Connection& connection, Instant connected_at) {
  if (!step.context.policy.config.mqtt.client_events) return;
  ConfigPut note{client_note_key(EntryGroup::presence_notes, sha256(connection.client_id)), {}};
  end_presence(step, note.key, step.context.presence.reason);
  std::string members = presence_members(step, connection, connected_at);
  Writer writer(note.value);
  writer.varint_bytes(connection.client_id);
  writer.varint_bytes(members);
  step.apply(std::move(note));
  connection.announced = true;
  members += fmt::format(R"(,"connack":0,"keepalive":{},"clean_start":{},"expiry_interval":{})",
                         connection.keep_alive_s, connection.clean_start ? "true" : "false",
                         connection.session_expiry_s);
  publish_client_event(step, connection.client_id, "connected", members);
}

void announce_disconnected(Step& step, const Connection& connection,
                           std::optional<mqtt::ReasonCode> reason) {
  if (connection.announced && step.context.policy.config.mqtt.client_events)
    end_presence(step, client_note_key(EntryGroup::presence_notes, sha256(connection.client_id)),
                 presence_reason(reason));
}

void begin_presence_review(Step& step, std::string_view reason) {
  if (!step.context.policy.config.mqtt.client_events) return;
  const bool has_clients = step.context.clients.connections.size() > 0;
  step.context.presence = {reason, {}, has_clients ? step.state.session_slots() : 0};
  step.watch(step.now, {Due::Kind::presence, 0, {}});
}

void continue_presence_review(Step& step) {
  if (!step.context.policy.config.mqtt.client_events) return;
  const std::size_t full_size = step.effects.record.size() + kPresencePageBytes;
  for (std::size_t checks = 0; checks < kPresencePageChecks; ++checks) {
    if (!review_next_presence(step, step.context.presence)) return;
    if (step.must_yield() || step.effects.record.size() >= full_size) break;
  }
  step.watch(step.now + kPresencePause, {Due::Kind::presence, 0, {}});
}

}  // namespace tandemq
