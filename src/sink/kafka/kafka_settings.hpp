// Parses /etc/tandemq/kafka.conf, which says which MQTT topics go to which topics of Kafka and
// back, and the file with the settings of librdkafka. Plain values and pure functions; any thread.
#pragma once

#include "base/result.hpp"
#include "sink/sink_settings.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq::kafka {

inline constexpr std::uint16_t kExportWindow = 32'768;  // The most that a broker grants.
inline constexpr std::string_view kKeyPlaceholder = "{key}";

struct OutRoute {
  std::string filter;  // An MQTT topic filter.
  std::string topic;   // A topic of Kafka.
};

struct InRoute {
  std::string topic;       // A topic of Kafka.
  std::string mqtt_topic;  // May contain kKeyPlaceholder once.
};

struct Settings {
  SinkSettings session;  // Its filters cover those of `out`.
  std::string servers;   // HOST:PORT, separated by commas.
  std::string settings_file;
  std::string site;  // The name of the pair in Kafka; empty to use its cluster.id.
  std::vector<OutRoute> out;
  bool exactly_once = true;  // False for out.delivery = at_least_once.
  std::vector<InRoute> in;
  bool from_earliest = false;  // True for in.start = earliest.
};

// Parses the text of kafka.conf. The error has one line per mistake, such as "PATH:7: KEY: ...".
Result<Settings> parse_settings(std::string_view text, const std::string& path);

// The names that one sink of one pair uses in Kafka.
struct Names {
  std::string site;
  std::string id;  // The transactional id, the consumer group, and the topic of the position.
  std::string refused_topic;
};

// Returns the names for a broker with this cluster.id. Fails if `site` is not set and the id is the
// default, which other pairs have too, or cannot be part of a topic name.
Result<Names> names_of(const Settings& settings, std::string_view cluster);

// Return the topics of Kafka that the `out` or the `in` lines name, each once.
std::vector<std::string> out_topics(const Settings& settings);
std::vector<std::string> in_topics(const Settings& settings);
// Returns the topics that the sink creates for the direction out.
std::vector<std::string> own_topics(const Settings& settings, const Names& names);
// Returns the sink's own topics, followed by those of `out`.
std::vector<std::string> written_topics(const Settings& settings, const Names& names);

// Returns an error if `mqtt_topic`, which may contain kKeyPlaceholder, is not a topic that a sink
// can publish to, or if an `out` filter could send its messages back to Kafka.
Result<void> check_mqtt_topic(const Settings& settings, std::string_view mqtt_topic);

using Properties = std::vector<std::pair<std::string, std::string>>;

// Parses the KEY=VALUE lines of kafka.settings_file. Refuses the keys that the guarantees depend
// on. An error never quotes a value, which may be a password.
Result<Properties> parse_properties(std::string_view text, const std::string& path);

}  // namespace tandemq::kafka
