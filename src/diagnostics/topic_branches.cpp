#include "diagnostics/topic_branches.hpp"

#include "base/excerpt.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

namespace tandemq {
namespace {

using Branches = std::map<std::string, TopicBranch, std::less<>>;

// Returns the topic up to the end of the level that begins at `start`.
std::string_view next_level(std::string_view topic, std::size_t start) {
  return topic.substr(0, topic.find('/', start));
}

TopicBranch& obtain(Branches& branches, std::string_view level, std::string_view topic) {
  auto found = branches.find(level);
  if (found == branches.end()) {
    found = branches.try_emplace(std::string(level)).first;
    found->second.topic = level;
  }
  found->second.has_more = found->second.has_more || topic.size() > level.size();
  return found->second;
}

// Adds the first `limit` branches. The tree keeps a topic next to those below it, so one search is
// enough for each branch. Long names with the same excerpt are one branch.
void add_retained(const TopicTree& tree, std::string_view start, std::size_t limit,
                  Branches& branches) {
  constexpr std::size_t kLevelBytesMin = 64;  // The bytes kept of a name, however long `start` is.
  const std::size_t bytes_max = std::max(kExcerptMax, start.size() + kLevelBytesMin);
  const std::string filter = std::string(start) + "#";
  std::vector<TopicTree::Found> found;
  std::string previous;
  for (TopicCursor cursor; !cursor.done;) {
    found.clear();
    tree.match(filter, cursor, 1, found);
    // "a/#" matches "a", too.
    if (found.empty() || found.front().topic.size() < start.size()) continue;
    const std::string_view topic = found.front().topic;
    const std::string_view whole = next_level(topic, start.size());
    const std::string level = excerpt(whole, bytes_max);
    if (std::exchange(previous, level) != level && limit-- == 0) return;
    const bool is_cut = whole.size() > bytes_max;
    TopicBranch& branch = obtain(branches, level, is_cut ? std::string_view(level) : topic);
    branch.retained = branch.retained || topic == whole;
    if (topic == level) continue;  // The next one may be below it.
    // Skips all topics below it: '/' sorts before all other characters, and UTF-8 has no byte 0xFF.
    cursor.from =
        is_cut ? level.substr(0, level.size() - kExcerptEnd.size()) + '\xFF' : level + '\x01';
    cursor.done = false;
  }
}

}  // namespace

std::vector<TopicBranch> list_branches(const BrokerContext& context, std::string_view branch,
                                       std::size_t limit) {
  const std::string start = branch.empty() ? "" : std::string(branch) + "/";
  Branches branches;
  for (const auto& [topic, count] : context.telemetry.topic_meter.counts()) {
    if (topic.empty() || !topic.starts_with(start)) continue;
    const std::string_view level = next_level(topic, start.size());
    if (branches.size() > limit && level > branches.rbegin()->first) continue;
    TopicBranch& one = obtain(branches, level, topic);
    one.messages += count.messages_in;
    one.bytes += count.payload_in;
    one.last = std::max(one.last, count.last);
    if (branches.size() > limit + 1) branches.erase(std::prev(branches.end()));
  }
  add_retained(context.state.retained_topics(), start, limit, branches);
  std::vector<TopicBranch> list;
  for (auto& [level, one] : branches) {
    if (list.size() == limit) break;
    list.push_back(std::move(one));
  }
  return list;
}

}  // namespace tandemq
