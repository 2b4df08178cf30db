// config_command: `tandemqctl config export`, `apply`, `rollback` and `pull`, and `tls set`. They
// read or write the operator's files, which the broker may be unable to reach. Called by main.
#pragma once

#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/command_line.hpp"
#include "config/finding.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

bool is_config_command(std::string_view name);
// Returns the exit status.
int run_config(const AdminClient& client, const Request& request, Instant now);

// For `doctor`: what the next reload or start of the running broker would apply, or refuse.
void add_unapplied_edits(const AdminClient& client, std::vector<Finding>& findings);

// Runs a command, and returns all of its rows.
tl::expected<std::vector<Json>, CommandFailure> ask_rows(const AdminClient& client,
                                                         std::string_view command,
                                                         const Json& arguments);

}  // namespace tandemq
