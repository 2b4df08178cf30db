#include "server/shared_config/managed_copies.hpp"

#include "base/base64.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <cstddef>

namespace tandemq {
namespace {

constexpr std::string_view kMarkWord = "managed";
// Mark::known of a group that has just become managed. No combined_hash() looks like this.
constexpr std::string_view kNewlyManaged = "new";

}  // namespace

ManagedCopies::ManagedCopies(std::string_view text) {
  for (const std::string_view line : split_lines(text)) {
    const std::vector<std::string_view> words = split(line, ' ');
    if (words.size() != 5 || words[0] != kMarkWord) continue;
    const auto version = parse_number<std::uint64_t>(words[2]);
    const auto at = parse_number<std::int64_t>(words[3]);
    const auto known = decode_base64(words[4]);
    if (version && at && known) marks_[std::string(words[1])] = {*version, Instant{*at}, *known};
  }
}

std::string ManagedCopies::to_text() const {
  std::string text;
  for (const auto& [group, mark] : marks_)
    text += fmt::format("{} {} {} {} {}\n", kMarkWord, group, mark.version, mark.at.ms,
                        encode_base64(mark.known));
  return text;
}

void ManagedCopies::set_groups(const std::vector<std::string>& groups) {
  std::erase_if(marks_,
                [&](const auto& one) { return std::ranges::count(groups, one.first) == 0; });
  for (const std::string& group : groups)
    if (!marks_.contains(group)) marks_[group].known = kNewlyManaged;
}

ManagedState ManagedCopies::review(const std::string& group, const std::vector<ItemEdit>& files,
                                   const ConfigHistory& history, const ReviewingNode& node,
                                   Instant now) {
  std::vector<std::string> names;
  std::vector<std::string> hashes;
  for (const ItemEdit& file : files) {
    names.push_back(file.name);
    hashes.push_back(hash_of(file.content));
  }
  const std::string hash = combined_hash(hashes);
  const std::vector<ItemChange> changes = changes_of(history, names);
  if (changes.empty()) return ManagedState::waiting;
  const ItemChange& newest = changes.back();
  const bool is_first_review = !marks_.contains(group) || marks_[group].known == kNewlyManaged;
  Mark& mark = marks_[group];
  // Neither node has made the newest version, so both would wait if the content is an earlier one.
  if (mark.known == kNewlyManaged && newest.node.empty() && newest.hash != hash)
    return ManagedState::due;

  std::size_t reached = 0;  // The number of changes that the copy was seen to reach.
  std::size_t old = 0;      // The number of changes that a working tool has delivered by now.
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const ItemChange& one = changes[i];
    if (one.node == node.id || (one.version == mark.version && one.at == mark.at)) reached = i + 1;
    if (old == i && one.at + kToolDelayMax <= now) ++old;
  }
  const std::size_t least = std::max(reached, old);
  if (least > 0 && changes[least - 1].hash == hash) reached = least;
  if (least < changes.size() && changes[least].hash == hash) reached = least + 1;
  if (reached > 0) mark.version = changes[reached - 1].version, mark.at = changes[reached - 1].at;

  // Without a mark, as on a new disk, nothing says that the copy has changed.
  bool is_known = mark.known == hash || (is_first_review && !newest.node.empty());
  for (std::size_t i = reached == 0 ? 0 : reached - 1; i < changes.size(); ++i)
    is_known = is_known || changes[i].hash == hash;
  mark.known = is_known ? hash : "";
  if (newest.hash == hash)
    return reached == changes.size() ? ManagedState::settled : ManagedState::current;
  if (node.is_alone || newest.node == node.id) return ManagedState::due;
  const bool is_from_command = newest.has_author && newest.node.empty();
  return !is_known && (least == changes.size() || is_from_command) ? ManagedState::due
                                                                   : ManagedState::waiting;
}

}  // namespace tandemq
