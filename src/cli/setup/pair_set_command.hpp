// pair_set_command: runs `tandemqctl pair set address`, `network` and `gateway`, and `witness add`
// and `remove`. Called by main, its thread, which waits.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"

#include <string_view>

namespace tandemq {

bool is_pair_setting(std::string_view command);
int run_pair_setting(const AdminClient& client, const Request& request);

}  // namespace tandemq
