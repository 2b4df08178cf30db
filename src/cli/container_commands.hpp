// Lists the commands that need systemd or write to /etc/tandemq, and says what to do instead in a
// container. Pure; any thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"

#include <string_view>

namespace tandemq {

// Fails if the process runs in a container and the command cannot work there with these arguments.
// The error is one line that names the alternative.
Result<void> check_platform_supports(std::string_view command, const Json& arguments);

}  // namespace tandemq
