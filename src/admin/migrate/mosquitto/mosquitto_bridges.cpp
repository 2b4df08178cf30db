#include "admin/migrate/mosquitto/mosquitto_bridges.hpp"

#include "access/lines.hpp"
#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "bridge/bridge_settings.hpp"
#include "bridge/bridge_text.hpp"
#include "bridge/bridge_topics.hpp"
#include "config/host_port.hpp"
#include "config/listeners/listener_url.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

using Kind = MosquittoNote::Kind;

// The differences from Mosquitto's defaults that concern every bridge. They are reported once.
constexpr std::string_view kBridgeDifferences[] = {
    "every bridge waits up to a minute before it reconnects, and up to 15 minutes after a refused "
    "login. Mosquitto's default was 5 to 30 seconds.",
    "every idle bridge sends a PINGREQ twice in each keep_alive_s, and TCP keepalive probes of "
    "about 2 MB a day. Allow for that on a metered link.",
    "every bridge queues up to limits.bridge_queued_messages, and then drops the oldest messages. "
    "Mosquitto dropped the newest, beyond max_queued_messages. Unless it has max_inflight, a "
    "bridge sends up to 100 unacknowledged messages, and not 20.",
    "every bridge drops and reports incoming messages that match no topic line. Mosquitto accepted "
    "them, for example from a subscription that a deleted line had left behind.",
    "with MQTT 5, every bridge adds the user property tandemq-via to its messages, against loops."};

// Returns the words of `text` up to one that begins a comment.
std::vector<std::string> words_before_comment(std::string_view text) {
  std::vector<std::string> words;
  for (text = trim(text); !text.empty() && !text.starts_with('#');)
    words.emplace_back(take_word(text));
  return words;
}

// A `topic` line of Mosquitto, with its defaults.
struct TopicLine {
  std::string filter, direction, qos, local_prefix, remote_prefix, place;

  [[nodiscard]] bool has_prefix() const { return !local_prefix.empty() || !remote_prefix.empty(); }
};

TopicLine parse_topic_line(const MosquittoValue& given) {
  // The filter may begin with '#', and may contain spaces if it is quoted.
  const std::string_view text = given.value;
  const std::size_t marks = text.starts_with('"') ? 1 : 0;
  const std::size_t end =
      std::min(text.find_first_of(marks == 1 ? "\"" : " \t", marks), text.size());
  std::vector<std::string> words =
      words_before_comment(text.substr(std::min(end + 1, text.size())));
  if (words.empty()) words.emplace_back("out");
  if (words.size() < 2) words.emplace_back("0");
  words.resize(4);
  std::ranges::replace(words, std::string("\"\""), std::string());
  const std::string filter(text.substr(marks, end - marks));
  const std::string direction = to_lower(words[0]);
  // Mosquitto compares topics with the whole shared filter, so it never applies such prefixes.
  const std::string subscribed = words[direction == "out" ? 2 : 3] + filter;
  if (is_shared(subscribed)) return {subscribed, direction, words[1], "", "", given.place};
  return {filter, direction, words[1], words[2], words[3], given.place};
}

// Returns a filter or a prefix as a word of a topic line in bridge.file.
std::string topic_word(const std::string& text) {
  const bool is_plain = !text.empty() && text != "demand" && text.find(' ') == std::string::npos;
  return is_plain ? text : '"' + text + '"';
}

// Mosquitto writes an IPv6 address without brackets, and its default port is 1883 with TLS, too.
std::string host_and_port(const std::string& address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string::npos) return address + ":1883";
  if (address.find(':') == colon || address.starts_with('[')) return address;
  return fmt::format("[{}]{}", address.substr(0, colon), address.substr(colon));
}

// Replaces the characters that bridge.file does not allow in a name.
std::string sanitize_name(std::string name) {
  for (char& one : name)
    if (!is_alphanumeric_or("_-.", std::string_view(&one, 1))) one = '_';
  return name;
}

class BridgeTranslator {
 public:
  BridgeTranslator(const MosquittoSettings& settings, const MosquittoBridge& bridge,
                   const std::string& host, MosquittoFiles& files)
      : settings_(settings),
        bridge_(bridge),
        own_(bridge.own),
        host_(host),
        files_(files),
        name_(sanitize_name(bridge.name)) {
    for (const MosquittoValue& topic : bridge.topics) topics_.push_back(parse_topic_line(topic));
  }

