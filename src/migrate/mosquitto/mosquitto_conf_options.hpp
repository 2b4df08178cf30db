// The options of Mosquitto 2.0 and 2.1, one row each: its scope, the equivalent key here, and
// advice for the operator. Plain values.
#pragma once

#include "migrate/mosquitto/mosquitto_conf.hpp"

#include <cstdint>
#include <span>
#include <string_view>

namespace tandemq {

struct MosquittoOption {
  enum class Scope : std::uint8_t {
    global,    // One value for the broker; the last one holds.
    listener,  // Of the listener above it.
    security,  // Of the listener above it if per_listener_settings is true, or else everywhere.
    bridge,    // Of the `connection` above it.
  };
  // Mosquitto reads only the first word of a value, so a comment may follow, unless it is a text.
  enum class Value : std::uint8_t {
    number,
    flag,  // 1 and 0 stand for true and false.
    word,
    text,  // The rest of the line.
  };

  std::string_view name;
  Scope scope{};
  Value value{};
  std::string_view key;          // Ours; empty: there is none, or it is not a plain copy.
  std::uint64_t zero_means = 0;  // For numbers whose 0 says "no limit".
  std::string_view advice;       // Reported whenever the option is set. Empty: nothing.
  MosquittoNote::Kind kind{};    // Of the advice.
  bool is_2_1 = false;           // 2.0 does not know it.
  std::string_view harmless{};   // A value that needs no advice.
};

std::span<const MosquittoOption> mosquitto_options();
// Null: Mosquitto 2.0 and 2.1 have no such option.
const MosquittoOption* find_mosquitto_option(std::string_view name);

}  // namespace tandemq
