// SplicedBytes: a sequence of bytes whose large parts are shared instead of copied. It lets a link
// encrypt a record from the buffer that also goes to the disk. Pure; one thread.
#pragma once

#include "base/shared_bytes.hpp"
#include "base/wire.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

namespace tandemq {

class SplicedBytes {
 public:
  // Returns the bytes that are not shared. Appending to them appends to the sequence.
  [[nodiscard]] std::string& own() { return own_; }
  void append(const SharedBytes& bytes) {
    if (bytes.size() < kSharedBytesMin) {
      own_.append(bytes);
    } else {
      splices_.push_back({size() + bytes.size(), own_.size(), bytes});
    }
  }
  void clear() {
    own_.clear();
    splices_.clear();
  }

  [[nodiscard]] std::size_t size() const {
    return own_.size() + (splices_.empty() ? 0 : splices_.back().end - splices_.back().own_before);
  }
  // Returns the bytes from `offset` on that are contiguous in memory; none only at the end.
  [[nodiscard]] ByteView piece_at(std::size_t offset) const {
    const auto next = std::partition_point(splices_.begin(), splices_.end(),
                                           [offset](const Splice& s) { return s.end <= offset; });
    if (next == splices_.end()) return ByteView(own_).substr(own_.size() - (size() - offset));
    const std::size_t begin = next->end - next->bytes.size();
    if (offset >= begin) return ByteView(next->bytes).substr(offset - begin);
    return ByteView(own_).substr(next->own_before - (begin - offset), begin - offset);
  }

 private:
  // Each piece ends a TLS record, which costs more than copying fewer bytes.
  static constexpr std::size_t kSharedBytesMin = 32'768;

  struct Splice {
    std::size_t end = 0;         // The offset in the sequence just after `bytes`.
    std::size_t own_before = 0;  // The number of own bytes before `bytes`.
    SharedBytes bytes;
  };

  std::string own_;
  std::vector<Splice> splices_;
};

}  // namespace tandemq
