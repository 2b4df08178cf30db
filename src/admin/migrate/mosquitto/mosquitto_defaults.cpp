#include "admin/migrate/mosquitto/mosquitto_defaults.hpp"

#include "admin/migrate/mosquitto/mosquitto_conf_options.hpp"
#include "base/fmt.hpp"
#include "config/options/options.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

bool is_set_anywhere(const MosquittoSettings& given, std::string_view option) {
  return given.global.find(option) != nullptr ||
         std::ranges::any_of(given.listeners, [&](const MosquittoListener& listener) {
           return listener.own.find(option) != nullptr;
         });
}

// Returns "key = value".
std::string setting_line(const Config& config, std::string_view key) {
  return fmt::format("{} = {}", key, value_of(config, *find_option(key)));
}

std::vector<std::string> delivery_defaults(const MosquittoSettings& given, const Config& current) {
  std::vector<std::string> texts;
  const auto if_absent = [&](std::string_view option, std::string_view text) {
    if (!is_set_anywhere(given, option)) texts.push_back(fmt::format("{}: {}", option, text));
  };
  if_absent("max_queued_messages",
            fmt::format("Mosquitto queued 1000 messages for a client. Here, {}.",
                        setting_line(current, "limits.max_queued_messages")));
  if (!is_set_anywhere(given, "max_queued_messages"))
    if_absent("max_queued_bytes", fmt::format("Mosquitto had no limit. Here, {}.",
                                              setting_line(current, "limits.max_queued_bytes")));
  if_absent("max_inflight_messages",
            "the window of 20 messages also applies to an MQTT 5 client that asks for more "
            "(limits.max_inflight), and no longer to the messages that clients send.");
  if (!given.is_2_1)
    if_absent("max_packet_size",
              "packets may have any size, as in Mosquitto 2.0. For the default of 2.1, set "
              "limits.max_packet_size = 2000000.");
  if_absent("allow_duplicate_messages",
            "a client with subscriptions that overlap gets a message once, not once for each.");
  if_absent("max_topic_alias",
            "clients with a persistent session are not offered topic aliases, which break Paho "
            "Java at a failover. See the listener parameter offer_topic_aliases.");
  if_absent("max_topic_alias_broker",
            "the broker sends whole topics, like Mosquitto 2.0. For the default of 2.1, add "
            "send_topic_aliases=10 to the listener.");
  if_absent("persistence", "sessions and retained messages always survive a restart.");
  if (given.global.value("sys_interval") != "0")
    texts.emplace_back(
        "Only some of Mosquitto's $SYS topics exist. See docs/reference/metrics.md.");
  texts.push_back(
      fmt::format("When the broker restarts, it publishes only the wills of clients that do not "
                  "return in time ({}).",
                  setting_line(current, "mqtt.will_grace_s")));
  texts.push_back(fmt::format(
      "Some limits are new or lower, such as {}, {} and {}. See docs/reference/limits.md.",
      setting_line(current, "limits.connect_timeout_ms"),
      setting_line(current, "limits.outbox_bytes"), setting_line(current, "limits.max_sessions")));
  return texts;
}

std::vector<std::string> access_defaults(const MosquittoSettings& given, const Config& current) {
  std::vector<std::string> texts;
  const bool has_rules = !given.plugins.empty() || is_set_anywhere(given, "acl_file");
  const bool has_passwords = !given.plugins.empty() || is_set_anywhere(given, "password_file");
  const bool has_users = has_passwords || is_set_anywhere(given, "use_identity_as_username") ||
                         is_set_anywhere(given, "use_subject_as_username");
  if (has_rules && !is_set_anywhere(given, "check_retain_source"))
    texts.push_back(fmt::format("check_retain_source: {}",
                                find_mosquitto_option("check_retain_source")->advice));
  if (has_rules)
    texts.emplace_back(
        "A subscription is refused if the client may read none of its topics. With an ACL file, "
        "Mosquitto granted the subscription and delivered nothing.");
  if (has_users && current.auth.sessions_by_user)
    texts.emplace_back(
        "A client is refused if its client id has a session of another user. To let users take "
        "over each other's sessions, set auth.sessions_by_user = false.");
  if (has_passwords)
    texts.emplace_back(
        "A wrong password is refused with 0x86 (MQTT 3: code 4) and not 0x87 (5), and an address "
        "that sends many is slowed down (auth.max_failures).");
  return texts;
}

}  // namespace

std::map<std::string, std::string, std::less<>> mosquitto_default_settings(
    const MosquittoSettings& given) {
  std::map<std::string, std::string, std::less<>> settings = {
      {"limits.max_inflight", "20"},
      {"limits.max_packet_size", given.is_2_1 ? "2000000" : "268435456"},
      {"queue_full", "drop_newest"},
      // persistent_client_expiration becomes limits.max_session_expiry_s, which covers MQTT 3 too.
      {"limits.session_expiry_v3_s", "0"},
      {"mqtt.allow_control_characters", "false"},
      {"mqtt.check_payload_format", "false"}};
  // A queue must hold the configured number of messages, whatever their size.
  if (is_set_anywhere(given, "max_queued_messages"))
    settings["limits.max_queued_bytes"] =
        std::to_string(find_mosquitto_option("max_queued_bytes")->zero_means);
  return settings;
}

void note_mosquitto_defaults(const MosquittoSettings& given, const Config& current,
                             std::vector<MosquittoNote>& notes) {
  for (const auto describe : {delivery_defaults, access_defaults})
    for (std::string& text : describe(given, current))
      notes.push_back({MosquittoNote::Kind::by_default, std::move(text)});
}

}  // namespace tandemq
