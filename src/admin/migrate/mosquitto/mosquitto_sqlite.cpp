#include "admin/migrate/mosquitto/mosquitto_sqlite.hpp"

#include "base/json.hpp"
#include "base/os/sqlite.hpp"
#include "base/text.hpp"
#include "mqtt/packet.hpp"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

using mqtt::PropertyId;

// Returns whether `item` is an object whose identifier and name, if present, are strings.
bool is_property_object(const Json& item) {
  const auto is_text = [&item](const char* key) {
    return !item.contains(key) || item.at(key).is_string();
  };
  return item.is_object() && is_text("identifier") && is_text("name");
}

void add_property(const Json& item, mqtt::Properties& properties) {
  const std::string identifier = text_of(item, "identifier");
  const auto value = item.find("value");
  if (value == item.end()) return;
  if (identifier == "payload-format-indicator" && value->is_number_unsigned())
    return properties.add(PropertyId::payload_format_indicator, *value == 1 ? 1U : 0U);
  if (!value->is_string()) return;
  const auto& text = value->get_ref<const std::string&>();
  if (identifier == "user-property") return properties.add_user(text_of(item, "name"), text);
  if (identifier == "correlation-data")
    return properties.add(PropertyId::correlation_data, decode_hex(text).value_or(""));
  if (identifier == "content-type") properties.add(PropertyId::content_type, text);
  if (identifier == "response-topic") properties.add(PropertyId::response_topic, text);
}

// Parses a JSON array as Mosquitto writes it; an empty text has no properties. Returns nothing if
// the text has another form or no packet can hold the values: SQLite does not limit their size.
std::optional<mqtt::Properties> properties_of_json(ByteView text) {
  mqtt::Properties properties;
  if (text.empty()) return properties;
  const Result<Json> list = parse_json(text);
  if (!list || !list->is_array()) return std::nullopt;
  for (const Json& item : *list) {
    if (!is_property_object(item)) return std::nullopt;
    add_property(item, properties);
  }
  const bool fit = std::ranges::all_of(properties.list(), [](const mqtt::Property& property) {
    return property.text.size() <= UINT16_MAX && property.value.size() <= UINT16_MAX;
  });
  if (!fit || properties_size(properties) > kVariableU32Max) return std::nullopt;
  return properties;
}

std::string encoded(const mqtt::Properties& properties) {
  std::string bytes;
  Writer writer(bytes);
  if (!properties.empty()) write_properties(writer, properties);
  return bytes;
}

class SqliteReader {
 public:
  SqliteReader(Sqlite& database, const MosquittoDbOptions& options)
      : database_(database), lines_(options) {}

  Result<std::vector<std::string>> read(bool is_clean_shutdown, const MosquittoSinks& sinks) {
    // A transaction gives all queries one snapshot, even if the database is in use.
    database_.run("BEGIN");
    read_messages();
    read_clients();
    read_subscriptions();
    read_deliveries();
    read_retained();
    if (has_wills()) read_wills(is_clean_shutdown);
    if (!database_.status()) return failure(database_.status().error().text);
    return lines_.finish(sinks);
  }

 private:
  ByteView keep(std::string bytes) { return kept_.emplace_back(std::move(bytes)); }
  ByteView keep(ByteView bytes) { return bytes.empty() ? bytes : keep(std::string(bytes)); }

  mqtt::Properties parse_properties(ByteView text, ByteView topic) {
    auto properties = properties_of_json(text);
    if (!properties) lines_.skip("Properties of a message", "they are not valid", topic);
    return std::move(properties).value_or(mqtt::Properties());
  }

  void read_messages() {
    SqliteRows rows(
        database_,
        "SELECT store_id, expiry_time, qos, retain, source_id, topic, payload, properties "
        "FROM base_msgs");
    while (rows.next()) {
      MosquittoMessage message;
      message.id = rows.number<std::uint64_t>(0);
      message.expires_at_s = rows.number<std::int64_t>(1);
      message.qos = rows.number<std::uint8_t>(2);
      message.retain = rows.number<int>(3) != 0;
      message.publisher = keep(rows.bytes(4));
      const bool is_number = rows.is_number(5);
      message.topic = keep(rows.bytes(5));
      message.payload = keep(rows.bytes(6));
      message.properties = keep(encoded(parse_properties(rows.bytes(7), message.topic)));
      if (is_number)
        lines_.note(
            "Message with a topic that SQLite holds as a number, so that its name may have changed "
            "(0042 becomes 42)",
            message.topic);
      lines_.add(message);
    }
  }

  void read_clients() {
    SqliteRows rows(database_,
                    "SELECT client_id, username, session_expiry_interval, session_expiry_time "
                    "FROM clients");
    while (rows.next()) {
      MosquittoClient client;
      client.client = rows.bytes(0);
      client.user = rows.bytes(1);
      client.expiry_s = rows.number<std::uint32_t>(2);  // -1: never.
      client.expires_at_s = rows.number<std::int64_t>(3);
      lines_.add(client);
    }
  }

