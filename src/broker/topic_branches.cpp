#include "broker/topic_branches.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace tandemq {
namespace {

using Branches = std::map<std::string, TopicBranch, std::less<>>;

// The topic as far as the level below the branch; `start` is where that level begins.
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

// The tree has a topic beside all below it, so one look is enough for each branch.
void add_retained(const TopicTree& tree, std::string_view start, std::size_t limit,
                  Branches& branches) {
  const std::string filter = std::string(start) + "#";
  std::vector<TopicTree::Found> found;
  TopicCursor cursor;
  while (branches.size() < limit && !cursor.done) {
    found.clear();
    tree.match(filter, cursor, 1, found);
    // "a/#" matches "a", too.
    if (found.empty() || found.front().topic.size() < start.size()) continue;
    const std::string_view topic = found.front().topic;
    const std::string level(next_level(topic, start.size()));
    TopicBranch& branch = obtain(branches, level, topic);
    branch.retained = branch.retained || topic == level;
    if (topic == level) continue;  // The next one may be below it.
    cursor.from = level + '\x01';  // Behind all below it: '/' is the first of all characters.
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
    TopicBranch& one = obtain(branches, next_level(topic, start.size()), topic);
    one.messages += count.messages_in;
    one.bytes += count.payload_in;
    one.last = std::max(one.last, count.last);
  }
  add_retained(context.state.retained_topics(), start, branches.size() + limit, branches);
  std::vector<TopicBranch> list;
  for (auto& [level, one] : branches) {
    if (list.size() == limit) break;
    list.push_back(std::move(one));
  }
  return list;
}

}  // namespace tandemq
