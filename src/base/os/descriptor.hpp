// Descriptor: owns a file descriptor, and closes it on destruction. One thread at a time, except
// for the const methods.
#pragma once

#include "base/result.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include <sys/types.h>

namespace tandemq {

// The size limit for configuration files, and for devices and pipes, which may be endless.
inline constexpr std::size_t kSmallFileMax = 64U << 20U;

class Descriptor {
 public:
  // Takes ownership of `number`. A negative one, as from a failed call, makes an empty descriptor.
  explicit Descriptor(int number) : number_(number) {}
  Descriptor() = default;
  ~Descriptor() { reset(); }
  Descriptor(Descriptor&& other) noexcept : number_(other.release()) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    reset(other.release());
    return *this;
  }

  // Calls open(2) and adds O_CLOEXEC. Returns an empty descriptor and sets errno on failure.
  static Descriptor open(const std::string& path, int flags, mode_t mode = 0600);

  explicit operator bool() const { return number_ >= 0; }
  [[nodiscard]] int number() const { return number_; }
  // Gives up ownership, and returns the number.
  int release() { return std::exchange(number_, -1); }
  // Closes the descriptor and takes ownership of `number`. Preserves errno.
  void reset(int number = -1);

  // Writes all bytes. Returns false and sets errno on failure.
  [[nodiscard]] bool write_all(std::string_view bytes) const;
  // Reads up to the end of the file. Fails after `size_max` bytes, or after kSmallFileMax if the
  // file is not a regular one. The error is only the reason, such as "it is a directory". Its
  // cause is `damage` after an I/O error.
  [[nodiscard]] Result<std::string> read_all(std::size_t size_max) const;

 private:
  int number_ = -1;
};

}  // namespace tandemq
