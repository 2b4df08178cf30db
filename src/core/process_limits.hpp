// process_limits: what this process may do and how much of it, as the kernel says. Any thread.
#pragma once

#include <cstdint>
#include <optional>

namespace tandemq {

std::uint64_t resident_bytes();  // 0 where the kernel does not say, as the next one.
std::uint64_t open_files_max();
void raise_open_files_max();  // As far as this process may.
// What limits.max_connections comes to: `wanted`, but no more than the open files allow. 0: what
// files and memory allow.
std::uint32_t clients_max(std::uint32_t wanted, std::uint64_t files_max,
                          std::uint64_t memory_bytes);
// CAP_NET_RAW, in force; nothing where the kernel does not say.
std::optional<bool> may_send_raw();

}  // namespace tandemq
