// role_list: parses role names from untrusted JSON, which is a token's claim or an HTTP response.
// Pure; any thread.
#pragma once

#include "access/strict_json.hpp"
#include "base/result.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace tandemq {

constexpr std::size_t kRolesMax = 32;  // Per login, because each role slows down every check.
constexpr std::size_t kRoleNameSizeMax = 64;  // Bytes.

// Returns the distinct names in an array of strings, or in one string. The error is a clause to
// append to the name of the value.
Result<std::vector<std::string>> parse_role_list(const StrictJson& value,
                                                 std::size_t count_max = kRolesMax,
                                                 std::size_t name_size_max = kRoleNameSizeMax);

}  // namespace tandemq
