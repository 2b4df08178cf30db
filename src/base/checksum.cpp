#include "base/checksum.hpp"

#include <xxhash.h>

namespace tandemq {
namespace {

std::uint64_t table_secret = 0;

}  // namespace

// The faster "dispatch" variant slows down other code (findings/xxhash_dispatch_slows.sh).
std::uint64_t checksum(ByteView bytes, std::uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

std::uint32_t table_hash(ByteView bytes, std::uint32_t salt) {
  return static_cast<std::uint32_t>(checksum(bytes, table_secret + salt));
}

void set_table_secret(std::uint64_t secret) {
  table_secret = secret;
}

}  // namespace tandemq
