#include "storage/state/site_messages.hpp"

#include "base/ensure.hpp"
#include "storage/journal/wire_fields.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// A place is the low bits of a block's number and the index in it, plus 1. No window is so long
// that two of its blocks have the same low bits.
constexpr std::uint64_t kBlockMask = (1U << 20U) - 1;
constexpr std::uint64_t kGapMax = 1'000;

std::uint32_t place_of(std::uint64_t block, std::size_t i) {
  return static_cast<std::uint32_t>((block & kBlockMask) * SiteMessages::kBlockSize + i + 1);
}

std::uint32_t hash_of(const SiteDigest& digest) {
  return static_cast<std::uint32_t>(digest.low);
}

}  // namespace

const SiteBlock* SiteMessages::block(std::uint64_t number) const {
  if (blocks_.empty() || number < blocks_.front().number || number > blocks_.back().number)
    return nullptr;
  return &blocks_[number - blocks_.front().number];
}

bool SiteMessages::contains(const SiteDigest& digest) const {
  const std::uint32_t found = index_.find(hash_of(digest), [&](std::uint32_t place) {
    const std::uint64_t low = (place - 1) / kBlockSize;
    const std::uint64_t i = (low - blocks_.front().number) & kBlockMask;
    return blocks_[i].digests[(place - 1) % kBlockSize] == digest;
  });
  return found != 0;
}

void SiteMessages::add(const SiteDigest& digest, Instant at) {
  if (blocks_.empty()) {
    blocks_.emplace_back();
  } else if (blocks_.back().digests.size() == kBlockSize) {
    const std::uint64_t next = blocks_.back().number + 1;
    blocks_.push_back({next, {}, {}});
  }
  SiteBlock& last = blocks_.back();
  last.digests.push_back(digest);
  last.at = at;
  index_last(last.digests.size() - 1);
}

void SiteMessages::index_last(std::size_t place) {
  const SiteBlock& last = blocks_.back();
  index_.insert(hash_of(last.digests[place]), place_of(last.number, place));
}

void SiteMessages::forget(std::size_t blocks) {
  ENSURE(blocks == 0 || blocks < blocks_.size(), "the last block stays: the next one follows it");
  for (; blocks > 0; --blocks) {
    const SiteBlock& oldest = blocks_.front();
    for (std::size_t i = 0; i < oldest.digests.size(); ++i)
      index_.erase(hash_of(oldest.digests[i]), place_of(oldest.number, i));
    blocks_.pop_front();
  }
}

std::uint32_t SiteMessages::surplus_blocks(std::size_t count_max, Instant since) const {
  std::uint32_t blocks = 0;
  std::size_t left = size();
  while (blocks + 1 < blocks_.size() && (left >= count_max || blocks_[blocks].at < since))
    left -= blocks_[blocks++].digests.size();
  return blocks;
}

// A damaged row leaves a gap in the numbers, which is filled with empty blocks.
bool SiteMessages::restore(SiteBlock block) {
  if (block.digests.size() > kBlockSize) return false;
  if (!blocks_.empty()) {
    const std::uint64_t next = blocks_.back().number + 1;
    if (block.number < next || block.number - next > kGapMax) return false;
    while (blocks_.back().number + 1 < block.number)
      blocks_.push_back({blocks_.back().number + 1, blocks_.back().at, {}});
  }
  blocks_.push_back(std::move(block));
  for (std::size_t i = 0; i < blocks_.back().digests.size(); ++i) index_last(i);
  return true;
}

std::vector<std::string> SiteMessages::check() const {
  std::vector<std::string> violations;
  std::size_t count = 0;
  for (const SiteBlock& block : blocks_) {
    count += block.digests.size();
    const bool found = std::all_of(block.digests.begin(), block.digests.end(),
                                   [this](const SiteDigest& one) { return contains(one); });
    if (!found) violations.emplace_back("a message of another site is not found by its digest");
  }
  if (count != index_.size()) violations.emplace_back("the messages of other sites are miscounted");
  return violations;
}

std::string site_block_fields(const SiteBlock& block) {
  std::string fields;
  Writer writer(fields);
  write_instant(writer, block.at);
  for (const SiteDigest& digest : block.digests) {
    writer.u64(digest.high);
    writer.u64(digest.low);
  }
  return fields;
}

std::optional<SiteBlock> read_site_block(ByteView key, Reader& fields) {
  Reader key_fields(key);
  SiteBlock block;
  block.number = key_fields.u64();
  block.at = read_instant(fields);
  while (fields.ok() && !fields.done()) {
    SiteDigest digest;
    digest.high = fields.u64();
    digest.low = fields.u64();
    block.digests.push_back(digest);
  }
  if (!key_fields.done() || !fields.ok()) return std::nullopt;
  return block;
}

}  // namespace tandemq
