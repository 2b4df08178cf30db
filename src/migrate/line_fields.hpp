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

  // Returns a number in this range. Without a fallback, an absent key is an error.
  std::uint64_t number(std::string_view key, std::uint64_t min, std::uint64_t max,
                       std::optional<std::uint64_t> fallback = std::nullopt);
  // Returns a list of numbers in this range; empty if the key is absent.
  std::vector<std::uint32_t> numbers(std::string_view key, std::uint32_t max,
                                     std::uint32_t min = 1);
  bool flag(std::string_view key);     // Returns false if the key is absent.
  Instant time(std::string_view key);  // Returns never if the key is absent.
  mqtt::QoS qos();
  std::string text(std::string_view key);    // Returns MQTT UTF-8 of 1 to 65,535 bytes.
  std::string name(std::string_view key);    // Like text(), but may be empty or absent.
  std::string topic(std::string_view key);   // Returns a valid topic name.
  std::string filter(std::string_view key);  // Returns a valid filter, possibly a shared one.
  // Parses a positive number in a string; 0 if absent.
  std::uint64_t decimal(std::string_view key);
  // Returns the text under `key`, or the bytes under `key`_base64; empty if both are absent.
  std::string bytes(std::string_view key);
  std::string properties();  // Returns the properties encoded as in Message::forwarded.

  // Records that `key` does not have the expected value, unless there is an earlier error.
  void fail(std::string_view key, std::string_view expected);
  // Returns the first error. A key that was never read is an error too.
  Result<void> end();

 private:
  const Json* find(std::string_view key);  // Returns null if absent, or after an error.
  const std::string* find_text(std::string_view key, bool is_optional);

  const Json& object_;
  std::vector<std::string> read_keys_;
  std::string error_;
};

// Return whether a line may hold this value: MQTT UTF-8 of at most 65,535 bytes. A topic or filter
// may have any number of levels, because the importing broker applies its own limit. A filter may
// be a shared one.
bool is_importable_text(std::string_view text);
bool is_importable_topic(std::string_view topic);
bool is_importable_filter(std::string_view filter);

// Sets `key` to the time in milliseconds, unless the time is never or negative.
void put_time(Json& object, std::string_view key, Instant at);
// Sets `key` if the bytes are MQTT UTF-8, and `key`_base64 otherwise.
void put_bytes(Json& object, std::string_view key, std::string_view bytes);
// Sets "properties" or "properties_base64" from Message::forwarded, unless that is empty.
void put_properties(Json& object, std::string_view forwarded);

}  // namespace tandemq
