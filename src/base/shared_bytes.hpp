// SharedBytes: immutable bytes that keep their buffer alive. A record reaches the disk and the link
// in this form, from the buffer in which it was sealed or received. Any thread.
#pragma once

#include "base/wire.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

namespace tandemq {

class SharedBytes {
 public:
  using Owner = std::shared_ptr<const void>;

  SharedBytes() = default;
  SharedBytes(Owner owner, ByteView bytes) : owner_(std::move(owner)), bytes_(bytes) {}
  SharedBytes(std::string bytes) {
    auto owner = std::make_shared<const std::string>(std::move(bytes));
    bytes_ = *owner;
    owner_ = std::move(owner);
  }
  SharedBytes(const char* text) : SharedBytes(std::string(text)) {}

  operator ByteView() const { return bytes_; }  // NOLINT(google-explicit-constructor)
  [[nodiscard]] const char* data() const { return bytes_.data(); }
  [[nodiscard]] std::size_t size() const { return bytes_.size(); }
  [[nodiscard]] const Owner& owner() const { return owner_; }
  friend bool operator==(const SharedBytes& a, const SharedBytes& b) {
    return a.bytes_ == b.bytes_;
  }

 private:
  Owner owner_;
  ByteView bytes_;
};

}  // namespace tandemq
