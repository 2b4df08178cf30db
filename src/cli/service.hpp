// Controls the systemd units of tandemq. The functions block the main thread, and the programs that
// they run write their own errors to the standard error.
#pragma once

#include "base/result.hpp"
#include "config/files.hpp"

#include <string>
#include <vector>

namespace tandemq {

inline constexpr const char* kBrokerUnit = "tandemq.service";
inline constexpr const char* kVipUnit = "tandemq-vip.service";

// Runs systemctl with these arguments, the last of which is a unit. Fails unless it exits with 0.
Result<void> systemctl(std::vector<std::string> words);
// Fails if the broker would not start with its configuration. The check runs as the broker's user,
// who can read fewer files than root.
Result<void> check_config();
// Fails unless the process runs as root, which a command needs to write to /etc/tandemq.
Result<void> check_root();

}  // namespace tandemq
