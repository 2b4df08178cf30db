#include "sink/postgresql/postgresql_settings.hpp"

#include "base/text.hpp"
#include "base/utf8.hpp"

namespace tandemq {
namespace {

constexpr std::uint16_t kBatchMax = 1'000;
constexpr std::uint16_t kBatchesInFlight = 2;  // One is written while the next arrives.

Result<void> parse_table(PostgresqlSettings& settings, std::string_view value) {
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

Result<void> parse_batch(PostgresqlSettings& settings, std::string_view value) {
  const std::uint16_t number = parse_number<std::uint16_t>(value).value_or(0);
  if (number == 0 || number > kBatchMax)
    return failure("{}: expected a number from 1 to {}", quote(value), kBatchMax);
  settings.batch = number;
  return {};
}

}  // namespace

Result<PostgresqlSettings> parse_postgresql_settings(std::string_view text,
                                                     const std::string& path) {
  PostgresqlSettings settings;
  SinkSettings& session = settings.session;
  session.client_id = "$sink/postgresql";
  const auto parse_topic = [&](std::string_view value) {
    session.topics.emplace_back(value);
    return check_sink_filter(value);
  };
  const std::string errors = parse_sink_file(
      text, path,
      {{"topic", parse_topic},
       text_key("database", settings.database),
       text_key("database.password_file", settings.database_password_file),
       {"database.table", [&](std::string_view value) { return parse_table(settings, value); }},
       with_comments({"database.batch",
                      [&](std::string_view value) { return parse_batch(settings, value); }})},
      session);
  if (!errors.empty()) return failure(errors);
  if (session.topics.empty()) session.topics.emplace_back("#");
  session.window = static_cast<std::uint16_t>(kBatchesInFlight * settings.batch);
  return settings;
}

}  // namespace tandemq
