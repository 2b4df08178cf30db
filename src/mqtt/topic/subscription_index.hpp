// src/mqtt/topic matches topics with filters, in both directions: SubscriptionIndex finds the
// subscriptions for a published topic, and TopicTree finds the retained topics for a new filter.
// Both must hold millions of entries, so they use flat tables and small integer ids where they can.
// name.hpp has the rules themselves. The directory is pure, and knows sessions only by id.
//
// SubscriptionIndex keeps filters without wildcards in one hash table, so most topics need a single
// lookup. Filters with wildcards form a trie, whose edges (parent node, level) -> node are in a
// second hash table. A shared subscription is a group next to the ordinary subscribers of its inner
// filter. Owned by State, and used on the thread that owns State.
#pragma once

#include "mqtt/topic/pool.hpp"
#include "mqtt/topic/slot_table.hpp"
#include "mqtt/topic/subscriber_list.hpp"
#include "mqtt/topic/subscription.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace tandemq {

// The result of SubscriptionIndex::match(). Reuse one object, so that matching does not allocate.
struct Matches {
  // A matching shared subscription. Valid until the index changes.
  struct Group {
    std::uint64_t key;
    const std::vector<Subscription>* members;  // Never null or empty; in order of joining.
  };
  // A trie node that is still to be visited, with the number of levels above it.
  struct Step {
    std::uint32_t node;
    std::uint32_t depth;
  };
  // A level of the topic, found and hashed once however many nodes compare it.
  struct Level {
    std::string_view text;
    std::uint32_t hash;
  };

  std::vector<Subscription> direct;  // A session appears once for each of its matching filters.
  std::vector<Group> groups;
  std::vector<Step> steps;    // Working memory of SubscriptionIndex::match; empty outside of it.
  std::vector<Level> levels;  // Working memory as well.
  std::size_t visited = 0;    // The number of trie nodes visited, as a measure of work.

  void clear();
};

class SubscriptionIndex {
 public:
  // A match visits at most 2^17 nodes down to this level, and perhaps all deep_nodes() below it.
  static constexpr std::uint32_t kShallowLevels = 16;

  struct Counts {
    std::size_t subscriptions = 0;
    std::size_t filters = 0;  // Distinct filters; a shared one counts as its inner filter.
    std::size_t nodes = 0;    // Trie nodes, without the root.
    std::size_t groups = 0;

    bool operator==(const Counts&) const = default;
  };

  // Adds the subscription, or replaces that of the same session and filter. The filter must be
  // valid, and may be "$share/GROUP/FILTER". Returns true if the subscription is new.
  bool add(std::string_view filter, const Subscription& subscription);
  // Removes the subscription. Returns false if there was none.
  bool remove(std::string_view filter, SessionId session);

  // Replaces `out` with the subscriptions that match the topic. Their order depends only on the
  // sequence of changes to the index, so two nodes with the same log get the same order.
  void match(std::string_view topic, Matches& out) const;

  // Returns the members of a group in the order in which they joined, or null if it has none.
  const std::vector<Subscription>* shared_members(std::uint64_t group_key) const;
  // Returns the members of "$share/GROUP/FILTER" in the order in which they joined, or null.
  const std::vector<Subscription>* shared_members(std::string_view filter) const;
  // Returns the key of "$share/GROUP/FILTER", or nothing if there is no such group.
  std::optional<std::uint64_t> shared_key(std::string_view filter) const;
  // Returns "$share/GROUP/FILTER" for a group, which must have members.
  const std::string& shared_filter(std::uint64_t group_key) const;
  // Returns the session's subscription to exactly this filter, or null.
  const Subscription* find(std::string_view filter, SessionId session) const;

  std::size_t size() const { return counts_.subscriptions; }
  const Counts& counts() const { return counts_; }
  // Returns the number of trie nodes below kShallowLevels. Filters with a common prefix share
  // nodes.
  std::size_t deep_nodes() const { return deep_nodes_; }
  // Returns the approximate memory use in bytes, without the allocator's overhead.
  std::size_t memory_size() const;

 private:
  // The members of one "$share/GROUP/FILTER".
  struct Group {
    std::uint64_t key;
    std::string name;
    std::string filter;  // With "$share/GROUP/".
    std::vector<Subscription> members;
  };
  // The subscribers of a filter that has several, or a shared one.
  struct Subscribers {
    SubscriberList direct;
    std::vector<std::unique_ptr<Group>> groups;  // Sorted by name.
  };
  // One distinct filter. Most have one subscriber, which costs no allocation of its own.
  struct Filter {
    std::unique_ptr<char[]> text;       // Null for a filter with wildcards.
    std::unique_ptr<Subscribers> many;  // If set, it has all subscribers, and `only` is unused.
    Subscription only;
    std::uint32_t text_size = 0;

    std::string_view name() const { return {text.get(), text_size}; }
  };
  // A trie node: a prefix of wildcard filters that ends with `level`. Its literal children are in
  // `edges_`. An id of 0 means none, because node 0 is the root and filter 0 is never used.
  struct Node {
    std::string level;
    std::uint32_t parent = 0;
    std::uint32_t plus = 0;      // The child for the level "+".
    std::uint32_t here = 0;      // The filter that ends here.
    std::uint32_t below = 0;     // The filter that ends with "#" after this.
    std::uint32_t children = 0;  // The number of children, including `plus`.
    std::uint32_t depth = 0;     // 1 for the first level.
  };

  std::uint32_t find_filter(std::string_view filter) const;
  std::uint32_t find_exact(std::string_view text) const;
  std::uint32_t find_child(std::uint32_t parent, std::string_view level) const;
  std::uint32_t find_literal(std::uint32_t parent, const Matches::Level& level) const;
  std::uint32_t obtain_filter(std::string_view filter);
  std::uint32_t obtain_exact(std::string_view text);
  std::uint32_t obtain_child(std::uint32_t parent, std::string_view level);
  void drop_filter(std::string_view filter, std::uint32_t id);
  void drop_unused_nodes(std::uint32_t node);

  Subscribers& obtain_subscribers(Filter& filter);
  bool add_direct(Filter& filter, const Subscription& subscription);
  bool add_member(Filter& filter, std::string_view shared, std::string_view name,
                  const Subscription& subscription);
  bool remove_direct(Filter& filter, SessionId session);
  bool remove_member(Filter& filter, std::string_view name, SessionId session);
  std::uint64_t unused_key(std::string_view shared) const;
  void report(std::uint32_t id, Matches& out) const;

  Pool<Filter> filters_;
  Pool<Node> nodes_;
  SlotTable exact_;                                   // Filter text -> filter.
  SlotTable edges_;                                   // Parent node and level -> node.
  std::unordered_map<std::uint64_t, Group*> groups_;  // By key; the filters own them.
  Counts counts_;
  std::size_t subscriber_lists_ = 0;  // The number of filters whose `many` is set.
  std::size_t deep_nodes_ = 0;
  std::size_t text_size_ = 0;
};

}  // namespace tandemq
