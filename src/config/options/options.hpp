// The options directory holds the option table, which has one row for each configuration key.
// Parsing, printing, reloading, the sample file and the manual page all work from this table, so a
// new setting needs only a field and a row. The rows are in option_table.cpp; the defaults are
// the initial values in Config. The table is constant and the functions are pure; any thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "config/config.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace tandemq {

// A pointer to an option's field in a Config. Its type determines how the value is parsed.
using ConfigField =
    std::variant<bool*, std::uint8_t*, std::uint16_t*, std::uint32_t*, std::uint64_t*,
                 Milliseconds*, Seconds*, std::string*, ShareStrategy*, ReplicationMode*,
                 FailoverPolicy*, std::vector<ListenerConfig>*, std::vector<AckRule>*,
                 QueueFullConfig*, std::vector<ExpiryRule>*, std::vector<TrustRule>*,
                 std::vector<std::string>*>;

// The allowed values of an option. A string option without `words` accepts any MQTT UTF-8 text.
struct ConfigRange {
  std::uint64_t min = 0;  // The bounds of a number, in the unit of its field.
  std::uint64_t max = 0;
  bool is_size = false;  // Whether the number is in bytes and may end in K, M, G or T.
  std::span<const std::string_view> words;  // The choices, in enum order for an enum.
  bool is_secret = false;                   // Whether the value must never be shown.
  // Whether 0 allows nothing, unlike in most limits. Operators write `none` for it, and may write
  // `unlimited` for `max`. The log has the numbers, which earlier versions can read.
  bool has_none = false;
};

// The text that is shown in place of a secret value.
inline constexpr std::string_view kHiddenValue = "(hidden)";
inline constexpr std::string_view kNoneValue = "none";  // See ConfigRange::has_none.

struct ConfigOption {
  enum class Reload : std::uint8_t { live, after_restart };

  std::string_view key;
  ConfigField (*field)(Config&);
  ConfigRange range;
  Reload reload;                 // When a changed value takes effect.
  std::string_view description;  // The text for the sample file and the manual page.
  bool is_listed = true;         // False for a setting that exists only for tests and benchmarks.
};

// Returns all options in the order of the sample file.
std::span<const ConfigOption> config_options();

// Returns the option that has this key or used to have it, or null.
const ConfigOption* find_option(std::string_view key);
// Returns the key that the user probably meant, or an empty text if none is similar.
std::string_view nearest_key(std::string_view wrong);

// Parses the value and sets the option, or appends to it if it is repeatable. The error names the
// key and the allowed values.
Result<void> set_value(Config& config, const ConfigOption& option, std::string_view value);
// Returns whether the value is a 0 that its author may have meant as "no limit". set_value()
// accepts it, because it may be in effect already; a new one is refused with
// ambiguous_zero_error().
bool is_ambiguous_zero(const ConfigOption& option, std::string_view value);
std::string ambiguous_zero_error(std::string_view key);
// Restores the default. QueueFullConfig::usual stays, so that a new list of rules cannot turn
// `reject` into a policy that drops messages.
void clear_value(Config& config, const ConfigOption& option);
bool is_repeatable(const ConfigOption& option);
// Returns whether the values are rules of several words, such as "block topic a/#".
bool takes_rules(const ConfigOption& option);
// Copies the option's value from one Config to the other.
void copy_value(const Config& from, Config& to, const ConfigOption& option);

// Returns the values in the form that set_value() accepts: one, or any number if repeatable.
// They include secrets.
std::vector<std::string> values_of(const Config& config, const ConfigOption& option);
// Returns the option's value as shown_value(). The values of a repeatable option are joined by ",
// ".
std::string value_of(const Config& config, const ConfigOption& option);
// Returns a value for an operator or the log: itself, kHiddenValue for a secret that is set, or
// kNoneValue for an ambiguous 0.
std::string shown_value(const ConfigOption& option, std::string_view value);
std::string default_of(const ConfigOption& option);
// Describes the values that the option accepts, such as "a number from 1 to 65535".
std::string describe_allowed_values(const ConfigOption& option);

}  // namespace tandemq
