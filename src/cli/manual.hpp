// Generates --help and docs/man/tandemqctl.1 from the command table. A test compares that file with
// man_page(). Pure.
#pragma once

#include <string>
#include <string_view>

namespace tandemq {

// Returns the help for a group, a command, or the first words of several commands, and an overview
// of one screen if `topic` is empty. Returns an empty string for an unknown topic.
std::string help_text(std::string_view topic);

// Returns the manual page in roff format.
std::string man_page();

}  // namespace tandemq
