// Checksums and digests of bytes: XXH3 with 64 bits. Finds damage and difference; it does not
// protect against deliberate collisions.
#pragma once

#include "base/wire.hpp"

#include <cstdint>

namespace tandemq {

std::uint64_t checksum(ByteView bytes, std::uint64_t seed = 0);

// For hash tables in memory. `salt` makes different hashes of the same bytes.
std::uint32_t table_hash(ByteView bytes, std::uint32_t salt = 0);
// Random, so that an attacker cannot choose names with equal hashes. At the start of the process,
// before there are tables and threads.
void set_table_secret(std::uint64_t secret);

}  // namespace tandemq
