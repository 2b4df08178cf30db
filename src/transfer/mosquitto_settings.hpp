// The parsed lines of a mosquitto.conf (2.0 and 2.1), grouped by broker, listener and plugin.
// mosquitto_conf translates them. Pure.
#pragma once

#include "transfer/mosquitto_conf.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct MosquittoValue {
  std::string value;
  std::string place;  // "mosquitto.conf:12: max_qos: "
};
using MosquittoValues = std::map<std::string, MosquittoValue, std::less<>>;  // By option.

struct MosquittoPlugin {
  std::string file;  // Without its folder: "mosquitto_dynamic_security.so".
  std::string place;
  MosquittoValues options;  // plugin_opt_NAME as NAME.
};

// The options of the broker, or those of a listener. Logins and rights can be in either.
struct MosquittoScope {
  MosquittoValues options;
  std::vector<std::shared_ptr<MosquittoPlugin>> plugins;
  std::string origins;  // Of websockets_origin, divided by commas.

  [[nodiscard]] const MosquittoValue* find(std::string_view option) const;  // Null: not set.
  [[nodiscard]] bool is_true(std::string_view option) const;
};

struct MosquittoListener {
  std::string port = "1883";
  std::string host;
  std::string place;
  MosquittoScope own;
};

struct MosquittoBridge {  // A `connection`.
  std::string name;
  std::string place;
  MosquittoValues options;
  std::vector<std::string> topics;
};

struct MosquittoSettings {
  MosquittoScope everywhere;
  std::vector<MosquittoListener> listeners;  // Those that Mosquitto opens.
  std::vector<MosquittoBridge> bridges;
  std::vector<std::shared_ptr<MosquittoPlugin>> plugins;  // All that are loaded, used or not.
  bool is_local_only = false;  // No line asks for a listener: only this machine may connect.
  bool is_2_1 = false;         // It has options that 2.0 does not know.
  std::size_t log_level = 0;   // Index in kMosquittoLogLevels; 0: not set.
};

// From the least to the most that is written.
inline constexpr std::string_view kMosquittoLogLevels[] = {"", "error", "warn", "info", "debug"};

// Adds a note for each option that has no equivalent.
MosquittoSettings read_mosquitto_settings(const std::vector<MosquittoText>& texts,
                                          std::vector<MosquittoNote>& notes);

std::optional<std::uint64_t> mosquitto_number(std::string_view text);

}  // namespace tandemq
