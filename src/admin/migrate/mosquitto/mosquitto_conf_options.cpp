#include "admin/migrate/mosquitto/mosquitto_conf_options.hpp"

#include <algorithm>
#include <iterator>

namespace tandemq {
namespace {

using Kind = MosquittoNote::Kind;
using Option = MosquittoOption;
using Scope = MosquittoOption::Scope;
using Value = MosquittoOption::Value;

constexpr std::uint64_t kNoLimitU16 = 65'535;
constexpr std::uint64_t kNoLimitU32 = 0xFFFF'FFFF;
constexpr std::uint64_t kNoLimitBytes = 1'099'511'627'776;
constexpr std::uint64_t kNoLimitPacket = 268'435'460;

constexpr std::string_view kDurable =
    "not needed, acknowledged messages are already on disk; see store.sync.";
constexpr std::string_view kLog =
    "not needed, the log goes to the standard error output and from there to systemd's journal; "
    "see log.level.";
constexpr std::string_view kSystemd = "not needed, the package's systemd unit handles it.";
constexpr std::string_view kHeaderLimit =
    "a WebSocket handshake is limited to 8 KB, including cookies.";
constexpr std::string_view kDropsForV3 =
    "an MQTT 3 client that breaks this limit stays connected, and its message or will is dropped "
    "and logged. To disconnect such clients, set mqtt.refused_publish = close.";
constexpr std::string_view kInternal =
    "not needed, it has no equivalent and nothing depends on it.";
constexpr std::string_view kBridgeCiphers =
    "the bridge offers the default ciphers of OpenSSL. Restrict them at the other site.";
constexpr std::string_view kBridgeTimeouts =
    "the bridge ends a connection after 1.5 times keep_alive_s without a byte, or 60 s without an "
    "acknowledgement.";
constexpr std::string_view kBridgeRights =
    "the access rules of this broker do not apply to a bridge. Only its topic lines limit it.";

constexpr Option copied(std::string_view name, Scope scope, Value value, std::string_view key,
                        std::uint64_t zero_means = 0) {
  return {name, scope, value, key, zero_means, {}};
}
constexpr Option advised(std::string_view name, std::string_view advice,
                         Kind kind = Kind::not_needed, Scope scope = Scope::global) {
  return {name, scope, Value::word, {}, 0, advice, kind};
}
// Returns the row of an option that a translator looks up by name.
constexpr Option custom(std::string_view name, Scope scope, Value value = Value::text) {
  return {name, scope, value, {}, 0, {}};
}
constexpr Option bridge_advice(std::string_view name, std::string_view advice,
                               Kind kind = Kind::not_needed) {
  return advised(name, advice, kind, Scope::bridge);
}
constexpr Option unless(std::string_view harmless, Option option) {
  option.harmless = harmless;
  if (harmless == "false") option.value = Value::flag;
  return option;
}
// Adds a note to an option that is translated, but not exactly.
constexpr Option noted(Option option, std::string_view difference, std::string_view harmless = {}) {
  option.advice = difference;
  option.kind = Kind::differs;
  option.harmless = harmless;
  return option;
}
constexpr Option since_2_1(Option option) {
  option.is_2_1 = true;
  return option;
}

constexpr Option kOptions[] = {
    noted(copied("max_keepalive", Scope::global, Value::number, "limits.max_keepalive_s",
                 kNoLimitU16),
          "an MQTT 3 client with a longer Keep Alive is accepted. Mosquitto 2.0.12 and later "
          "refuse such a client.",
          "0"),
    copied("max_queued_messages", Scope::global, Value::number, "limits.max_queued_messages",
           kNoLimitU32),
    noted(copied("max_queued_bytes", Scope::global, Value::number, "limits.max_queued_bytes",
                 kNoLimitBytes),
          "Mosquitto counted only payloads. Topics and properties count too now, so a queue holds "
          "fewer messages.",
          "0"),
    noted(copied("max_packet_size", Scope::global, Value::number, "limits.max_packet_size",
                 kNoLimitPacket),
          kDropsForV3),
    noted(copied("message_size_limit", Scope::global, Value::number, "limits.max_payload_size"),
          "a larger message is refused with 0x99, not 0x95. An MQTT 3 client with a larger will is "
          "accepted without its will.",
          "0"),
    copied("queue_qos0_messages", Scope::global, Value::flag, "mqtt.queue_qos0"),
    noted(copied("retain_available", Scope::global, Value::flag, "mqtt.retain_available"),
          kDropsForV3, "true"),
    since_2_1(noted(
        copied("global_max_clients", Scope::global, Value::number, "limits.max_sessions"),
        "only persistent sessions count. limits.max_connections limits the other clients.", "-1")),
    copied("sys_interval", Scope::global, Value::number, "mqtt.sys_interval_s"),
    since_2_1(
        copied("global_max_connections", Scope::global, Value::number, "limits.max_connections")),

    noted(custom("max_inflight_messages", Scope::global, Value::number),
          "the limit also applies to an MQTT 5 client that asks for a larger window.", "0"),
    custom("allow_zero_length_clientid", Scope::security, Value::flag),
    custom("password_file", Scope::security),
    custom("acl_file", Scope::security),
    custom("allow_anonymous", Scope::security, Value::flag),
    since_2_1(custom("listener_allow_anonymous", Scope::listener, Value::flag)),
    custom("per_listener_settings", Scope::global, Value::flag),
    custom("persistence", Scope::global, Value::flag),
    custom("persistence_file", Scope::global),
    custom("persistence_location", Scope::global),
    custom("persistent_client_expiration", Scope::global, Value::word),
    custom("clientid_prefixes", Scope::global),
    custom("log_type", Scope::global),
    custom("port", Scope::listener, Value::number),
    custom("bind_address", Scope::listener),
    custom("bind_interface", Scope::listener),
    custom("socket_domain", Scope::listener, Value::word),
    custom("protocol", Scope::listener, Value::word),
    custom("use_username_as_clientid", Scope::listener, Value::flag),
    noted(custom("mount_point", Scope::listener),
          "clients receive topics without the prefix, which Mosquitto 2.0.11 failed to remove."),
    custom("max_connections", Scope::listener, Value::number),
    noted(custom("max_qos", Scope::listener, Value::number), kDropsForV3, "2"),
    custom("max_topic_alias", Scope::listener, Value::number),
    since_2_1(custom("accept_protocol_versions", Scope::listener)),
    since_2_1(custom("enable_proxy_protocol", Scope::listener, Value::number)),
    since_2_1(custom("proxy_protocol_v2_require_tls", Scope::listener, Value::flag)),
    since_2_1(custom("websockets_origin", Scope::listener)),

    custom("cafile", Scope::listener),
    custom("capath", Scope::listener),
    custom("certfile", Scope::listener),
    custom("keyfile", Scope::listener),
    custom("crlfile", Scope::listener),
    custom("ciphers", Scope::listener),
    custom("ciphers_tls1.3", Scope::listener),
    advised("dhparamfile", "not needed, OpenSSL chooses the parameters.", Kind::not_needed,
            Scope::listener),
    custom("require_certificate", Scope::listener, Value::flag),
    custom("tls_engine", Scope::listener),
    custom("tls_engine_kpass_sha1", Scope::listener),
    custom("tls_keyform", Scope::listener),
    custom("tls_version", Scope::listener),
    custom("use_identity_as_username", Scope::listener, Value::flag),
    custom("use_subject_as_username", Scope::listener, Value::flag),
    custom("psk_hint", Scope::listener),
    custom("psk_file", Scope::security),
    since_2_1(advised("disable_client_cert_date_checks",
                      "clients whose certificate has expired are refused here. Renew it.",
                      Kind::differs, Scope::listener)),

    advised("autosave_interval", kDurable),
    advised("autosave_on_changes", kDurable),
    advised("log_dest", kLog),
    advised("log_facility", kLog),
    advised("log_timestamp", kLog),
    advised("log_timestamp_format", kLog),
    advised("connection_messages", kLog),
    advised("websockets_log_level", kLog),
    advised("websockets_headers_size", kHeaderLimit, Kind::differs),
    advised("pid_file", kSystemd),
    advised("user", kSystemd),
    advised("auth_plugin_deny_special_chars", kInternal),
    since_2_1(custom("max_topic_alias_broker", Scope::listener, Value::number)),
    since_2_1(advised("packet_buffer_size", kHeaderLimit, Kind::differs)),
    since_2_1(unless("false", advised("enable_control_api",
                                      "the topic $CONTROL/broker/v1 is not served. Use tandemqctl.",
                                      Kind::left_out))),
    advised("retry_interval", kInternal),
    advised("http_dir", "no files are served over HTTP. A web server can do that.", Kind::left_out,
            Scope::listener),
    advised(
        "allow_duplicate_messages",
        "a client with subscriptions that overlap gets a message once, with all its subscription "
        "identifiers.",
        Kind::differs),
    advised("auto_id_prefix", "the client ids that the broker chooses begin with 'auto-'.",
            Kind::differs, Scope::security),
    since_2_1(advised("listener_auto_id_prefix",
                      "the client ids that the broker chooses begin with 'auto-'.", Kind::differs,
                      Scope::listener)),
    unless("false",
           advised("check_retain_source",
                   "a retained message is also sent if its publisher has lost the right "
                   "to publish it. Remove such messages with 'tandemqctl retained delete'.",
                   Kind::differs)),
    advised("max_inflight_bytes", "messages in flight are counted, see limits.max_inflight.",
            Kind::differs),
    since_2_1(advised("retain_expiry_interval", "not needed, expired messages are removed.")),
    advised(
        "memory_limit",
        "see memory.message_cache_bytes, and MemoryMax= of the systemd service for a hard limit.",
        Kind::differs),
    custom("set_tcp_nodelay", Scope::global, Value::flag),
    advised("upgrade_outgoing_qos",
            "a message is never sent with a higher QoS than it was published with.", Kind::differs),

    custom("connection", Scope::bridge, Value::word),
    custom("address", Scope::bridge),
    custom("addresses", Scope::bridge),
    custom("bridge_alpn", Scope::bridge),
    custom("bridge_cafile", Scope::bridge),
    custom("bridge_capath", Scope::bridge),
    custom("bridge_certfile", Scope::bridge),
    custom("bridge_identity", Scope::bridge),
    custom("bridge_insecure", Scope::bridge, Value::flag),
    custom("bridge_keyfile", Scope::bridge),
    custom("bridge_max_packet_size", Scope::bridge, Value::number),
    custom("bridge_outgoing_retain", Scope::bridge, Value::flag),
    custom("bridge_protocol_version", Scope::bridge, Value::word),
    custom("bridge_psk", Scope::bridge),
    custom("bridge_require_ocsp", Scope::bridge, Value::flag),
    since_2_1(custom("bridge_session_expiry_interval", Scope::bridge, Value::number)),
    since_2_1(custom("bridge_tls_use_os_certs", Scope::bridge, Value::flag)),
    custom("cleansession", Scope::bridge, Value::flag),
    custom("clientid", Scope::bridge),
    custom("keepalive_interval", Scope::bridge, Value::number),
    custom("local_cleansession", Scope::bridge, Value::flag),
    custom("local_clientid", Scope::bridge),
    custom("notification_topic", Scope::bridge),
    custom("notifications", Scope::bridge, Value::flag),
    custom("notifications_local_only", Scope::bridge, Value::flag),
    custom("password", Scope::bridge),
    custom("remote_clientid", Scope::bridge),
    custom("remote_password", Scope::bridge),
    custom("remote_username", Scope::bridge),
    custom("round_robin", Scope::bridge, Value::flag),
    custom("topic", Scope::bridge),
    custom("try_private", Scope::bridge, Value::flag),
    custom("username", Scope::bridge),
    bridge_advice("bridge_bind_address",
                  "the routing table selects the source address; in a pair, both nodes need a "
                  "route to the other site.",
                  Kind::left_out),
    unless(
        "tlsv1.2",
        bridge_advice(
            "bridge_tls_version",
            "the bridge uses TLS 1.3 if the other site offers it, and otherwise TLS 1.2. Set the "
            "lowest version at the other site.",
            Kind::left_out)),
    since_2_1(bridge_advice("bridge_ciphers", kBridgeCiphers, Kind::left_out)),
    since_2_1(bridge_advice("bridge_ciphers_tls1.3", kBridgeCiphers, Kind::left_out)),
    since_2_1(bridge_advice("bridge_tcp_keepalive", kBridgeTimeouts, Kind::differs)),
    since_2_1(bridge_advice("bridge_tcp_user_timeout", kBridgeTimeouts, Kind::differs)),
    bridge_advice("local_password", kBridgeRights, Kind::differs),
    bridge_advice("local_username", kBridgeRights, Kind::differs),
    bridge_advice("restart_timeout", "the pause before the next attempt grows, up to a minute.",
                  Kind::differs),
    unless(
        "automatic",
        bridge_advice("start_type", "a bridge is always connected; see 'tandemqctl bridge pause'.",
                      Kind::differs)),
    bridge_advice("idle_timeout", "not needed, a bridge is always connected."),
    bridge_advice("threshold", "not needed, a bridge is always connected."),
    bridge_advice("bridge_attempt_unsubscribe",
                  "not needed, a bridge remembers its subscriptions."),
    since_2_1(bridge_advice("bridge_max_topic_alias",
                            "a bridge uses no topic aliases, so each message has its whole topic.",
                            Kind::differs)),
    since_2_1(bridge_advice("bridge_receive_maximum",
                            "the other site may send a bridge 1,000 unacknowledged messages.",
                            Kind::differs)),
    since_2_1(
        bridge_advice("bridge_reload_type", "not needed, a changed bridge reconnects at once.")),
};

}  // namespace

std::span<const MosquittoOption> mosquitto_options() {
  return kOptions;
}

const MosquittoOption* find_mosquitto_option(std::string_view name) {
  const auto* found = std::ranges::find(kOptions, name, &Option::name);
  return found == std::end(kOptions) ? nullptr : found;
}

}  // namespace tandemq
