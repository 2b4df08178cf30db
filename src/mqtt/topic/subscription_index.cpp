#include "mqtt/topic/subscription_index.hpp"

#include "base/checksum.hpp"
#include "base/ensure.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

namespace {

// Text up to this size is stored inside std::string.
constexpr std::size_t kInlineSize = 15;

std::size_t level_cost(std::string_view level) {
  return level.size() > kInlineSize ? level.size() + 1 : 0;
}

std::uint32_t edge_hash(std::uint32_t level_hash, std::uint32_t parent) {
  constexpr std::uint64_t kOdd = 0x9E3779B97F4A7C15U;
  const std::uint64_t product = (std::uint64_t{level_hash} << 32U | parent) * kOdd;
  return static_cast<std::uint32_t>((product ^ (product >> 32U)) * kOdd >> 32U);
}

// Returns the position that the group has, or would have, in a vector that is sorted by name.
template <class Groups>
auto group_place(Groups& groups, std::string_view name) {
  return std::lower_bound(groups.begin(), groups.end(), name,
                          [](const auto& group, std::string_view n) { return group->name < n; });
}

template <class Members>
auto member_place(Members& members, SessionId session) {
  return std::find_if(members.begin(), members.end(),
                      [session](const Subscription& each) { return each.session == session; });
}

}  // namespace

void Matches::clear() {
  visited = 0;
  direct.clear();
  groups.clear();
  steps.clear();
  levels.clear();
}

bool SubscriptionIndex::add(std::string_view filter, const Subscription& subscription) {
  ENSURE(subscription.session != SessionId::none, "a subscription belongs to a session");
  bool added = false;
  if (is_shared(filter)) {
    const auto shared = split_shared(filter);
    ENSURE(shared, "shared filters are checked before they are stored");
    const std::uint32_t id = obtain_filter(shared->filter);
    added = add_member(filters_[id], filter, shared->group, subscription);
  } else {
    added = add_direct(filters_[obtain_filter(filter)], subscription);
  }
  if (added) ++counts_.subscriptions;
  return added;
}

bool SubscriptionIndex::remove(std::string_view filter, SessionId session) {
  const auto shared = split_shared(filter);
  const std::string_view plain = shared ? shared->filter : filter;
  const std::uint32_t id = find_filter(plain);
  if (id == 0) return false;
  Filter& found = filters_[id];
  const bool removed =
      shared ? remove_member(found, shared->group, session) : remove_direct(found, session);
  if (!removed) return false;
  --counts_.subscriptions;
  if (found.many && found.many->groups.empty() && found.many->direct.size() <= 1) {
    found.only = found.many->direct.size() == 1 ? found.many->direct.front() : Subscription{};
    found.many.reset();
    --subscriber_lists_;
  }
  if (!found.many && found.only.session == SessionId::none) drop_filter(plain, id);
  return true;
}

void SubscriptionIndex::match(std::string_view topic, Matches& out) const {
  out.clear();
  if (topic.empty()) return;
  if (const std::uint32_t exact = find_exact(topic); exact != 0) report(exact, out);
  if (nodes_[0].children == 0 && nodes_[0].below == 0) return;  // There are no wildcards.
  // Search depth first, with an explicit stack. Each node has one parent and is visited at most
  // once, so the size of the trie bounds the work, however many "+" levels match.
  LevelsView rest(topic);
  out.steps.push_back({0, 0});
  while (!out.steps.empty()) {
    const Matches::Step step = out.steps.back();
    out.steps.pop_back();
    ++out.visited;
    const Node& node = nodes_[step.node];
    const bool wildcards_apply = step.node != 0 || topic.front() != '$';  // [MQTT-4.7.2-1]
    if (node.below != 0 && wildcards_apply) report(node.below, out);
    const bool is_new_level = step.depth == out.levels.size();
    if (is_new_level && rest.at_end()) {
      if (node.here != 0) report(node.here, out);
      continue;
    }
    if (node.children == 0) continue;
    if (is_new_level) {
      const std::string_view level = rest.next();
      out.levels.push_back({level, table_hash(level)});
    }
    if (node.plus != 0 && wildcards_apply) out.steps.push_back({node.plus, step.depth + 1});
    if (node.children == (node.plus != 0 ? 1U : 0U)) continue;
    if (const std::uint32_t child = find_literal(step.node, out.levels[step.depth]); child != 0) {
      out.steps.push_back({child, step.depth + 1});
    }
  }
  out.levels.clear();
}

const std::string& SubscriptionIndex::shared_filter(std::uint64_t group_key) const {
  return groups_.at(group_key)->filter;
}

