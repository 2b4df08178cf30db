// process_limits: the resource limits and capabilities of this process. Any thread.
#pragma once

#include <cstdint>
#include <optional>

namespace tandemq {

std::uint64_t resident_bytes();  // 0 where the kernel does not say, as the next one.
std::uint64_t open_files_max();
void raise_open_files_max();  // As far as this process may.
// The effective limits.max_connections: `wanted`, capped by the limit on open files. If `wanted` is
// 0, as many as files and memory allow.
std::uint32_t clients_max(std::uint32_t wanted, std::uint64_t files_max,
                          std::uint64_t memory_bytes);
// CAP_NET_RAW, in force; nothing where the kernel does not say.
std::optional<bool> has_cap_net_raw();

}  // namespace tandemq
