// former_options: options that older versions had. A configuration that names one is still valid:
// the option has no effect, and a warning says what holds in its place. Pure.
#pragma once

#include "config/finding.hpp"

#include <span>
#include <string_view>

namespace tandemq {

struct FormerOption {
  std::string_view key;
  std::string_view instead;  // A sentence.
};

std::span<const FormerOption> former_options();
const FormerOption* find_former_option(std::string_view key);  // Null: there was no such option.

// `place` is where the option stands: a file with its line, or "command line".
Finding warning_about(const FormerOption& option, std::string_view place);

}  // namespace tandemq
