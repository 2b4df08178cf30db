#include "server/shared_config/item_changes.hpp"

#include "base/text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace tandemq {
namespace {

// In the order of NodeChangeKind.
constexpr std::array<std::string_view, 3> kAuthorPrefixes = {"start of ", "reload on ",
                                                             "managed files of "};

}  // namespace

std::string author_of(NodeChangeKind kind, std::string_view node) {
  return std::string(kAuthorPrefixes.at(static_cast<std::size_t>(kind))).append(node);
}

std::string_view node_of_author(std::string_view author) {
  for (const std::string_view prefix : kAuthorPrefixes)
    if (author.starts_with(prefix)) return author.substr(prefix.size());
  return {};
}

std::string combined_hash(const std::vector<std::string>& hashes) {
  return join(hashes, "+") + "+";
}

std::vector<ItemChange> changes_of(const ConfigHistory& history,
                                   const std::vector<std::string>& names) {
  std::vector<ItemChange> changes;
  for (const ConfigVersion& version : history.versions()) {
    std::vector<std::string> hashes;
    for (const std::string& name : names)
      if (const StoredItem* const item = version.find(name)) hashes.push_back(item->hash);
    if (hashes.size() < names.size()) continue;
    ItemChange change{version.number, version.at, combined_hash(hashes), {}};
    if (!changes.empty() && changes.back().hash == change.hash) continue;
    change.has_author = !changes.empty() || version.number == 1;
    const bool is_set = std::ranges::any_of(hashes, [](const auto& one) { return !one.empty(); });
    if (change.has_author && is_set) change.node = node_of_author(version.author);
    changes.push_back(std::move(change));
  }
  return changes;
}

}  // namespace tandemq