  void read_subscriptions() {
    SqliteRows rows(database_,
                    "SELECT client_id, topic, subscription_options, subscription_identifier "
                    "FROM subscriptions");
    while (rows.next()) {
      MosquittoSubscription subscription;
      subscription.client = rows.bytes(0);
      subscription.filter = rows.bytes(1);
      subscription.options = rows.number<std::uint8_t>(2);
      subscription.qos = subscription.options & 0x03U;
      subscription.identifier = rows.number<std::uint32_t>(3);
      lines_.add(subscription);
    }
  }

  void read_deliveries() {
    SqliteRows rows(database_,
                    "SELECT client_id, store_id, mid, qos, state, retain, direction, "
                    "subscription_identifier FROM client_msgs ORDER BY rowid");
    while (rows.next()) {
      MosquittoDelivery delivery;
      delivery.client = rows.bytes(0);
      delivery.message = rows.number<std::uint64_t>(1);
      delivery.packet_id = rows.number<std::uint16_t>(2);
      delivery.qos = rows.number<std::uint8_t>(3);
      delivery.phase = static_cast<MosquittoPhase>(rows.number<std::uint8_t>(4));
      delivery.retain = rows.number<int>(5) != 0;
      delivery.incoming = rows.number<int>(6) == 0;
      mqtt::Properties properties;
      if (const auto identifier = rows.number<std::uint32_t>(7); identifier > kVariableU32Max) {
        lines_.skip("Subscription Identifier", "it is too large", delivery.client);
      } else if (identifier != 0) {
        properties.add(PropertyId::subscription_identifier, identifier);
      }
      const std::string bytes = encoded(properties);
      delivery.properties = bytes;
      lines_.add(delivery);
    }
  }

  void read_retained() {
    SqliteRows rows(database_, "SELECT store_id FROM retains");
    while (rows.next()) lines_.add(MosquittoRetained{rows.number<std::uint64_t>(0)});
  }

  // Version 1.0 of the schema has no table of wills.
  bool has_wills() {
    return SqliteRows(database_,
                      "SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = 'wills'")
        .next();
  }

  // A connected client leaves a will only after a crash. A clean shutdown also publishes the
  // delayed wills, but leaves them in the table, so they are skipped.
  void read_wills(bool is_clean_shutdown) {
    SqliteRows rows(
        database_,
        "SELECT client_id, username, will_delay_interval, will_delay_time, topic, payload, "
        "wills.qos, wills.retain, properties FROM wills JOIN clients USING (client_id)");
    while (rows.next()) {
      const auto due_s = rows.number<std::int64_t>(3);
      if (due_s > 0 && is_clean_shutdown) continue;
      const ByteView client = rows.bytes(0);
      const std::string topic(rows.bytes(4));
      const auto qos = rows.number<std::uint8_t>(6);
      if (!is_importable_client(client) || !is_importable_topic(topic) || qos > 2) {
        lines_.skip("Will", "its client id, topic or QoS is not valid", topic);
        continue;
      }
      auto message = std::make_shared<Message>();
      message->topic = topic;
      message->payload = rows.bytes(5);
      message->qos = static_cast<mqtt::QoS>(qos);
      message->retain = rows.number<int>(7) != 0;
      message->forwarded = forwarded_properties(parse_properties(rows.bytes(8), topic));
      WillLine line;
      line.will.client_id = client;
      line.will.user_name = is_importable_text(rows.bytes(1)) ? rows.bytes(1) : ByteView();
      line.will.delay_s = rows.number<std::uint32_t>(2);
      line.will.message = std::move(message);
      if (due_s > 0) line.at = Instant{0} + Seconds(due_s);
      lines_.add(std::move(line));
    }
  }

  Sqlite& database_;
  MosquittoLines lines_;
  std::deque<std::string> kept_;  // The bytes that the messages point to.
};

}  // namespace

Result<std::vector<std::string>> read_mosquitto_sqlite(const std::string& path,
                                                       const MosquittoDbOptions& options,
                                                       const MosquittoSinks& sinks) {
  // A clean shutdown leaves no -wal file.
  std::error_code none;
  const auto wal_size = std::filesystem::file_size(path + "-wal", none);
  const bool is_clean_shutdown = none || wal_size == 0;
  Sqlite database(path, Sqlite::Mode::read);
  auto report = SqliteReader(database, options).read(is_clean_shutdown, sinks);
  if (report && !is_clean_shutdown)
    report->emplace_back(
        "Mosquitto was not stopped, or has crashed. Anything that it received in its last 5 "
        "seconds, or since then, may be missing.");
  return report;
}

}  // namespace tandemq
