// PackedNumbers: a short array of entries with kColumns numbers each. A column stores each number's
// distance from a base, in as few bytes as the largest distance needs, and in none if all its
// numbers are equal. Storing a number that does not fit re-encodes the whole array, so it suits a
// few hundred entries. Not thread-safe.
#pragma once

#include "base/wire.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <vector>

namespace tandemq {

// Reads one column of a PackedNumbers. It is valid until the array changes.
struct PackedColumn {
  const std::uint8_t* first = nullptr;
  std::size_t stride = 0;
  std::uint64_t base = 0;
  std::uint64_t distance_max = 0;

  [[nodiscard]] std::uint64_t operator[](std::size_t i) const {
    std::uint64_t word = 0;
    std::memcpy(&word, first + i * stride, sizeof word);
    return base + (word & distance_max);
  }
};

template <std::size_t kColumns>
class PackedNumbers {
 public:
  using Entry = std::array<std::uint64_t, kColumns>;

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t encoded_bytes() const { return size_ * stride(); }

  [[nodiscard]] std::uint64_t get(std::size_t i, std::size_t column) const {
    return view(column)[i];
  }
  // The array must not be empty.
  [[nodiscard]] PackedColumn view(std::size_t column) const {
    return {bytes_.data() + offsets_[column], stride(), bases_[column], distance_max(column)};
  }
  [[nodiscard]] std::array<PackedColumn, kColumns> views() const {
    std::array<PackedColumn, kColumns> all;
    for_each_column([&](std::size_t column) { all[column] = view(column); });
    return all;
  }

  [[nodiscard]] Entry entry(std::size_t i) const {
    Entry numbers;
    for_each_column([&](std::size_t column) { numbers[column] = get(i, column); });
    return numbers;
  }
  [[nodiscard]] std::vector<Entry> entries() const {
    std::vector<Entry> all(size_);
    for (std::size_t i = 0; i < size_; ++i) all[i] = entry(i);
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
    assign(all.size(), [&all](std::size_t i) { return all[i]; });
  }
  // Stores `count` entries. Calls `entry_at` several times with each index.
  template <class EntryAt>
  void assign(std::size_t count, EntryAt entry_at) {
    *this = PackedNumbers();
    if (count == 0) return;
    Entry least = entry_at(0);
    Entry most = least;
    for (std::size_t i = 1; i < count; ++i) {
      const Entry next = entry_at(i);
      for_each_column([&](std::size_t column) {
        least[column] = std::min(least[column], next[column]);
        most[column] = std::max(most[column], next[column]);
      });
    }
    bases_ = least;
    for (std::size_t column = 0; column < kColumns; ++column)
      offsets_[column + 1] =
          static_cast<std::uint8_t>(offsets_[column] + width_of(most[column] - bases_[column]));
    encode(count, entry_at);
  }

  void set(std::size_t i, std::size_t column, std::uint64_t value) {
    if (fits(column, value)) {
      const std::uint64_t changed =
          (word(i, column) & ~distance_max(column)) | (value - bases_[column]);
      std::memcpy(bytes_.data() + i * stride() + offsets_[column], &changed, kWordSize);
      return;
    }
    std::vector<Entry> all = entries();
    all[i][column] = value;
    assign(all);
  }

  // Adds 1 to the column of each of these entries, usually by writing a single byte. After set(), a
  // read of the next entry would stall the processor, because its word overlaps the one just
  // written.
  void increment(std::span<const std::size_t> indexes, std::size_t column) {
    for (auto i = indexes.begin(); i != indexes.end();) {
      std::uint8_t* const lowest = bytes_.data() + offsets_[column];
      const std::size_t step = stride();
      if (distance_max(column) > 0)
        for (; i != indexes.end() && lowest[*i * step] < UINT8_MAX; ++i) ++lowest[*i * step];
      if (i == indexes.end()) return;
      set(*i, column, get(*i, column) + 1);
      ++i;
    }
  }

  // Appends `count` entries. Calls `entry_at` several times with each index.
  template <class EntryAt>
  void append(std::size_t count, EntryAt entry_at) {
    Entry distances{};  // The bits that are set in any distance of a column.
    for (std::size_t i = 0; i < count; ++i) {
      const Entry next = entry_at(i);
      for_each_column(
          [&](std::size_t column) { distances[column] |= next[column] - bases_[column]; });
    }
    bool all_fit = true;
    for_each_column(
        [&](std::size_t column) { all_fit &= distances[column] <= distance_max(column); });
    if (all_fit) return encode(count, entry_at);
    const PackedNumbers old = std::move(*this);
    assign(old.size() + count,
           [&](std::size_t i) { return i < old.size() ? old.entry(i) : entry_at(i - old.size()); });
  }
  void push_back(const Entry& last) {
    append(1, [&last](std::size_t) { return last; });
  }

