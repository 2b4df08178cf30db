// SiteMessages: remembers the messages accepted from other sites, to detect duplicates that arrive
// by a second path. The oldest are dropped in blocks. Each block is one table row.
// State has an instance for messages in the log, and BrokerContext has one for the others.
#pragma once

#include "base/time.hpp"
#include "base/wire.hpp"
#include "topic/slot_table.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

// Of its identity, its topic here and its content (broker/bridging/site.hpp). Two messages never
// have the same one.
struct SiteDigest {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  bool operator==(const SiteDigest&) const = default;
};

struct SiteBlock {
  std::uint64_t number = 0;
  Instant at;  // When the last one was taken.
  std::vector<SiteDigest> digests;
};

class SiteMessages {
 public:
  static constexpr std::size_t kBlockSize = 1'024;

  [[nodiscard]] bool contains(const SiteDigest& digest) const;
  void add(const SiteDigest& digest, Instant at);  // One that is not there.
  void forget(std::size_t blocks);                 // The oldest; never the last one.
  // The number of blocks to drop before adding a message, in order to keep about `count_max`
  // messages and none accepted before `since`.
  [[nodiscard]] std::uint32_t surplus_blocks(std::size_t count_max, Instant since) const;

  [[nodiscard]] const std::deque<SiteBlock>& blocks() const { return blocks_; }  // Oldest first.
  [[nodiscard]] const SiteBlock* block(std::uint64_t number) const;  // Null if it is forgotten.
  [[nodiscard]] std::size_t size() const { return index_.size(); }
  // Behind all others; false if it does not fit there.
  bool restore(SiteBlock block);
  [[nodiscard]] std::vector<std::string> check() const;  // Sentences; empty if all is well.

 private:
  void index_last(std::size_t place);

  std::deque<SiteBlock> blocks_;
  SlotTable index_;  // Places, by a part of the digest.
};

// The row of a block: its number is the key.
std::string site_block_fields(const SiteBlock& block);
std::optional<SiteBlock> read_site_block(ByteView key, Reader& fields);

}  // namespace tandemq
