// PackedNumbers: a short array of entries with kColumns numbers each. A column stores each number's
// distance from a base, in as few bytes as the largest distance needs, and in none if all its
// numbers are equal. Storing a number that does not fit re-encodes the whole array, so it suits a
// few hundred entries. Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace tandemq {

template <std::size_t kColumns>
class PackedNumbers {
 public:
  using Entry = std::array<std::uint64_t, kColumns>;

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t encoded_bytes() const { return bytes_.size(); }

  [[nodiscard]] std::uint64_t get(std::size_t i, std::size_t column) const {
    const std::size_t at = i * stride() + offsets_[column];
    std::uint64_t distance = 0;
    for (std::size_t byte = width(column); byte-- > 0;)
      distance = (distance << 8U) | bytes_[at + byte];
    return bases_[column] + distance;
  }

  [[nodiscard]] std::vector<Entry> entries() const {
    std::vector<Entry> all(size_);
    for (std::size_t i = 0; i < size_; ++i)
      for (std::size_t column = 0; column < kColumns; ++column) all[i][column] = get(i, column);
    return all;
  }

  // Returns the index of the first entry with at least this value; size() if there is none. The
  // numbers of the column must rise strictly.
  [[nodiscard]] std::size_t first_from(std::size_t column, std::uint64_t value) const {
    if (size_ == 0 || value <= get(0, column)) return 0;
    std::size_t end = std::min<std::uint64_t>(size_, value - get(0, column));
    if (get(end - 1, column) < value) return end;  // Always, if the numbers have no gaps.
    std::size_t begin = 0;
    while (begin < end) {
      const std::size_t middle = begin + (end - begin) / 2;
      if (get(middle, column) < value) {
        begin = middle + 1;
      } else {
        end = middle;
      }
    }
    return begin;
  }

  void assign(const std::vector<Entry>& all) {
    *this = PackedNumbers();
    if (all.empty()) return;
    for (std::size_t column = 0; column < kColumns; ++column) {
      std::uint64_t least = UINT64_MAX;
      std::uint64_t most = 0;
      for (const Entry& entry : all) {
        least = std::min(least, entry[column]);
        most = std::max(most, entry[column]);
      }
      bases_[column] = least;
      offsets_[column + 1] = static_cast<std::uint8_t>(offsets_[column] + width_of(most - least));
    }
    size_ = static_cast<std::uint32_t>(all.size());
    bytes_.resize(size_ * stride());
    for (std::size_t i = 0; i < size_; ++i)
      for (std::size_t column = 0; column < kColumns; ++column) put(i, column, all[i][column]);
  }

  void set(std::size_t i, std::size_t column, std::uint64_t value) {
    if (fits(column, value)) return put(i, column, value);
    std::vector<Entry> all = entries();
    all[i][column] = value;
    assign(all);
  }

  void push_back(const Entry& entry) {
    for (std::size_t column = 0; column < kColumns; ++column) {
      if (fits(column, entry[column])) continue;
      std::vector<Entry> all = entries();
      all.push_back(entry);
      return assign(all);
    }
    bytes_.resize(bytes_.size() + stride());
    for (std::size_t column = 0; column < kColumns; ++column) put(size_, column, entry[column]);
    ++size_;
  }

  void erase(std::size_t i) {
    const auto first = bytes_.begin() + static_cast<std::ptrdiff_t>(i * stride());
    bytes_.erase(first, first + static_cast<std::ptrdiff_t>(stride()));
    --size_;
    if (bytes_.size() <= bytes_.capacity() / 4) shrink_to_fit();
  }

  void shrink_to_fit() { bytes_.shrink_to_fit(); }

 private:
  static std::size_t width_of(std::uint64_t distance) {
    return static_cast<std::size_t>(64 - std::countl_zero(distance) + 7) / 8;
  }
  [[nodiscard]] std::size_t stride() const { return offsets_[kColumns]; }
  [[nodiscard]] std::size_t width(std::size_t column) const {
    return std::size_t{offsets_[column + 1]} - offsets_[column];
  }
  // The distance of a value below the base wraps around, and so fits only eight bytes.
  [[nodiscard]] bool fits(std::size_t column, std::uint64_t value) const {
    return width_of(value - bases_[column]) <= width(column);
  }
  void put(std::size_t i, std::size_t column, std::uint64_t value) {
    const std::size_t at = i * stride() + offsets_[column];
    const std::size_t end = at + width(column);
    std::uint64_t distance = value - bases_[column];
    for (std::size_t byte = at; byte < end; ++byte, distance >>= 8U)
      bytes_[byte] = static_cast<std::uint8_t>(distance);
  }

  std::vector<std::uint8_t> bytes_;  // The entries in order; numbers are little-endian.
  Entry bases_{};
  // The offset of each column within an entry, followed by the size of an entry.
  std::array<std::uint8_t, kColumns + 1> offsets_{};
  std::uint32_t size_ = 0;
};

}  // namespace tandemq
