// A copy of XXH3 that is compiled for AVX2 on x86-64, where it is twice as fast for large inputs.
// The library's own choice of a variant slows down other code (findings/xxhash_dispatch_slows.sh).
// This unit must use no inline function of C++, because the linker might choose its AVX2 copy for
// the whole program. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include <sys/uio.h>

namespace tandemq {

// Return the same values as checksum(). On x86-64, the processor must have AVX2.
std::uint64_t checksum_avx2(const char* bytes, std::size_t size, std::uint64_t seed);
std::uint64_t checksum_avx2(const iovec* pieces, std::size_t count, std::uint64_t seed);

}  // namespace tandemq
