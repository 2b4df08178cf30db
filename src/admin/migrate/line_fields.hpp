// LineFields: reads the keys of one JSON object and remembers the first error, like base/wire's
// Reader. A parser reads all its keys, and then calls end() once. After an error, each getter
// returns an empty value or its default. A local variable of the parser, which borrows the object.
// This file also has the functions that validate and write the values of a line.
#pragma once

#include "base/json.hpp"
#include "base/time.hpp"
#include "mqtt/packet.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class LineFields {
 public:
  explicit LineFields(const Json& object);

  // Returns the number under `key`, or `fallback` if the key is absent. Records an error and
  // returns 0 if it is not in [min, max], or is absent without a fallback.
  std::uint64_t number(std::string_view key, std::uint64_t min, std::uint64_t max,
                       std::optional<std::uint64_t> fallback = std::nullopt);
  // Returns the list of numbers under `key`, or an empty one if the key is absent. Records an error
  // unless each is in [min, max].
  std::vector<std::uint32_t> numbers(std::string_view key, std::uint32_t max,
                                     std::uint32_t min = 1);
  // Returns the boolean under `key`, or false if the key is absent.
  bool flag(std::string_view key);
  // Returns the time under `key`, or never() if the key is absent.
  Instant time(std::string_view key);
  mqtt::QoS qos();
  // Returns the string under `key`. Records an error unless it is MQTT UTF-8 of 1 to 65,535 bytes.
  std::string text(std::string_view key);
  // Returns the MQTT UTF-8 string under `key`, which may be empty, or "" if the key is absent.
  std::string name(std::string_view key);
  // Returns the string under `key`. Records an error unless it is a valid topic name.
  std::string topic(std::string_view key);
  // Returns the string under `key`. Records an error unless it is a valid filter, shared or not.
  std::string filter(std::string_view key);
  // Returns the positive number that the string under `key` spells, or 0 if the key is absent.
  std::uint64_t decimal(std::string_view key);
  // Returns the text under `key`, or the bytes under `key`_base64; empty if both are absent.
  std::string bytes(std::string_view key);
  // Reads "properties" or "properties_base64", and returns them encoded as in Message::forwarded.
  std::string properties();

  // Records that `key` does not have the expected value, unless there is an earlier error.
  void fail(std::string_view key, std::string_view expected);
  // Returns the first error. A key that was never read is an error too.
  Result<void> end();

 private:
  // Marks `key` as read, and returns its value. Returns null if it is absent, or after an error.
  const Json* find(std::string_view key);
  const std::string* find_text(std::string_view key, bool is_optional);

  const Json& object_;
  std::vector<std::string> read_keys_;
  std::string error_;
};

// Returns whether the text is MQTT UTF-8 of at most 65,535 bytes.
bool is_importable_text(std::string_view text);
// Returns whether this is a valid topic name. Any number of levels is accepted, because the
// importing broker applies its own limit.
bool is_importable_topic(std::string_view topic);
// Returns whether this is a valid topic filter, shared or not, with any number of levels.
bool is_importable_filter(std::string_view filter);

// Sets `key` to the time in milliseconds, unless the time is never or negative.
void put_time(Json& object, std::string_view key, Instant at);
// Stores the bytes as text under `key` if they are MQTT UTF-8, and otherwise in base64 under
// `key`_base64.
void put_bytes(Json& object, std::string_view key, std::string_view bytes);
// Sets "properties" or "properties_base64" from Message::forwarded, unless that is empty.
void put_properties(Json& object, std::string_view forwarded);

}  // namespace tandemq