  void erase(std::size_t i) {
    const auto first = bytes_.begin() + static_cast<std::ptrdiff_t>(i * stride());
    bytes_.erase(first, first + static_cast<std::ptrdiff_t>(stride()));
    --size_;
    if (bytes_.size() <= bytes_.capacity() / 4) shrink_to_fit();
  }

  void shrink_to_fit() { bytes_.shrink_to_fit(); }

  // Writes the array as it lies in memory, so that reading it takes a single copy:
  //   varint count | for each column: varint base, u8 width | the entries
  void write(Writer& writer) const {
    writer.varint(size_);
    for (std::size_t column = 0; column < kColumns; ++column) {
      writer.varint(bases_[column]);
      writer.u8(static_cast<std::uint8_t>(offsets_[column + 1] - offsets_[column]));
    }
    writer.bytes({reinterpret_cast<const char*>(bytes_.data()), encoded_bytes()});
  }
  // Reads the result of write(). If that is malformed, fails the reader and returns an empty array.
  static PackedNumbers read(Reader& reader) {
    PackedNumbers numbers;
    const std::uint64_t count = reader.varint();
    if (count > UINT32_MAX) reader.fail();
    for (std::size_t column = 0; column < kColumns; ++column) {
      numbers.bases_[column] = reader.varint();
      const std::uint8_t width = reader.u8();
      if (width > kWordSize) reader.fail();
      numbers.offsets_[column + 1] = static_cast<std::uint8_t>(numbers.offsets_[column] + width);
    }
    const ByteView bytes = reader.bytes(count * numbers.stride());
    if (!reader.ok()) return {};
    numbers.size_ = static_cast<std::uint32_t>(count);
    numbers.bytes_.resize(bytes.size() + kWordSize);
    bytes.copy(reinterpret_cast<char*>(numbers.bytes_.data()), bytes.size());
    return numbers;
  }

 private:
  static_assert(std::endian::native == std::endian::little);
  static constexpr std::size_t kWordSize = sizeof(std::uint64_t);

  // An unrolled loop. A start runs it for millions of entries.
  template <std::size_t column = 0, class Visit>
  [[gnu::always_inline]] static void for_each_column(Visit visit) {
    visit(column);
    if constexpr (column + 1 < kColumns) for_each_column<column + 1>(visit);
  }
  static std::size_t width_of(std::uint64_t distance) {
    return static_cast<std::size_t>(64 - std::countl_zero(distance) + 7) / 8;
  }
  [[nodiscard]] std::size_t stride() const { return offsets_[kColumns]; }
  [[nodiscard]] std::uint64_t distance_max(std::size_t column) const {
    const unsigned half = 4U * (unsigned{offsets_[column + 1]} - offsets_[column]);
    return ~(UINT64_MAX << half << half);  // One shift by 64 would be undefined.
  }
  // The distance of a value below the base wraps around, and so fits only eight bytes.
  [[nodiscard]] bool fits(std::size_t column, std::uint64_t value) const {
    return value - bases_[column] <= distance_max(column);
  }
  // Returns the eight bytes that begin with the number.
  [[nodiscard]] std::uint64_t word(std::size_t i, std::size_t column) const {
    std::uint64_t bytes = 0;
    std::memcpy(&bytes, bytes_.data() + i * stride() + offsets_[column], kWordSize);
    return bytes;
  }
  // Appends entries that fit. Each number overwrites the unused bytes of the word before it.
  template <class EntryAt>
  void encode(std::size_t count, EntryAt entry_at) {
    const std::size_t begin = encoded_bytes();
    size_ += static_cast<std::uint32_t>(count);
    bytes_.resize(encoded_bytes() + kWordSize);
    std::uint8_t* out = bytes_.data() + begin;
    const auto offsets = offsets_;  // Copies, because a write through `out` might alias a member.
    const Entry bases = bases_;
    for (std::size_t i = 0; i < count; ++i, out += offsets.back()) {
      const Entry next = entry_at(i);
      for_each_column([&](std::size_t column) {
        const std::uint64_t distance = next[column] - bases[column];
        std::memcpy(out + offsets[column], &distance, kWordSize);
      });
    }
  }

  // The entries in order, and a spare word, so that each number can be accessed as a whole word.
  std::vector<std::uint8_t> bytes_;
  Entry bases_{};
  // The offset of each column within an entry, followed by the size of an entry.
  std::array<std::uint8_t, kColumns + 1> offsets_{};
  std::uint32_t size_ = 0;
};

}  // namespace tandemq
