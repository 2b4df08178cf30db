// The options of Mosquitto 2.0 and 2.1, one row each: its scope, the equivalent key here, and
// advice for the operator. A constant table; any thread.
#pragma once

#include "admin/migrate/mosquitto/mosquitto_conf.hpp"

#include <cstdint>
#include <span>
#include <string_view>

namespace tandemq {

struct MosquittoOption {
  enum class Scope : std::uint8_t {
    global,    // Applies to the whole broker; the last value wins.
    listener,  // Applies to the preceding listener.
    security,  // Like `listener` if per_listener_settings is true, and `global` otherwise.
    bridge,    // Applies to the preceding `connection`.
  };
  // The type of a value. Except for `text`, Mosquitto reads only the first word, so a comment may
  // follow.
  enum class Value : std::uint8_t {
    number,
    flag,  // A boolean; 1 and 0 mean true and false.
    word,
    text,  // The rest of the line.
  };

  std::string_view name;
  Scope scope{};
  Value value{};
  std::string_view key;          // The tandemq setting that gets the value unchanged; empty: none.
  std::uint64_t zero_means = 0;  // The replacement for a 0 that means "no limit".
  std::string_view advice;       // The note that is reported if the option is set; empty: none.
  MosquittoNote::Kind kind{};    // The kind of that note.
  bool is_2_1 = false;           // Whether the option is new in 2.1.
  std::string_view harmless{};   // A value that needs no advice.
};

std::span<const MosquittoOption> mosquitto_options();
// Returns the option with this name, or null if Mosquitto 2.0 and 2.1 have none.
const MosquittoOption* find_mosquitto_option(std::string_view name);

}  // namespace tandemq
