// config_command: `tandemqctl config export`, `apply`, `rollback` and `pull`, and `tls set`. They
// read or write the operator's files, which the broker may be unable to reach. Called by main.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"
#include "config/finding.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Each returns the exit status.
int run_config_export(const AdminClient& client, const Request& request);
int run_config_apply(const AdminClient& client, const Request& request);
int run_config_rollback(const AdminClient& client, const Request& request);
int run_config_pull(const AdminClient& client, const Request& request);
int run_tls_set(const AdminClient& client, const Request& request);

// Reads a file that the operator has named. Root follows no link of another user.
Result<std::string> read_operator_file(const std::string& path);

// For `doctor`: what the next reload or start of the running broker would apply, or refuse.
void add_unapplied_edits(const AdminClient& client, std::vector<Finding>& findings);

}  // namespace tandemq
