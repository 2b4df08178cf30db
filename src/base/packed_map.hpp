// PackedMap: an ordered map for very many short keys and values. Neighbouring entries share a block
// of bytes, like the rows in a leaf of a B-tree, so the map takes about half as much again as its
// keys and values. A std::map would add 64 bytes or more to each entry. Each change scans and
// copies one block. Pure; not thread-safe.
#pragma once

#include "base/wire.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

class PackedMap {
 public:
  using Entry = std::pair<std::string, std::string>;  // A key and its value.

  // These two return the earlier value, if the key had one.
  std::optional<std::string> put(ByteView key, ByteView value);
  std::optional<std::string> erase(ByteView key);

  [[nodiscard]] std::optional<std::string> find(ByteView key) const;
  // Returns up to `count` entries in order, beginning with the first key that is not below `from`.
  [[nodiscard]] std::vector<Entry> page(ByteView from, std::size_t count) const;
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t block_count() const { return blocks_.size(); }

 private:
  // Replaces the key's entry with the encoded `entry`, which may be empty.
  std::optional<std::string> replace(ByteView key, ByteView entry);

  // Each block is listed under the lowest key that belongs in it, which is "" for the first. It is
  // a sorted series of: varint_bytes key | varint_bytes value. Only the first block may be empty.
  std::map<std::string, std::string, std::less<>> blocks_{{"", ""}};
  std::size_t size_ = 0;
};

}  // namespace tandemq
