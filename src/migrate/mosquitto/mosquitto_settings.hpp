// The parsed lines of a mosquitto.conf (2.0 and 2.1), grouped by broker, listener and plugin.
// mosquitto_conf translates them. Pure.
#pragma once

#include "migrate/mosquitto/mosquitto_conf.hpp"

#include <cstdint>
#include <map>
#include <memory>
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
  std::string file;  // Without its directory: "mosquitto_dynamic_security.so".
  std::string place;
  MosquittoValues options;  // plugin_opt_NAME as NAME.
};

// The options of the broker, of a listener or of a bridge. Logins and rights can be in the first
// two.
struct MosquittoScope {
  MosquittoValues options;
  std::vector<std::shared_ptr<MosquittoPlugin>> plugins;
  std::vector<MosquittoValue> origins;  // The lines with websockets_origin.
  std::string unknown;                  // The last option that is not known; empty: none.

  [[nodiscard]] const MosquittoValue* find(std::string_view option) const;  // Null: not set.
  [[nodiscard]] std::string value(std::string_view option) const;           // Empty: not set.
  [[nodiscard]] bool is_true(std::string_view option) const;
  // Fails if the scope has an unknown option, because that may restrict access or turn on TLS.
  [[nodiscard]] Result<void> check_known() const;
};

struct MosquittoListener {
  std::string port = "1883";
  std::string host;
  std::string place;
  MosquittoScope own;

  // Whether each client needs a certificate that a proxy has verified, and is named after it.
  [[nodiscard]] bool has_users_from_proxy() const;
};

struct MosquittoBridge {  // A `connection`.
  std::string name;
  std::string place;
  MosquittoScope own;
  std::vector<MosquittoValue> topics;
};

struct MosquittoSettings {
  MosquittoScope global;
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

}  // namespace tandemq
