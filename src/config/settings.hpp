// Parses a configuration file or a command line into key-value pairs with their locations. It
// checks that the keys exist, but does not validate the values. This is the only unit that uses
// Boost.Program_options, and it catches Boost's exceptions. Pure functions that read no files; any
// thread.
#pragma once

#include "base/result.hpp"
#include "config/finding.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct Setting {
  std::string key;
  std::string value;
  std::string place;  // "tandemq.conf:12", "TANDEMQ_NODE_ID" or "command line".
};

// A command-line option that is not a configuration key, such as --help.
struct CommandSwitch {
  std::string_view name;
  bool has_value = false;
};

struct SettingList {
  void append(SettingList other);

  std::vector<Setting> settings;       // The configuration keys, in source order.
  std::vector<Setting> switches_used;  // The CommandSwitches on a command line.
  // Unknown keys, and text that is not a key-value pair.
  std::vector<Finding> findings;
};

// Returns the settings of all files that match the pattern of an `include` line, in order.
using ReadIncluded = std::function<Result<SettingList>(const std::string& pattern)>;

// Parses the text of a configuration file, which messages call `source`. Without `read_included`,
// an `include` line is an error.
SettingList parse_config_text(std::string_view text, std::string_view source,
                              const ReadIncluded& read_included = nullptr);

// Parses the arguments after the program name.
SettingList parse_command_line(const std::vector<std::string>& words,
                               const std::vector<CommandSwitch>& switches);

}  // namespace tandemq
