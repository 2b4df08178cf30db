// Parses a list of role names from untrusted JSON: a token's claim or an HTTP response.
#pragma once

#include "access/strict_json.hpp"
#include "base/result.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace tandemq {

constexpr std::size_t kRolesMax = 32;         // Of one login: each costs at every check.
constexpr std::size_t kRoleNameSizeMax = 64;  // Bytes.

// Accepts an array of strings or one string. The error is a clause to append to a name.
Result<std::vector<std::string>> parse_role_list(const StrictJson& value);

}  // namespace tandemq
