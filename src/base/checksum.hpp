// Checksums and hashes of bytes, with 64-bit XXH3. They detect corruption and differences, but do
// not resist deliberate collisions. Any thread.
#pragma once

#include "base/shared_bytes.hpp"
#include "base/wire.hpp"

#include <cstdint>
#include <span>

namespace tandemq {

std::uint64_t checksum(ByteView bytes, std::uint64_t seed = 0);
// Returns the checksum that the pieces would have if they were joined.
std::uint64_t checksum_of_pieces(std::span<const SharedBytes> pieces, std::uint64_t seed);

// Returns the checksum of ICMP and TCP instead: the ones' complement of the sum of all 16-bit words
// (RFC 1071). The size must be even.
std::uint16_t internet_checksum(ByteView bytes);

// Returns a hash for in-memory tables. It differs between processes, so it must not be stored.
// Different salts give independent hashes of the same bytes.
std::uint32_t table_hash(ByteView bytes, std::uint32_t salt = 0);
// Seeds table_hash() with a random value, so that an attacker cannot choose names that collide.
// Call it at startup, before any hash table or thread exists.
void set_table_secret(std::uint64_t secret);

}  // namespace tandemq
