// settings: the pairs of key and value that a configuration file or a command line holds, each with
// the place where it stands. Knows which keys exist, judges no value. The only unit that knows
// Boost.Program_options, whose exceptions end here. Pure: reads text, never a file.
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
  std::string place;  // "tandemq.conf:12" or "command line".
};

// An option of a program that is not a key of the configuration, such as --help.
struct CommandSwitch {
  std::string_view name;
  bool has_value = false;
};

struct SettingList {
  void append(SettingList other);

  std::vector<Setting> settings;       // Keys of the configuration, in the order of the source.
  std::vector<Setting> switches_used;  // On a command line only.
  // Unknown keys, and text that is not a key-value pair.
  std::vector<Finding> findings;
};

// The settings of the files that the pattern of an `include` line matches, in their order.
using ReadIncluded = std::function<Result<SettingList>(const std::string& pattern)>;

// `source` names the text in messages. Without `read_included` an `include` line is an error.
SettingList parse_config_text(std::string_view text, std::string_view source,
                              const ReadIncluded& read_included = nullptr);

// `words` are those after the name of the program.
SettingList parse_command_line(const std::vector<std::string>& words,
                               const std::vector<CommandSwitch>& switches);

}  // namespace tandemq
