// Entropy: cryptographically secure random bytes from getrandom(), fetched 1 KB at a time. Not
// thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace tandemq {

class Entropy {
 public:
  std::array<std::uint8_t, 16> take();
  std::uint64_t take_number();
  std::string take_bytes(std::size_t size);

 private:
  std::array<std::uint8_t, 1'024> bytes_{};
  std::size_t used_ = sizeof(bytes_);
};

}  // namespace tandemq
