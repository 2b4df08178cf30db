// socket_group: sets the group that may use the admin socket. Called by AdminService at startup.
#pragma once

#include "base/result.hpp"

#include <string>

namespace tandemq {

// Changes the socket's group. The error tells the operator what to do. A missing default group is
// not an error.
Result<void> set_socket_group(const std::string& socket_path, const std::string& group,
                              bool is_default);

}  // namespace tandemq
