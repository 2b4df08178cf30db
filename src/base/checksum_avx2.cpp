#include "base/checksum_avx2.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace tandemq {

std::uint64_t checksum_avx2(const char* bytes, std::size_t size, std::uint64_t seed) {
  const std::uint64_t sum = XXH3_64bits_withSeed(bytes, size, seed);
#ifdef __AVX2__
  _mm256_zeroupper();  // g++ 12 omits this in xxHash's functions.
#endif
  return sum;
}

}  // namespace tandemq