const std::vector<Subscription>* SubscriptionIndex::shared_members(std::uint64_t group_key) const {
  const auto place = groups_.find(group_key);
  return place == groups_.end() ? nullptr : &place->second->members;
}

const std::vector<Subscription>* SubscriptionIndex::shared_members(std::string_view filter) const {
  const auto key = shared_key(filter);
  return key ? shared_members(*key) : nullptr;
}

std::optional<std::uint64_t> SubscriptionIndex::shared_key(std::string_view filter) const {
  const auto shared = split_shared(filter);
  const std::uint32_t id = shared ? find_filter(shared->filter) : 0;
  if (id == 0 || !filters_[id].many) return std::nullopt;
  const auto& groups = filters_[id].many->groups;
  const auto group = group_place(groups, shared->group);
  if (group == groups.end() || (*group)->name != shared->group) return std::nullopt;
  return (*group)->key;
}

const Subscription* SubscriptionIndex::find(std::string_view filter, SessionId session) const {
  if (is_shared(filter)) {
    const std::vector<Subscription>* const members = shared_members(filter);
    if (members == nullptr) return nullptr;
    const auto member = member_place(*members, session);
    return member == members->end() ? nullptr : &*member;
  }
  const std::uint32_t id = find_filter(filter);
  if (id == 0) return nullptr;
  const Filter& found = filters_[id];
  if (found.many) return found.many->direct.find(session);
  return found.only.session == session ? &found.only : nullptr;
}

std::size_t SubscriptionIndex::memory_size() const {
  // A subscription is in a list, unless it is the only one of its filter.
  const std::size_t in_lists = counts_.subscriptions - counts_.filters + subscriber_lists_;
  const std::size_t lists =
      subscriber_lists_ * (sizeof(Subscribers) + sizeof(std::vector<Subscription>)) +
      counts_.groups * sizeof(Group) + in_lists * sizeof(Subscription);
  return filters_.memory_size() + nodes_.memory_size() + exact_.memory_size() +
         edges_.memory_size() + text_size_ + lists;
}

std::uint32_t SubscriptionIndex::find_filter(std::string_view filter) const {
  if (!has_wildcard(filter)) return find_exact(filter);
  std::uint32_t node = 0;
  for (LevelsView levels(filter); !levels.at_end();) {
    const std::string_view level = levels.next();
    if (level == "#") return nodes_[node].below;
    node = find_child(node, level);
    if (node == 0) return 0;
  }
  return nodes_[node].here;
}

std::uint32_t SubscriptionIndex::find_exact(std::string_view text) const {
  return exact_.find(table_hash(text),
                     [&](std::uint32_t id) { return filters_[id].name() == text; });
}

std::uint32_t SubscriptionIndex::find_child(std::uint32_t parent, std::string_view level) const {
  if (level == "+") return nodes_[parent].plus;
  return find_literal(parent, {level, table_hash(level)});
}

std::uint32_t SubscriptionIndex::find_literal(std::uint32_t parent,
                                              const Matches::Level& level) const {
  return edges_.find(edge_hash(level.hash, parent), [&](std::uint32_t id) {
    return nodes_[id].parent == parent && nodes_[id].level == level.text;
  });
}

std::uint32_t SubscriptionIndex::obtain_filter(std::string_view filter) {
  if (!has_wildcard(filter)) return obtain_exact(filter);
  std::uint32_t node = 0;
  bool below = false;
  for (LevelsView levels(filter); !levels.at_end() && !below;) {
    const std::string_view level = levels.next();
    below = level == "#";
    if (!below) node = obtain_child(node, level);
  }
  std::uint32_t& id = below ? nodes_[node].below : nodes_[node].here;
  if (id == 0) {
    id = filters_.obtain();
    ++counts_.filters;
  }
  return id;
}

std::uint32_t SubscriptionIndex::obtain_exact(std::string_view text) {
  if (const std::uint32_t id = find_exact(text); id != 0) return id;
  const std::uint32_t id = filters_.obtain();
  Filter& filter = filters_[id];
  filter.text = std::make_unique<char[]>(text.size());
  std::copy(text.begin(), text.end(), filter.text.get());
  filter.text_size = static_cast<std::uint32_t>(text.size());
  exact_.insert(table_hash(text), id);
  text_size_ += text.size();
  ++counts_.filters;
  return id;
}

std::uint32_t SubscriptionIndex::obtain_child(std::uint32_t parent, std::string_view level) {
  if (const std::uint32_t id = find_child(parent, level); id != 0) return id;
  const std::uint32_t id = nodes_.obtain();
  nodes_[id].level = level;
  nodes_[id].parent = parent;
  nodes_[id].depth = nodes_[parent].depth + 1;
  if (nodes_[id].depth > kShallowLevels) ++deep_nodes_;
  if (level == "+") {
    nodes_[parent].plus = id;
  } else {
    edges_.insert(edge_hash(table_hash(level), parent), id);
  }
  ++nodes_[parent].children;
  text_size_ += level_cost(level);
  ++counts_.nodes;
  return id;
}

