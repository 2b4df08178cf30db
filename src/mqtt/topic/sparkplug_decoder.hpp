// SparkplugDecoder converts Sparkplug B payloads to JSON, for the console and the PostgreSQL sink:
//
//   {"timestamp": 1700000000000, "seq": 7,
//    "metrics": [{"name": "Oven/Temperature", "alias": 3, "type": "Int16", "value": -12}]}
//
// Only a birth must have the names and types of its metrics, so the decoder remembers births.
// docs/guides/sparkplug.md describes the format. Pure, and accepts any bytes; one thread at a time.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace tandemq {

class SparkplugDecoder {
 public:
  // Returns the payload of the last message to an NBIRTH or DBIRTH topic, or "" if there is none.
  using FindBirth = std::function<Result<std::string>(const std::string& topic)>;

  // The metrics that one birth declares.
  struct Birth {
    std::map<std::uint64_t, std::string> names;               // By alias.
    std::map<std::string, std::uint32_t, std::less<>> types;  // By name.
  };

  // A result ends after roughly `bytes_max` bytes of JSON, and then has "incomplete": true.
  explicit SparkplugDecoder(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns the payload as an object, or null if the topic is not Sparkplug's or the payload is
  // malformed. With `is_cut`, `payload` is only the beginning, and the result is "incomplete".
  // Calls `find_birth` if it needs a birth that it has not seen, and fails only if that fails.
  Result<Json> decode(std::string_view topic, std::string_view payload, bool is_cut,
                      const FindBirth& find_birth);

  // Returns an upper estimate of the bytes that the remembered births occupy.
  [[nodiscard]] std::size_t memory() const { return memory_; }
  void forget_births();

 private:
  void remember(const std::string& topic, std::string_view payload);

  std::size_t bytes_max_;
  std::map<std::string, Birth> births_;  // By topic. A birth that was not found is empty.
  std::size_t memory_ = 0;
};

}  // namespace tandemq
