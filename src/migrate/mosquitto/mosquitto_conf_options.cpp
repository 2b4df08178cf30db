#include "migrate/mosquitto/mosquitto_conf_options.hpp"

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
    "not needed, what is acknowledged is on the disk already; see store.sync.";
constexpr std::string_view kLog =
    "not needed, the log goes to the standard error output and from there to systemd's journal; "
    "see log.level.";
constexpr std::string_view kSystemd = "not needed, the service file of the package does it.";
constexpr std::string_view kWebsockets =
    "not needed, a request for a WebSocket has at most 8 KB, and log.level is for all.";
constexpr std::string_view kInside = "not needed, it has no equivalent and nothing depends on it.";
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
                         Kind kind = Kind::not_needed, Scope scope = Scope::everywhere) {
  return {name, scope, Value::word, {}, 0, advice, kind};
}
// An option that a translator reads by its name.
constexpr Option seen(std::string_view name, Scope scope, Value value = Value::text) {
  return {name, scope, value, {}, 0, {}};
}
constexpr Option of_bridge(std::string_view name, std::string_view advice,
                           Kind kind = Kind::not_needed) {
  return advised(name, advice, kind, Scope::bridge);
}
constexpr Option unless(std::string_view harmless, Option option) {
  option.harmless = harmless;
  if (harmless == "false") option.value = Value::flag;
  return option;
}
constexpr Option since_2_1(Option option) {
  option.is_2_1 = true;
  return option;
}

