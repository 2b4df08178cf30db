#include "base/packed_map.hpp"

#include <iterator>

namespace tandemq {
namespace {

// A larger block is split between two entries, and a smaller one joins the block before it.
constexpr std::size_t kPackedBlockMax = 512;
constexpr std::size_t kPackedBlockMin = 128;

// A block, cut around the place of a key.
struct BlockView {
  ByteView before;
  std::optional<std::string> value;  // Empty if the block lacks the key.
  ByteView after;
};

BlockView cut_at_key(ByteView block, ByteView key) {
  for (Reader reader(block); reader.size() > 0;) {
    const std::size_t begin = block.size() - reader.size();
    const auto order = reader.varint_bytes() <=> key;
    const ByteView value = reader.varint_bytes();
    if (std::is_eq(order)) return {block.substr(0, begin), std::string(value), reader.remaining()};
    if (std::is_gt(order)) return {block.substr(0, begin), std::nullopt, block.substr(begin)};
  }
  return {block, std::nullopt, {}};
}

// Returns the entries that begin in the second half of a block, which may be none.
ByteView second_half_of(ByteView block) {
  Reader reader(block);
  while (reader.size() > block.size() / 2) {
    reader.varint_bytes();
    reader.varint_bytes();
  }
  return reader.remaining();
}

}  // namespace

std::optional<std::string> PackedMap::put(ByteView key, ByteView value) {
  std::string entry;
  Writer writer(entry);
  writer.varint_bytes(key);
  writer.varint_bytes(value);
  std::optional<std::string> earlier = replace(key, entry);
  if (!earlier) ++size_;
  return earlier;
}

std::optional<std::string> PackedMap::erase(ByteView key) {
  std::optional<std::string> earlier = replace(key, {});
  if (earlier) --size_;
  return earlier;
}

std::optional<std::string> PackedMap::replace(ByteView key, ByteView entry) {
  auto block = std::prev(blocks_.upper_bound(key));
  BlockView parts = cut_at_key(block->second, key);
  std::string bytes;
  bytes.reserve(parts.before.size() + entry.size() + parts.after.size());
  bytes.append(parts.before).append(entry).append(parts.after);
  if (bytes.size() < kPackedBlockMin && block != blocks_.begin()) {
    block = std::prev(blocks_.erase(block));
    bytes.insert(0, block->second);
  }
  if (bytes.size() > kPackedBlockMax) {
    const ByteView moved = second_half_of(bytes);
    if (!moved.empty()) blocks_.emplace(Reader(moved).varint_bytes(), moved);
    bytes.resize(bytes.size() - moved.size());
  }
  bytes.shrink_to_fit();
  block->second.swap(bytes);
  return std::move(parts.value);
}

std::optional<std::string> PackedMap::find(ByteView key) const {
  return cut_at_key(std::prev(blocks_.upper_bound(key))->second, key).value;
}

std::vector<PackedMap::Entry> PackedMap::page(ByteView from, std::size_t count) const {
  std::vector<Entry> entries;
  auto block = std::prev(blocks_.upper_bound(from));
  for (; block != blocks_.end() && entries.size() < count; ++block) {
    for (Reader reader(block->second); reader.size() > 0 && entries.size() < count;) {
      const ByteView key = reader.varint_bytes();
      const ByteView value = reader.varint_bytes();
      if (key >= from) entries.emplace_back(key, value);
    }
  }
  return entries;
}

}  // namespace tandemq