void SubscriptionIndex::drop_filter(std::string_view filter, std::uint32_t id) {
  --counts_.filters;
  if (!has_wildcard(filter)) {
    exact_.erase(table_hash(filter), id);
    text_size_ -= filter.size();
    filters_.release(id);
    return;
  }
  filters_.release(id);
  std::uint32_t node = 0;
  bool below = false;
  for (LevelsView levels(filter); !levels.at_end() && !below;) {
    const std::string_view level = levels.next();
    below = level == "#";
    if (!below) node = find_child(node, level);
  }
  (below ? nodes_[node].below : nodes_[node].here) = 0;
  drop_unused_nodes(node);
}

// Removes the node and its ancestors, as long as they have no filter and no child.
void SubscriptionIndex::drop_unused_nodes(std::uint32_t node) {
  while (node != 0) {
    const Node& dead = nodes_[node];
    if (dead.here != 0 || dead.below != 0 || dead.children != 0) return;
    const std::uint32_t parent = dead.parent;
    if (dead.level == "+") {
      nodes_[parent].plus = 0;
    } else {
      edges_.erase(edge_hash(table_hash(dead.level), parent), node);
    }
    --nodes_[parent].children;
    text_size_ -= level_cost(dead.level);
    --counts_.nodes;
    if (dead.depth > kShallowLevels) --deep_nodes_;
    nodes_.release(node);
    node = parent;
  }
}

SubscriptionIndex::Subscribers& SubscriptionIndex::obtain_subscribers(Filter& filter) {
  if (!filter.many) {
    filter.many = std::make_unique<Subscribers>();
    ++subscriber_lists_;
    if (filter.only.session != SessionId::none) filter.many->direct.put(filter.only);
  }
  return *filter.many;
}

bool SubscriptionIndex::add_direct(Filter& filter, const Subscription& subscription) {
  if (filter.many) return filter.many->direct.put(subscription);
  const bool vacant = filter.only.session == SessionId::none;
  if (vacant || filter.only.session == subscription.session) {
    filter.only = subscription;
    return vacant;
  }
  return obtain_subscribers(filter).direct.put(subscription);
}

bool SubscriptionIndex::add_member(Filter& filter, std::string_view shared, std::string_view name,
                                   const Subscription& subscription) {
  auto& groups = obtain_subscribers(filter).groups;
  auto place = group_place(groups, name);
  if (place == groups.end() || (*place)->name != name) {
    auto group = std::make_unique<Group>(
        Group{unused_key(shared), std::string(name), std::string(shared), {}});
    groups_.emplace(group->key, group.get());
    place = groups.insert(place, std::move(group));
    ++counts_.groups;
  }
  auto& members = (*place)->members;
  const auto member = member_place(members, subscription.session);
  if (member != members.end()) {
    *member = subscription;
    return false;
  }
  members.push_back(subscription);
  return true;
}

bool SubscriptionIndex::remove_direct(Filter& filter, SessionId session) {
  if (filter.many) return filter.many->direct.erase(session);
  if (filter.only.session != session) return false;
  filter.only = {};
  return true;
}

bool SubscriptionIndex::remove_member(Filter& filter, std::string_view name, SessionId session) {
  if (!filter.many) return false;
  auto& groups = filter.many->groups;
  const auto place = group_place(groups, name);
  if (place == groups.end() || (*place)->name != name) return false;
  auto& members = (*place)->members;
  const auto member = member_place(members, session);
  if (member == members.end()) return false;
  members.erase(member);
  if (!members.empty()) return true;
  groups_.erase((*place)->key);
  groups.erase(place);
  --counts_.groups;
  return true;
}

// Returns a key for a new group: the checksum of its whole filter. After a collision, which would
// have to be deliberate, the key depends on the order of arrival. The log fixes that order.
std::uint64_t SubscriptionIndex::unused_key(std::string_view shared) const {
  std::uint64_t seed = 0;
  while (groups_.count(checksum(shared, seed)) != 0) ++seed;
  return checksum(shared, seed);
}

void SubscriptionIndex::report(std::uint32_t id, Matches& out) const {
  const Filter& filter = filters_[id];
  if (!filter.many) {
    out.direct.push_back(filter.only);
    return;
  }
  filter.many->direct.append_to(out.direct);
  for (const auto& group : filter.many->groups) {
    out.groups.push_back({group->key, &group->members});
  }
}

}  // namespace tandemq
