// user_items: finds the items that hold the MQTT users, and explains what the first user changes.
// Give the functions the settings in effect. Pure.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns the names of the shared password files that the listeners use, or only `passwd` if they
// use none yet. The list is empty if all their password files belong to this node alone.
std::vector<std::string> user_items(const Config& config);
// Returns `wanted` if user_items() has it, or the first of those if `wanted` is empty.
Result<std::string> choose_user_item(const Config& config, std::string_view wanted);

// Returns lines for the operator about how logins change when the first password file appears.
std::vector<std::string> first_user_notes(const Config& config);

}  // namespace tandemq