  // Returns the lines of the bridge, which must be valid after those in `earlier`. The error says
  // why the bridge is left out.
  Result<std::string> run(const std::string& earlier) {
    if (auto checked = check(); !checked) return tl::unexpected(std::move(checked.error()));
    text_ = fmt::format("[{}]\n", name_);
    if (auto added = add_addresses(); !added) return tl::unexpected(std::move(added.error()));
    add_login();
    add_protocol();
    add_session();
    add_queue();
    add_state_topic();
    add_topics();
    const auto parsed = parse_bridges(earlier + text_, "bridge.file", "c");
    const auto valid =
        parsed.and_then([](const auto& all) { return check_new_bridge(all.back()); });
    if (!valid) return failure(valid.error().text + ".");
    note_limitations(parsed->back());
    if (earlier.empty())
      for (const std::string_view text : kBridgeDifferences)
        differs("connection", std::string(text));
    for (std::string& text : differences_) files_.note(Kind::differs, std::move(text));
    return text_;
  }

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] std::string client_id() const {
    const std::string given = value("remote_clientid", "clientid");
    return given.empty() ? fmt::format("{}.{}", host_, bridge_.name) : given;
  }
  [[nodiscard]] std::string local_client_id() const {
    const std::string given = value("local_clientid");
    return given.empty() ? "local." + client_id() : given;
  }

 private:
  [[nodiscard]] std::string value(std::string_view option, std::string_view older = {}) const {
    return own_.value(own_.find(option) != nullptr ? option : older);
  }
  [[nodiscard]] bool is_v5() const { return value("bridge_protocol_version") == "mqttv50"; }
  [[nodiscard]] bool sends() const {
    return std::ranges::any_of(topics_, [](const TopicLine& one) { return one.direction != "in"; });
  }

  // Reports a difference at the line of `option`, or of `connection` if the option is not set.
  void differs(std::string_view option, const std::string& text) {
    const MosquittoValue* given = own_.find(option);
    differences_.push_back((given != nullptr ? given->place : bridge_.place) + text);
  }

  void add(std::string_view key, const std::string& text) {
    text_ += fmt::format("{} = {}\n", key, text);
  }

  // Adds the number of `option`, if it is set, as the nearest value that `key` allows.
  void add_number(std::string_view option, const std::string& key, std::uint64_t min,
                  std::uint64_t max) {
    if (own_.find(option) == nullptr) return;
    const auto number = parse_number<std::uint64_t>(value(option));
    if (!number) return differs(option, "its value is not a decimal number; it is left out.");
    const std::uint64_t allowed = std::clamp(*number, min, max);
    if (allowed != *number)
      differs(option, fmt::format("{} is {}, the nearest possible value.", key, allowed));
    add(key, std::to_string(allowed));
  }

  // The password must not go to a site that Mosquitto would have refused.
  [[nodiscard]] Result<void> check() const {
    if (!value("bridge_psk").empty())
      return failure("bridges do not support pre-shared keys (bridge_psk): use certificates.");
    if (own_.is_true("bridge_require_ocsp"))
      return failure(
          "bridges do not check OCSP, so a revoked certificate would be accepted. If that is "
          "acceptable, remove bridge_require_ocsp and import again.");
    return own_.check_known();
  }

  // Returns the path of one file with the authorities of bridge_cafile and bridge_capath.
  Result<std::string> copy_ca_files() {
    const std::string file = value("bridge_cafile");
    const std::string directory = value("bridge_capath");
    const std::string suffix = fmt::format(".{}.ca", name_);
    if (directory.empty()) return files_.copy(file, suffix, false);
    auto text = files_.read(directory);
    if (!text) return text;
    auto more = file.empty() ? std::string() : files_.read(file);
    if (!more) return more;
    return files_.add(*text + *more, suffix, directory, false);
  }

  Result<void> add_addresses() {
    std::string query;
    const auto add_parameter = [&](const std::string& key, const std::string& text) {
      query += fmt::format("{}{}={}", query.empty() ? "?" : "&", key, encode_url_value(text));
    };
    const bool has_ca = !value("bridge_cafile", "bridge_capath").empty();
    const bool has_system_ca = own_.is_true("bridge_tls_use_os_certs");
    if (has_ca) {
      const TRY(path, copy_ca_files());
      add_parameter("ca", *path);
    }
    for (const std::string key : {"cert", "key"}) {
      const std::string file = value(fmt::format("bridge_{}file", key));
      if (file.empty()) continue;
      const TRY(path, files_.copy(file, fmt::format(".{}.{}", name_, key), key == "key"));
      add_parameter(key, *path);
    }
    const bool tls = has_system_ca || !query.empty();
    if (tls && !value("bridge_alpn").empty()) add_parameter("alpn", value("bridge_alpn"));
    if (has_ca && has_system_ca)
      differs("bridge_tls_use_os_certs",
              "the bridge trusts only the authorities in its parameter 'ca'. Remove that "
              "parameter to trust those of the system instead.");
    if (tls && !has_ca && !has_system_ca)
      differs("bridge_certfile",
              "the bridge uses TLS. Mosquitto did not, because no authority is set.");
    const auto addresses = words_before_comment(value("address", "addresses"));
    const bool is_insecure = own_.is_true("bridge_insecure");
    if (tls && is_insecure)
      files_.note(
          Kind::left_out,
          own_.find("bridge_insecure")->place +
              fmt::format("the name in the certificate of the other site must match, or the bridge "
                          "does not connect. 'tandemqctl bridge test {}' shows that name: add it "
                          "to the address as the parameter server_name=NAME.",
                          name_));
    for (const std::string& address : addresses) {
      const std::string place = host_and_port(address);
      std::string url = (tls ? "mqtts://" : "mqtt://") + place + query;
      // Mosquitto accepts an IP address as the common name. A bridge needs server_name for that.
      const auto server = parse_host_port(place);
      if (has_ca && !is_insecure && server && parse_ip_address(server->host))
        url += "&server_name=" + server->host;
      add("address", url);
    }
    if (addresses.size() > 1)
      differs("round_robin",
              "the bridge uses the first address that responds, and stays there until the "
              "connection fails.");
    return {};
  }

  void add_login() {
    add("client_id", client_id());
    if (value("remote_clientid", "clientid").empty())
      differs("connection",
              fmt::format("the client id {} has the name of this machine. If Mosquitto ran under "
                          "another host name, as in a container, set remote_clientid to its id and "
                          "import again, or the queued messages stay behind.",
                          in_quotes(client_id())));
    if (const std::string user = value("remote_username", "username"); !user.empty())
      add("user", user);
    if (const std::string password = value("remote_password", "password"); !password.empty())
      add("password_file",
          files_.add(password + "\n", fmt::format(".{}.password", name_), bridge_.place, true));
  }

  void add_protocol() {
    const std::string version = value("bridge_protocol_version");
    if (version.empty())
      differs("bridge_protocol_version",
              "the bridge uses MQTT 5 if the other site has it, and Mosquitto used 3.1.1. With "
              "MQTT 5 message properties are forwarded too, and the other site keeps the session "
              "for 7 days at most. 'protocol = 3.1.1' prevents that.");
    else  // parse_bridges() refuses any other version.
      add("protocol", is_v5()                 ? "5"
                      : version == "mqttv311" ? "3.1.1"
                      : version == "mqttv31"  ? "3.1"
                                              : version);
    if (is_v5())
      differs("bridge_protocol_version",
              "Mosquitto fell back to MQTT 3.1.1 if the other site lacks MQTT 5. For that, set "
              "'protocol = auto'.");
    if (value("try_private") == "false") add("try_private", "false");
    if (value("bridge_outgoing_retain") == "false") add("retain", "false");
    if (value("bridge_max_packet_size") != "0")
      add_number("bridge_max_packet_size", "max_packet_size", 128, 256U << 20U);
    add_number("keepalive_interval", "keep_alive_s", 5, UINT16_MAX);
  }

  // Configures a clean session at the other site.
  void add_clean_session() {
    add("clean_session", "true");
    const auto sends_qos2 = [](const TopicLine& one) {
      return one.direction != "in" && one.qos == "2";
    };
    if (std::ranges::any_of(topics_, sends_qos2))
      differs("cleansession",
              "with a clean session QoS 2 goes out as QoS 1, so that a lost connection loses no "
              "message.");
  }

  void add_session() {
    constexpr std::string_view kExpiry = "bridge_session_expiry_interval";
    const bool has_expiry = own_.find(kExpiry) != nullptr && value(kExpiry) != "0";
    if (own_.is_true("cleansession")) {
      if (is_v5() && has_expiry)
        differs(kExpiry, "a clean session ends with its connection, so the interval is 0.");
      return add_clean_session();
    }
    if (is_v5() && !has_expiry) {
      differs(
          "bridge_protocol_version",
          "Mosquitto's MQTT 5 session ended with each connection, so the bridge has "
          "'clean_session = true'. Remove that line if messages should wait at the other site.");
      return add_clean_session();
    }
    add("resume", "true");
    if (is_v5()) add_number(kExpiry, "session_expiry_s", 60, UINT32_MAX);
  }

  // Configures which messages are queued here while the link is down.
  void add_queue() {
    if (!sends()) return;
    const std::string inflight = settings_.global.value("max_inflight_messages");
    const auto window = parse_number<std::uint16_t>(inflight);
    if (window && *window > 0 && *window < BridgeSettings().max_inflight)
      add("max_inflight", std::to_string(*window));
    const char* const clean =
        own_.find("local_cleansession") != nullptr ? "local_cleansession" : "cleansession";
    if (own_.is_true(clean))
      return differs(clean,
                     "outgoing messages of QoS 1 and 2 wait while the link is down, and arrive "
                     "late. Mosquitto dropped them. Give a topic line QoS 0 if its messages must "
                     "not wait.");
    if (!settings_.global.is_true("queue_qos0_messages") && value("start_type") != "lazy") return;
    add("queue.qos0", "true");
    differs("connection",
            "messages of QoS 0 wait for the other site as in Mosquitto (queue.qos0), but are sent "
            "with QoS 1.");
  }

  void add_state_topic() {
    if (value("notifications") == "false") return;
    std::string topic = value("notification_topic");
    if (topic.empty()) topic = fmt::format("$SYS/broker/connection/{}/state", client_id());
    if (!is_valid_name(topic) || is_reserved(topic))
      return differs(
          "notification_topic",
          fmt::format(
              "the topic {} is not published, because state_topic accepts only topics that clients "
              "may use. 'tandemqctl bridge list' and the metric tandemq_bridge_up show the state.",
              topic));
    differs("notifications", "the state of the bridge is published with QoS 0, and not 1.");
    add("state_topic", topic);
    if (own_.is_true("notifications_local_only")) add("state_local_only", "true");
  }

  // Reports the differences that depend on the parsed addresses and topics.
  void note_limitations(const BridgeSettings& parsed) {
    if (!parsed.state_topic.empty() && to_remote_topic(parsed.topics, parsed.state_topic))
      differs("notification_topic",
              "the state is not published before the first connection, because an outgoing line "
              "matches its topic.");
    for (const BridgeAddress& address : parsed.addresses)
      if ((is_loopback(address.host) || address.host == host_) &&
          std::ranges::count(settings_.listeners, std::to_string(address.port),
                             &MosquittoListener::port) > 0)
        differs("address",
                "the bridge leads to this broker itself, which discards messages that return to "
                "it. Use a client to republish messages under other topics.");
    for (const BridgeTopic& row : parsed.topics)
      if (const std::string filter = row.local_prefix + row.filter;
          comes_in(row) && is_reserved(filter))
        differs("connection", fmt::format("incoming messages to {} are dropped, because those "
                                          "topics are reserved. Give the line a local prefix.",
                                          in_quotes(filter)));
  }

  // Mosquitto also carries the topic `a` for the filter "#" with the prefix "a/".
  void note_parent_topic(const TopicLine& line, const std::string& prefix) {
    if (line.filter != "#" || !prefix.ends_with('/')) return;
    differences_.push_back(
        fmt::format("{}the topic {} itself is not forwarded, only those below it. If you use it, "
                    "add a line for it.",
                    line.place, in_quotes(prefix.substr(0, prefix.size() - 1))));
  }

  void add_topics() {
    // Mosquitto maps a topic by the lines with a prefix first.
    std::ranges::stable_sort(topics_, {}, [](const TopicLine& one) { return !one.has_prefix(); });
    for (const TopicLine& line : topics_) {
      std::string text = fmt::format("{} {} {}", topic_word(line.filter), line.direction, line.qos);
      if (line.has_prefix())
        text +=
            fmt::format(" {} {}", topic_word(line.local_prefix), topic_word(line.remote_prefix));
      add("topic", text);
      if (line.direction == "both" || (line.direction == "in" && line.qos == "2"))
        differences_.push_back(
            line.place +
            "the retained messages of the other site are not fetched again at each connection, so "
            "a change with QoS 0 during an outage is missed.");
      if (line.direction != "in") note_parent_topic(line, line.local_prefix);
      if (line.direction != "out") note_parent_topic(line, line.remote_prefix);
    }
    if (sends())
      differs("connection",
              "the bridge does not send all retained messages again at each connection, as "
              "Mosquitto did. See 'Topics' in docs/reference/bridges.md.");
  }

  const MosquittoSettings& settings_;
  const MosquittoBridge& bridge_;
  const MosquittoScope& own_;
  const std::string& host_;
  MosquittoFiles& files_;
  const std::string name_;
  std::vector<TopicLine> topics_;
  std::vector<std::string> differences_;  // The notes to report if the bridge is not left out.
  std::string text_;
};

}  // namespace

MosquittoBridges translate_bridges(const MosquittoSettings& settings, const std::string& host,
                                   MosquittoFiles& files) {
  MosquittoBridges translated;
  for (const MosquittoBridge& bridge : settings.bridges) {
    BridgeTranslator translator(settings, bridge, host, files);
    const auto text = translator.run(translated.text);
    if (!text) {
      files.note(Kind::left_out,
                 fmt::format("{}this bridge is left out: {} See docs/reference/bridges.md",
                             bridge.place, text.error().text));
      continue;
    }
    append_item(translated.text, *text, "\n");
    translated.sessions.emplace(translator.local_client_id(), translator.name());
  }
  return translated;
}

}  // namespace tandemq
