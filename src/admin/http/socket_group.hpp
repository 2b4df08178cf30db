// socket_group: sets the group that may use the admin socket. Called by AdminService at startup.
#pragma once

#include "base/result.hpp"

#include <string>

namespace tandemq {

// Gives the socket file to `group`; does nothing if that is empty. A group that does not exist is
// an error unless `is_default` is set; in a container the same holds for a group of which the
// process is not a member. The error tells the operator what to do.
Result<void> set_socket_group(const std::string& socket_path, const std::string& group,
                              bool is_default);

}  // namespace tandemq
