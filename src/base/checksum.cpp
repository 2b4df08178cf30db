#include "base/checksum.hpp"

#include "base/checksum_avx2.hpp"
#include "base/ensure.hpp"

#include <memory>
#include <vector>

#include <xxhash.h>

namespace tandemq {
namespace {

std::uint64_t table_secret = 0;

bool prefers_avx2([[maybe_unused]] std::size_t size) {
#ifdef __x86_64__
  constexpr std::size_t kVectorBytesMin = 16'384;  // The vector units take a while to wake up.
  return size >= kVectorBytesMin && __builtin_cpu_supports("avx2");
#else
  return false;
#endif
}

[[gnu::noinline]] std::uint64_t streamed_checksum(std::span<const SharedBytes> pieces,
                                                  std::uint64_t seed) {
  std::vector<iovec> parts;
  parts.reserve(pieces.size());
  std::size_t size = 0;
  for (const SharedBytes& piece : pieces) {
    parts.push_back({const_cast<char*>(piece.data()), piece.size()});
    size += piece.size();
  }
  if (prefers_avx2(size)) return checksum_avx2(parts.data(), parts.size(), seed);
  const std::unique_ptr<XXH3_state_t, XXH_errorcode (*)(XXH3_state_t*)> state(XXH3_createState(),
                                                                              XXH3_freeState);
  ENSURE(state != nullptr, "there is memory for the state of a checksum");
  XXH3_64bits_reset_withSeed(state.get(), seed);
  for (const iovec& part : parts) XXH3_64bits_update(state.get(), part.iov_base, part.iov_len);
  return XXH3_64bits_digest(state.get());
}

}  // namespace

std::uint64_t checksum(ByteView bytes, std::uint64_t seed) {
  if (prefers_avx2(bytes.size())) return checksum_avx2(bytes.data(), bytes.size(), seed);
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

std::uint64_t checksum_of_pieces(std::span<const SharedBytes> pieces, std::uint64_t seed) {
  return pieces.size() == 1 ? checksum(pieces.front(), seed) : streamed_checksum(pieces, seed);
}

std::uint16_t internet_checksum(ByteView bytes) {
  std::uint32_t sum = 0;
  for (Reader reader(bytes); reader.size() >= 2;) sum += reader.u16();
  while (sum > UINT16_MAX) sum = (sum & UINT16_MAX) + (sum >> 16U);
  return static_cast<std::uint16_t>(~sum);
}

std::uint32_t table_hash(ByteView bytes, std::uint32_t salt) {
  return static_cast<std::uint32_t>(checksum(bytes, table_secret + salt));
}

void set_table_secret(std::uint64_t secret) {
  table_secret = secret;
}

}  // namespace tandemq
