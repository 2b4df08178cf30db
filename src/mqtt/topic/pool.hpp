// Pool: objects of one type, addressed by small dense ids. It grows in chunks, so objects never
// move. Released ids are reused first, and releasing the last object frees all but one chunk.
// Object 0 always exists and is never handed out, so that id 0 can mean none. Not thread-safe.
#pragma once

#include "base/ensure.hpp"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <vector>

namespace tandemq {

template <class T>
class Pool {
 public:
  Pool() { chunks_.push_back(std::make_unique<T[]>(kChunk)); }

  // Returns the id of an unused, default-initialized object.
  std::uint32_t obtain() {
    if (!free_.empty()) {
      const std::uint32_t id = free_.back();
      free_.pop_back();
      return id;
    }
    ENSURE(used_ < std::numeric_limits<std::uint32_t>::max(), "record numbers have 32 bits");
    if (used_ == chunks_.size() * kChunk) chunks_.push_back(std::make_unique<T[]>(kChunk));
    return used_++;
  }

  void release(std::uint32_t id) {
    (*this)[id] = T{};
    free_.push_back(id);
    if (size() != 0) return;
    chunks_.resize(1);
    free_ = std::vector<std::uint32_t>();  // Not {}, which keeps the capacity.
    used_ = 1;
  }

  T& operator[](std::uint32_t id) { return chunks_[id / kChunk][id % kChunk]; }
  const T& operator[](std::uint32_t id) const { return chunks_[id / kChunk][id % kChunk]; }

  // Returns the number of objects in use.
  std::size_t size() const { return used_ - 1 - free_.size(); }
  std::size_t memory_size() const {
    return chunks_.size() * (kChunk * sizeof(T) + sizeof(chunks_[0])) + free_.capacity() * 4;
  }

 private:
  static constexpr std::uint32_t kChunk = 256;  // Objects; small, so an empty pool is cheap.

  std::vector<std::unique_ptr<T[]>> chunks_;
  std::vector<std::uint32_t> free_;
  std::uint32_t used_ = 1;
};

}  // namespace tandemq
