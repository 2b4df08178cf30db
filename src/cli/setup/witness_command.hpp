// The commands for the built-in witness. Root on one node cannot edit the files of the other, so a
// node changes its own settings first, and then asks the other one through the broker. There,
// tandemq-witness-change.service makes the same change. The functions block the main thread.
#pragma once

#include "base/json.hpp"
#include "cli/client.hpp"
#include "cli/command_line.hpp"

namespace tandemq {

int run_add_witness(const AdminClient& client, const Request& request);
int run_remove_witness(const AdminClient& client, const Request& request);
// Runs `witness apply`, which makes the change that the other node has requested.
int run_witness_apply(const AdminClient& client, const Request& request);

}  // namespace tandemq
