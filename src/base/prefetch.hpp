// Asks the processor to load memory that is needed shortly. Under a heavy load, the messages in
// flight do not fit into its cache, and most of the time in a loop over them is spent waiting.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace tandemq {

// Prefetches the start of `bytes`. The hardware continues a longer sequence by itself. These
// functions must be inlined, because g++ deletes calls of a function that only prefetches.
[[gnu::always_inline]] inline void prefetch_bytes(std::string_view bytes) {
  constexpr std::size_t kLineBytes = 64;
  const std::size_t size = std::min(bytes.size(), 4 * kLineBytes);
#pragma GCC unroll 4
  for (std::size_t at = 0; at < size; at += kLineBytes) __builtin_prefetch(bytes.data() + at);
  __builtin_prefetch(bytes.data() + size);
}

template <class T>
[[gnu::always_inline]] inline void prefetch(const T* object) {
  if (object != nullptr) prefetch_bytes({reinterpret_cast<const char*>(object), sizeof(T)});
}

}  // namespace tandemq
