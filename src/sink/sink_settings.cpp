#include "sink/sink_settings.hpp"

#include "base/edit_distance.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "config/key_value.hpp"
#include "config/url.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>

namespace tandemq {
namespace {

Result<void> parse_broker(SinkSettings& settings, std::string_view value) {
  const UrlParts url = split_url(value);
  const auto server = url_server(url, kMqttScheme);
  if (!server || !url.path.empty() || !url.query.empty())
    return failure(quote(value) +
                   ": expected mqtt://HOST:PORT or mqtts://HOST:PORT, a listener of the broker");
  settings.broker = value;
  settings.broker_host = server->address.host;
  settings.broker_port = server->address.port;
  settings.broker_tls = server->tls;
  return {};
}

std::string unknown_key_error(const std::vector<SinkKey>& keys, std::string_view name) {
  std::string text = "the key is not known; the keys are:";
  const SinkKey* nearest = &keys.front();
  for (const SinkKey& key : keys) {
    text += (&key == &keys.front() ? " " : ", ") + std::string(key.name);
    if (edit_distance(name, key.name) < edit_distance(name, nearest->name)) nearest = &key;
  }
  constexpr std::size_t kSimilar = 3;
  if (edit_distance(name, nearest->name) > kSimilar) return text;
  return fmt::format("the key is not known; did you mean {}?", quote(nearest->name));
}

Result<void> parse_line(const std::vector<SinkKey>& keys, const KeyValueLine& line) {
  if (!line.is_pair()) return failure(quote(line.text) + ": expected KEY = VALUE");
  const std::string_view name = line.key;
  const auto key = std::ranges::find(keys, name, &SinkKey::name);
  const std::string place = std::string(name) + ": ";
  if (key == keys.end()) return failure(place + unknown_key_error(keys, name));
  const auto parsed = key->parse(key->is_free_text ? line.free_text : line.value());
  return parsed ? Result<void>() : failure(place + parsed.error().text);
}

}  // namespace

SinkKey text_key(std::string_view name, std::string& field) {
  return {name, [&field](std::string_view value) -> Result<void> {
            if (value.empty() || !is_mqtt_utf8(value))
              return failure("the value is empty or not UTF-8");
            if (value.size() > UINT16_MAX) return failure("the value has more than 65,535 bytes");
            field = value;
            return {};
          }};
}

SinkKey with_comments(SinkKey key) {
  key.is_free_text = false;
  return key;
}

Result<void> check_sink_filter(std::string_view text) {
  if (is_mqtt_utf8(text) && is_valid_filter(text) && !is_shared(text)) return {};
  return failure(quote(text) + " is not a topic filter, such as hall/# or +/temperature");
}

std::string parse_sink_file(std::string_view text, const std::string& path,
                            std::vector<SinkKey> keys, SinkSettings& settings) {
  keys.insert(
      keys.end(),
      {with_comments(
           {"broker", [&](std::string_view value) { return parse_broker(settings, value); }}),
       text_key("broker.ca", settings.ca), text_key("broker.cert", settings.cert),
       text_key("broker.key", settings.key), text_key("broker.user", settings.user),
       text_key("broker.password_file", settings.password_file),
       text_key("broker.client_id", settings.client_id)});
  std::string errors;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const KeyValueLine line(take_until(text, '\n'));
    if (line.is_comment()) continue;
    if (const auto parsed = parse_line(keys, line); !parsed)
      errors += fmt::format("{}:{}: {}\n", path, number, parsed.error().text);
  }
  if (!settings.broker_tls && !(settings.ca + settings.cert + settings.key).empty())
    errors += path + ": broker.ca, broker.cert and broker.key need broker = mqtts://HOST:PORT\n";
  if (settings.cert.empty() != settings.key.empty())
    errors += path + ": broker.cert and broker.key: one needs the other\n";
  return errors;
}

}  // namespace tandemq
