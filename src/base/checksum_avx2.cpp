#include "base/checksum_avx2.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace tandemq {
namespace {

std::uint64_t leave_avx2(std::uint64_t sum) {
#ifdef __AVX2__
  _mm256_zeroupper();  // g++ 12 omits this in xxHash's functions.
#endif
  return sum;
}

}  // namespace

std::uint64_t checksum_avx2(const char* bytes, std::size_t size, std::uint64_t seed) {
  return leave_avx2(XXH3_64bits_withSeed(bytes, size, seed));
}

std::uint64_t checksum_avx2(const iovec* pieces, std::size_t count, std::uint64_t seed) {
  XXH3_state_t state = {};
  XXH3_64bits_reset_withSeed(&state, seed);
  for (std::size_t i = 0; i < count; ++i)
    XXH3_64bits_update(&state, pieces[i].iov_base, pieces[i].iov_len);
  return leave_avx2(XXH3_64bits_digest(&state));
}

}  // namespace tandemq
