// service: what systemd does with the units of tandemq, by systemctl. Called by main, its thread,
// which waits. What is wrong is written to the standard error by the programs that are called.
#pragma once

#include "base/result.hpp"

#include <string>
#include <vector>

namespace tandemq {

inline constexpr const char* kBrokerUnit = "tandemq.service";
inline constexpr const char* kVipUnit = "tandemq-vip.service";
inline constexpr const char* kBrokerUser = "tandemq";

Result<void> systemctl(std::vector<std::string> words);  // Those behind systemctl.
// Whether the broker would start: as its own user, which may read less than root.
Result<void> check_config();
// Fails unless the process runs as root, which a command needs to write to /etc/tandemq.
Result<void> check_root();

}  // namespace tandemq