constexpr Option kOptions[] = {
    copied("max_keepalive", Scope::everywhere, Value::number, "limits.max_keepalive_s",
           kNoLimitU16),
    copied("max_queued_messages", Scope::everywhere, Value::number, "limits.max_queued_messages",
           kNoLimitU32),
    copied("max_queued_bytes", Scope::everywhere, Value::number, "limits.max_queued_bytes",
           kNoLimitBytes),
    copied("max_packet_size", Scope::everywhere, Value::number, "limits.max_packet_size",
           kNoLimitPacket),
    copied("queue_qos0_messages", Scope::everywhere, Value::flag, "mqtt.queue_qos0"),
    copied("retain_available", Scope::everywhere, Value::flag, "mqtt.retain_available"),
    copied("sys_interval", Scope::everywhere, Value::number, "mqtt.sys_interval_s"),
    since_2_1(copied("global_max_connections", Scope::everywhere, Value::number,
                     "limits.max_connections")),

    seen("max_inflight_messages", Scope::everywhere, Value::number),
    seen("allow_zero_length_clientid", Scope::security, Value::flag),
    seen("password_file", Scope::security),
    seen("acl_file", Scope::security),
    seen("allow_anonymous", Scope::security, Value::flag),
    since_2_1(seen("listener_allow_anonymous", Scope::listener, Value::flag)),
    seen("per_listener_settings", Scope::everywhere, Value::flag),
    seen("persistence", Scope::everywhere, Value::flag),
    seen("persistence_file", Scope::everywhere),
    seen("persistence_location", Scope::everywhere),
    seen("persistent_client_expiration", Scope::everywhere, Value::word),
    seen("message_size_limit", Scope::everywhere, Value::number),
    seen("clientid_prefixes", Scope::everywhere),
    seen("log_type", Scope::everywhere),
    seen("port", Scope::listener, Value::number),
    seen("bind_address", Scope::listener),
    seen("bind_interface", Scope::listener),
    seen("socket_domain", Scope::listener, Value::word),
    seen("protocol", Scope::listener, Value::word),
    seen("mount_point", Scope::listener),
    seen("max_connections", Scope::listener, Value::number),
    seen("max_qos", Scope::listener, Value::number),
    seen("max_topic_alias", Scope::listener, Value::number),
    since_2_1(seen("accept_protocol_versions", Scope::listener)),
    since_2_1(seen("enable_proxy_protocol", Scope::listener, Value::number)),
    since_2_1(seen("proxy_protocol_v2_require_tls", Scope::listener, Value::flag)),
    since_2_1(seen("websockets_origin", Scope::listener)),

    seen("cafile", Scope::listener),
    seen("capath", Scope::listener),
    seen("certfile", Scope::listener),
    seen("keyfile", Scope::listener),
    seen("crlfile", Scope::listener),
    seen("ciphers", Scope::listener),
    seen("ciphers_tls1.3", Scope::listener),
    advised("dhparamfile", "not needed, OpenSSL chooses the parameters.", Kind::not_needed,
            Scope::listener),
    seen("require_certificate", Scope::listener, Value::flag),
    seen("tls_engine", Scope::listener),
    seen("tls_engine_kpass_sha1", Scope::listener),
    seen("tls_keyform", Scope::listener),
    seen("tls_version", Scope::listener),
    seen("use_identity_as_username", Scope::listener, Value::flag),
    seen("use_subject_as_username", Scope::listener, Value::flag),
    seen("psk_hint", Scope::listener),
    seen("psk_file", Scope::security),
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
    advised("websockets_log_level", kWebsockets),
    advised("websockets_headers_size", kWebsockets),
    advised("pid_file", kSystemd),
    advised("user", kSystemd),
    advised("auth_plugin_deny_special_chars", kInside),
    since_2_1(advised("max_topic_alias_broker", kInside, Kind::not_needed, Scope::listener)),
    since_2_1(advised("packet_buffer_size", kInside)),
    since_2_1(advised("enable_control_api", "use tandemqctl.")),
    advised("retry_interval", kInside),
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
    advised(
        "check_retain_source",
        "a retained message is also sent if its publisher has lost the right to publish it. Remove "
        "such messages with 'tandemqctl retained delete'.",
        Kind::differs),
    advised("max_inflight_bytes", "messages in flight are counted, see limits.max_inflight.",
            Kind::differs),
    advised("retain_expiry_interval",
            "a retained message stays until its own Message Expiry Interval has run out.",
            Kind::differs),
    since_2_1(advised("global_max_clients", "see limits.max_sessions.", Kind::differs)),
    advised(
        "memory_limit",
        "see memory.message_cache_bytes, and MemoryMax= of the systemd service for a hard limit.",
        Kind::differs),
    advised("set_tcp_nodelay", "not needed, it is always on."),
    advised("upgrade_outgoing_qos",
            "a message is never sent with a higher QoS than it was published with.", Kind::differs),
    unless("false", advised("use_username_as_clientid",
                            "client ids stay what the clients say. Their rights follow from the "
                            "user name: %c in the "
                            "ACL file has become %u.",
                            Kind::differs, Scope::listener)),

    seen("connection", Scope::bridge, Value::word),
    seen("address", Scope::bridge),
    seen("addresses", Scope::bridge),
    seen("bridge_alpn", Scope::bridge),
    seen("bridge_cafile", Scope::bridge),
    seen("bridge_capath", Scope::bridge),
    seen("bridge_certfile", Scope::bridge),
    seen("bridge_identity", Scope::bridge),
    seen("bridge_keyfile", Scope::bridge),
    seen("bridge_max_packet_size", Scope::bridge, Value::number),
    seen("bridge_outgoing_retain", Scope::bridge, Value::flag),
    seen("bridge_protocol_version", Scope::bridge, Value::word),
    seen("bridge_psk", Scope::bridge),
    seen("bridge_require_ocsp", Scope::bridge, Value::flag),
    since_2_1(seen("bridge_session_expiry_interval", Scope::bridge, Value::number)),
    since_2_1(seen("bridge_tls_use_os_certs", Scope::bridge, Value::flag)),
    seen("cleansession", Scope::bridge, Value::flag),
    seen("clientid", Scope::bridge),
    seen("keepalive_interval", Scope::bridge, Value::number),
    seen("local_cleansession", Scope::bridge, Value::flag),
    seen("local_clientid", Scope::bridge),
    seen("notification_topic", Scope::bridge),
    seen("notifications", Scope::bridge, Value::flag),
    seen("notifications_local_only", Scope::bridge, Value::flag),
    seen("password", Scope::bridge),
    seen("remote_clientid", Scope::bridge),
    seen("remote_password", Scope::bridge),
    seen("remote_username", Scope::bridge),
    seen("round_robin", Scope::bridge, Value::flag),
    seen("topic", Scope::bridge),
    seen("try_private", Scope::bridge, Value::flag),
    seen("username", Scope::bridge),
    of_bridge("bridge_bind_address",
              "the routes of this machine decide; on a pair both nodes need "
              "a way to the other site.",
              Kind::left_out),
    unless("false", of_bridge("bridge_insecure",
                              "the certificate of the other site must have the name of the "
                              "address: connect by that name.",
                              Kind::left_out)),
    unless(
        "tlsv1.2",
        of_bridge(
            "bridge_tls_version",
            "the bridge uses TLS 1.3 if the other site offers it, and otherwise TLS 1.2. Set the "
            "lowest version at the other site.",
            Kind::left_out)),
    since_2_1(of_bridge("bridge_ciphers", kBridgeCiphers, Kind::left_out)),
    since_2_1(of_bridge("bridge_ciphers_tls1.3", kBridgeCiphers, Kind::left_out)),
    since_2_1(of_bridge("bridge_tcp_keepalive", kBridgeTimeouts, Kind::differs)),
    since_2_1(of_bridge("bridge_tcp_user_timeout", kBridgeTimeouts, Kind::differs)),
    of_bridge("local_password", kBridgeRights, Kind::differs),
    of_bridge("local_username", kBridgeRights, Kind::differs),
    of_bridge("restart_timeout", "the pause before the next attempt grows, up to a minute.",
              Kind::differs),
    unless("automatic",
           of_bridge("start_type", "a bridge is always connected; see 'tandemqctl bridge pause'.",
                     Kind::differs)),
    of_bridge("idle_timeout", "not needed, a bridge is always connected."),
    of_bridge("threshold", "not needed, a bridge is always connected."),
    of_bridge("bridge_attempt_unsubscribe", "not needed, a bridge remembers its subscriptions."),
    since_2_1(of_bridge("bridge_max_topic_alias", kInside)),
    since_2_1(of_bridge("bridge_receive_maximum", kInside)),
    since_2_1(of_bridge("bridge_reload_type", "not needed, a changed bridge reconnects at once.")),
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
