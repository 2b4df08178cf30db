// The parts of the option table, and helpers for writing their rows. Constants; any thread.
#pragma once

#include "config/options/options.hpp"

#include <cstdint>
#include <span>
#include <string_view>

namespace tandemq {

std::span<const ConfigOption> node_options();   // The node, authentication, audit and storage.
std::span<const ConfigOption> pair_options();   // Replication, failover, witness and virtual IP.
std::span<const ConfigOption> limit_options();  // memory.*, limits.*, mqtt.*
std::span<const ConfigOption> alert_options();  // alert.*

namespace options_rows {

inline constexpr auto kLive = ConfigOption::Reload::live;
inline constexpr auto kAfterRestart = ConfigOption::Reload::after_restart;
inline constexpr bool kUnlisted = false;  // See ConfigOption::is_listed.

inline constexpr std::uint64_t kKilo = 1'024;
inline constexpr std::uint64_t kMega = kKilo * kKilo;
inline constexpr std::uint64_t kGiga = kMega * kKilo;

constexpr ConfigRange number(std::uint64_t min, std::uint64_t max) {
  return {min, max, false, {}};
}
constexpr ConfigRange size(std::uint64_t min, std::uint64_t max) {
  return {min, max, true, {}};
}
constexpr ConfigRange with_none(ConfigRange range) {
  range.has_none = true;
  return range;
}
constexpr ConfigRange words(std::span<const std::string_view> allowed) {
  return {0, 0, false, allowed};
}
constexpr ConfigRange secret_text() {
  return {0, 0, false, {}, true};
}
constexpr ConfigRange any() {
  return {};
}

}  // namespace options_rows
}  // namespace tandemq
