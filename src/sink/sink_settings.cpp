#include "sink/sink_settings.hpp"

#include "base/edit_distance.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "config/host_port.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/core.h>

namespace tandemq {
namespace {

// The most messages that the broker sends unacknowledged.
constexpr std::uint32_t kBatchMax = 1'000;

Result<void> parse_topic(SinkSettings& settings, std::string_view value) {
  if (!is_valid_filter(value) || is_shared(value))
    return failure(quote(value) + " is not a topic filter, such as hall/# or +/temperature");
  settings.topics.emplace_back(value);
  return {};
}

Result<void> parse_broker(SinkSettings& settings, std::string_view value) {
  const bool tls = value.starts_with("mqtts://");
  const std::string_view scheme = tls ? "mqtts://" : "mqtt://";
  const auto refused = [&] {
    return failure(quote(value) +
                   ": expected mqtt://HOST:PORT or mqtts://HOST:PORT, a listener of the broker");
  };
  if (!value.starts_with(scheme)) return refused();
  std::string place(value.substr(scheme.size()));
  if (place.rfind(':') == std::string::npos || place.ends_with(']'))
    place += tls ? ":8883" : ":1883";
  const auto parsed = parse_host_port(place);
  if (!parsed || parsed->host.empty() || parsed->port == 0) return refused();
  settings.broker = value;
  settings.broker_host = parsed->host;
  settings.broker_port = parsed->port;
  settings.broker_tls = tls;
  return {};
}

Result<void> parse_table(SinkSettings& settings, std::string_view value) {
  const std::size_t dot = value.find('.');
  const bool is_name = !value.empty() && dot != 0 && dot != value.size() - 1 &&
                       dot == value.rfind('.') && is_mqtt_utf8(value);
  if (!is_name) return failure(quote(value) + ": expected NAME or SCHEMA.NAME");
  constexpr std::size_t kNameMax = 55;  // PostgreSQL cuts names to 63 bytes.
  if (value.substr(dot + 1).size() > kNameMax)
    return failure(quote(value) +
                   ": use a name of at most 55 bytes, so that '_refused' can be appended");
  settings.table = value;
  return {};
}

Result<void> parse_batch(SinkSettings& settings, std::string_view value) {
  const std::uint32_t number = parse_number<std::uint32_t>(value).value_or(0);
  if (number == 0 || number > kBatchMax)
    return failure("{}: expected a number from 1 to {}", quote(value), kBatchMax);
  settings.batch = number;
  return {};
}

template <std::string SinkSettings::*kMember>
Result<void> parse_text(SinkSettings& settings, std::string_view value) {
  if (value.empty() || !is_mqtt_utf8(value)) return failure("the value is empty or not UTF-8");
  if (value.size() > UINT16_MAX) return failure("the value has more than 65,535 bytes");
  settings.*kMember = value;
  return {};
}

struct Key {
  std::string_view name;
  Result<void> (*parse)(SinkSettings&, std::string_view);
};
constexpr std::array kKeys = {
    Key{"topic", parse_topic},
    Key{"database", parse_text<&SinkSettings::database>},
    Key{"database.password_file", parse_text<&SinkSettings::database_password_file>},
    Key{"database.table", parse_table},
    Key{"database.batch", parse_batch},
    Key{"broker", parse_broker},
    Key{"broker.ca", parse_text<&SinkSettings::ca>},
    Key{"broker.cert", parse_text<&SinkSettings::cert>},
    Key{"broker.key", parse_text<&SinkSettings::key>},
    Key{"broker.user", parse_text<&SinkSettings::user>},
    Key{"broker.password_file", parse_text<&SinkSettings::password_file>},
    Key{"broker.client_id", parse_text<&SinkSettings::client_id>},
};

std::string unknown_key_error(std::string_view name) {
  std::string text = "the key is not known; the keys are:";
  const Key* nearest = &kKeys.front();
  for (const Key& key : kKeys) {
    text += (&key == &kKeys.front() ? " " : ", ") + std::string(key.name);
    if (edit_distance(name, key.name) < edit_distance(name, nearest->name)) nearest = &key;
  }
  constexpr std::size_t kSimilar = 3;
  if (edit_distance(name, nearest->name) > kSimilar) return text;
  return fmt::format("the key is not known; did you mean {}?", quote(nearest->name));
}

Result<void> parse_line(SinkSettings& settings, std::string_view line) {
  const std::size_t equals = line.find('=');
  if (equals == std::string_view::npos) return failure(quote(line) + ": expected KEY = VALUE");
  const std::string_view name = trim(line.substr(0, equals), kBlanksAndCr);
  const auto key = std::ranges::find(kKeys, name, &Key::name);
  const std::string place = std::string(name) + ": ";
  if (key == kKeys.end()) return failure(place + unknown_key_error(name));
  const auto parsed = key->parse(settings, trim(line.substr(equals + 1), kBlanksAndCr));
  return parsed ? Result<void>() : failure(place + parsed.error().text);
}

}  // namespace

Result<SinkSettings> parse_sink_settings(std::string_view text, const std::string& path) {
  SinkSettings settings;
  std::string errors;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = trim(take_until(text, '\n'), kBlanksAndCr);
    if (line.empty() || line.front() == '#') continue;
    if (const auto parsed = parse_line(settings, line); !parsed)
      errors += fmt::format("{}:{}: {}\n", path, number, parsed.error().text);
  }
  if (!settings.broker_tls && !(settings.ca + settings.cert + settings.key).empty())
    errors += path + ": broker.ca, broker.cert and broker.key need broker = mqtts://HOST:PORT\n";
  if (settings.cert.empty() != settings.key.empty())
    errors += path + ": broker.cert and broker.key: one needs the other\n";
  if (!errors.empty()) return failure(errors);
  if (settings.topics.empty()) settings.topics.emplace_back("#");
  return settings;
}

}  // namespace tandemq
