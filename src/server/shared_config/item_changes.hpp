// item_changes: finds when an item has changed, and from which node's copy each change came. The
// node is read from the author of the version. Pure.
#pragma once

#include "base/time.hpp"
#include "server/shared_config/config_history.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// The occasions on which a node turns its own files and settings into a version.
enum class NodeChangeKind : std::uint8_t { start, reload, managed };
// Returns the author of such a version, such as "reload on a".
std::string author_of(NodeChangeKind kind, std::string_view node);
// Returns the node in a result of author_of(), or "" for the author of a command.
std::string_view node_of_author(std::string_view author);

// The node that compares its copies with the log.
struct ReviewingNode {
  std::string id{};
  bool is_alone = false;  // Whether it has no peer and follows no other site.
  bool is_follower = false;
};

struct ItemChange {
  std::uint64_t version = 0;
  Instant at;
  std::string hash;  // See combined_hash().
  // The node whose copy became this version. Empty if a command made the version, if all items are
  // unset, or if the author is unknown.
  std::string node;
  // False for the oldest change, unless that is version 1: the version may have been about other
  // items.
  bool has_author = true;
};

// Returns a text that identifies the contents of several items, from their hashes.
std::string combined_hash(const std::vector<std::string>& hashes);
// Returns the versions in which any of the items has changed, the oldest first. Skips versions that
// lack one of them.
std::vector<ItemChange> changes_of(const ConfigHistory& history,
                                   const std::vector<std::string>& names);

}  // namespace tandemq
