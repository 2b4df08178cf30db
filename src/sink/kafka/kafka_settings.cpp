#include "sink/kafka/kafka_settings.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "config/config.hpp"
#include "config/host_port.hpp"
#include "config/key_value.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <array>

namespace tandemq::kafka {
namespace {

constexpr std::size_t kTopicNameMax = 249;  // Kafka's limit.
constexpr std::size_t kOwnNameMax = 100;    // Two of them fit into a topic name.
constexpr std::string_view kNameRule = "letters, digits, '.', '_' and '-'";

constexpr std::array<std::string_view, 17> kFixedProperties = {
    "acks",
    "auto.commit.enable",
    "auto.offset.reset",
    "bootstrap.servers",
    "delivery.report.only.error",
    "enable.auto.commit",
    "enable.auto.offset.store",
    "enable.idempotence",
    "enable.partition.eof",
    "group.id",
    "isolation.level",
    "max.in.flight",
    "max.in.flight.requests.per.connection",
    "metadata.broker.list",
    "offset.store.method",
    "request.required.acks",
    "transactional.id"};

bool is_kafka_name(std::string_view name, std::size_t size_max) {
  return !name.empty() && name.size() <= size_max && name != "." && name != ".." &&
         is_alphanumeric_or("._-", name);
}

Result<void> check_kafka_topic(std::string_view name) {
  if (is_kafka_name(name, kTopicNameMax)) return {};
  return failure("{} is not a topic of Kafka, which consists of {}", quote(name), kNameRule);
}

Result<void> parse_servers(Settings& settings, std::string_view value) {
  const std::vector<std::string> servers = split_words(value, ", \t");
  const auto is_address = [](const std::string& server) {
    const auto address = parse_host_port(server);
    return address && !address->host.empty() && address->port != 0 &&
           server.find('/') == std::string::npos;
  };
  settings.servers = join(servers, ",");
  if (!servers.empty() && std::ranges::all_of(servers, is_address)) return {};
  return failure(quote(value) + ": expected HOST:PORT, or several with commas between them");
}

// An MQTT topic may contain blanks, but a topic of Kafka cannot.
Result<void> parse_out(Settings& settings, std::string_view value) {
  const std::size_t blank = value.find_last_of(kBlanks);
  if (blank == std::string_view::npos)
    return failure(quote(value) + ": expected MQTT_FILTER KAFKA_TOPIC, such as: hall/# plant");
  OutRoute route{std::string(trim(value.substr(0, blank))), std::string(value.substr(blank + 1))};
  if (auto checked = check_sink_filter(route.filter); !checked) return checked;
  if (auto checked = check_kafka_topic(route.topic); !checked) return checked;
  for (const OutRoute& earlier : settings.out)
    if (intersection(earlier.filter, route.filter) == route.filter)
      return failure("{} would get no message, because {} is above it; the first match counts",
                     quote(route.filter), quote(earlier.filter));
  settings.out.push_back(std::move(route));
  return {};
}

Result<void> parse_in(Settings& settings, std::string_view value) {
  std::string_view mqtt_topic = value;
  const std::string topic(take_word(mqtt_topic));
  if (mqtt_topic.empty())
    return failure(quote(value) + ": expected KAFKA_TOPIC MQTT_TOPIC, such as: orders hall/{key}");
  if (auto checked = check_kafka_topic(topic); !checked) return checked;
  if (std::ranges::count(settings.in, topic, &InRoute::topic) > 0)
    return failure("another line reads {} already", quote(topic));
  settings.in.push_back({topic, std::string(mqtt_topic)});
  return {};
}

Result<void> parse_site(Settings& settings, std::string_view value) {
  settings.site = value;
  if (is_kafka_name(value, kOwnNameMax)) return {};
  return failure("{}: expected at most {} {}", quote(value), kOwnNameMax, kNameRule);
}

SinkKey choice_key(std::string_view name, bool& field, std::string_view yes, std::string_view no) {
  return {name, [&field, yes, no](std::string_view value) -> Result<void> {
            if (value != yes && value != no)
              return failure("{}: expected {} or {}", quote(value), yes, no);
            field = value == yes;
            return {};
          }};
}

// Leaves out the filters that a later, wider one covers.
std::vector<std::string> covering_filters(const std::vector<OutRoute>& routes) {
  std::vector<std::string> filters;
  for (const OutRoute& route : routes) {
    std::erase_if(filters,
                  [&](const std::string& one) { return intersection(one, route.filter) == one; });
    filters.push_back(route.filter);
  }
  return filters;
}

// Returns a filter that matches every topic that a key can produce. A key may contain slashes, so
// all levels from the placeholder on are open.
std::string filter_of(std::string_view mqtt_topic) {
  const std::size_t key = mqtt_topic.find(kKeyPlaceholder);
  if (key == std::string_view::npos) return std::string(mqtt_topic);
  const std::size_t slash = mqtt_topic.rfind('/', key);
  return std::string(mqtt_topic.substr(0, slash + 1)) + "+/#";
}

std::string_view sink_name(const Settings& settings) {
  return std::string_view(settings.session.client_id).substr(kSinkPrefix.size());
}

// Returns the mistakes that no single line shows.
std::vector<std::string> check_whole(const Settings& settings) {
  std::vector<std::string> errors;
  if (settings.servers.empty())
    errors.emplace_back("kafka: the key is missing; add a line such as: kafka = HOST:9092");
  if (settings.out.empty() && settings.in.empty())
    errors.emplace_back("there is no 'out' and no 'in'; add a line such as: out = hall/# plant");
  const std::string& id = settings.session.client_id;
  if (!id.starts_with(kSinkPrefix) || !is_kafka_name(sink_name(settings), kOwnNameMax))
    errors.push_back(fmt::format("broker.client_id: {}: expected {}NAME, with at most {} {}",
                                 quote(id), kSinkPrefix, kOwnNameMax, kNameRule));
  for (const InRoute& route : settings.in)
    if (const auto checked = check_mqtt_topic(settings, route.mqtt_topic); !checked)
      errors.push_back("in: " + checked.error().text);
  return errors;
}

}  // namespace

Result<Settings> parse_settings(std::string_view text, const std::string& path) {
  Settings settings;
  settings.session.client_id = "$sink/kafka";
  settings.session.window = kExportWindow;
  settings.session.retained = SinkSettings::Retained::once;
  const auto key = [&](std::string_view name, Result<void> (*parse)(Settings&, std::string_view)) {
    return SinkKey{name, [&, parse](std::string_view value) { return parse(settings, value); }};
  };
  std::string errors = parse_sink_file(
      text, path,
      {with_comments(key("kafka", parse_servers)),
       text_key("kafka.settings_file", settings.settings_file),
       with_comments(key("site", parse_site)), key("out", parse_out),
       with_comments(
           choice_key("out.delivery", settings.exactly_once, "exactly_once", "at_least_once")),
       key("in", parse_in),
       with_comments(choice_key("in.start", settings.from_earliest, "earliest", "latest"))},
      settings.session);
  if (!errors.empty()) return failure(errors);
  for (const std::string& error : check_whole(settings)) errors += path + ": " + error + "\n";
  if (!errors.empty()) return failure(errors);
  settings.session.topics = covering_filters(settings.out);
  return settings;
}

Result<Names> names_of(const Settings& settings, std::string_view cluster) {
  const std::string site = settings.site.empty() ? std::string(cluster) : settings.site;
  const bool is_default = settings.site.empty() && cluster == kDefaultClusterId;
  if (is_default || !is_kafka_name(site, kOwnNameMax))
    return failure(
        "the broker's cluster.id {} {}; give this pair a name of its own with 'site = NAME' in "
        "kafka.conf, on both nodes",
        quote(cluster),
        is_default ? "is the default, which other pairs have too" : "is not valid in Kafka");
  const std::string id = fmt::format("tandemq.{}.{}", site, sink_name(settings));
  return Names{site, id, id + ".refused"};
}

std::vector<std::string> out_topics(const Settings& settings) {
  std::vector<std::string> topics;
  for (const OutRoute& route : settings.out)
    if (std::ranges::count(topics, route.topic) == 0) topics.push_back(route.topic);
  return topics;
}

std::vector<std::string> in_topics(const Settings& settings) {
  std::vector<std::string> topics;
  for (const InRoute& route : settings.in) topics.push_back(route.topic);
  return topics;
}

std::vector<std::string> own_topics(const Settings& settings, const Names& names) {
  if (settings.out.empty()) return {};
  if (!settings.exactly_once) return {names.refused_topic};
  return {names.id, names.refused_topic};
}

std::vector<std::string> written_topics(const Settings& settings, const Names& names) {
  std::vector<std::string> topics = own_topics(settings, names);
  const std::vector<std::string> out = out_topics(settings);
  topics.insert(topics.end(), out.begin(), out.end());
  return topics;
}

Result<void> check_mqtt_topic(const Settings& settings, std::string_view mqtt_topic) {
  std::string example(mqtt_topic);
  if (const std::size_t key = example.find(kKeyPlaceholder); key != std::string::npos)
    example.replace(key, kKeyPlaceholder.size(), "key");
  if (!is_mqtt_utf8(example) || !is_valid_name(example) || is_reserved(example) ||
      example.find_first_of("{}") != std::string::npos)
    return failure("{} is not an MQTT topic that clients may publish to; it may contain {} once",
                   quote(mqtt_topic), kKeyPlaceholder);
  for (const OutRoute& route : settings.out)
    if (intersection(route.filter, filter_of(mqtt_topic)))
      return failure(
          "messages to {} could match the 'out' filter {} and go back to Kafka; choose topics "
          "that do not overlap",
          quote(mqtt_topic), quote(route.filter));
  return {};
}

Result<Properties> parse_properties(std::string_view text, const std::string& path) {
  Properties properties;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const KeyValueLine line(take_until(text, '\n'));
    if (line.is_comment()) continue;
    const std::string_view name = line.key;
    if (!line.is_pair() || name.empty() || !is_alphanumeric_or("._", name))
      return failure("{}:{}: expected KEY=VALUE", path, number);
    // librdkafka also accepts the settings of topics with this prefix.
    if (std::ranges::count(kFixedProperties, name.substr(name.starts_with("topic.") ? 6 : 0)) > 0)
      return failure("{}:{}: tandemq-kafka sets {} itself; remove the line", path, number, name);
    properties.emplace_back(name, line.free_text);
  }
  return properties;
}

}  // namespace tandemq::kafka
