// SiteMessages: remembers the messages accepted from other sites, to detect duplicates that arrive
// by a second path. The oldest are dropped in blocks. Each block is one table row.
// State has an instance for messages in the log, and BrokerContext has one for the others.
#pragma once

#include "base/time.hpp"
#include "base/wire.hpp"
#include "mqtt/topic/slot_table.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

// A digest of a message's identity, local topic and content (broker/bridging/site.hpp). With 128
// bits, different messages do not collide in practice.
struct SiteDigest {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  bool operator==(const SiteDigest&) const = default;
};

struct SiteBlock {
  std::uint64_t number = 0;
  Instant at;  // The time at which the last digest was added.
  std::vector<SiteDigest> digests;
};

class SiteMessages {
 public:
  static constexpr std::size_t kBlockSize = 1'024;

  [[nodiscard]] bool contains(const SiteDigest& digest) const;
  void add(const SiteDigest& digest, Instant at);  // The digest must be new.
  void forget(std::size_t blocks);                 // Drops the oldest blocks, but never the last.
  // Returns the number of blocks to drop before adding a message, in order to keep about
  // `count_max` messages and none accepted before `since`.
  [[nodiscard]] std::uint32_t surplus_blocks(std::size_t count_max, Instant since) const;

  [[nodiscard]] const std::deque<SiteBlock>& blocks() const { return blocks_; }  // Oldest first.
  [[nodiscard]] const SiteBlock* block(std::uint64_t number) const;  // Null if it was dropped.
  [[nodiscard]] std::size_t size() const { return index_.size(); }
  // Appends a block from the tables. Returns false if it is too large or its number is out of
  // order.
  bool restore(SiteBlock block);
  // Checks the index, and returns a message for each violation.
  [[nodiscard]] std::vector<std::string> check() const;

 private:
  void index_last(std::size_t place);

  std::deque<SiteBlock> blocks_;
  SlotTable index_;  // The position of each digest, by its low 32 bits.
};

// Returns the fields of the block's table row: its time and its digests.
std::string site_block_fields(const SiteBlock& block);
// Decodes a block from its table row, whose key is its number. Returns nothing if it is malformed.
std::optional<SiteBlock> read_site_block(ByteView key, Reader& fields);

}  // namespace tandemq
