// TopicTree: the index of retained messages. It maps topic names, in sorted order, to 32-bit values
// that mean something only to the owner. A search by filter runs in pages, so that "#" over a
// million topics does not block the thread. A hash index finds an exact name without a search.
// Owned by State, and used on the thread that owns State.
#pragma once

#include "mqtt/topic/slot_table.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Orders names level by level. '/' sorts before every other byte, so a topic and its descendants
// are adjacent, and siblings are in lexical order.
struct LevelOrder {
  using is_transparent = void;
  bool operator()(std::string_view left, std::string_view right) const;
};

// The position of a paged search. It stays valid while the tree changes: a topic that is added
// meanwhile is found only if it sorts at or after the position.
struct TopicCursor {
  std::string from;   // All topics before this name have been examined.
  bool done = false;  // Nothing is left to find.
};

class TopicTree {
 public:
  struct Found {
    std::string_view topic;  // Valid until the topic is erased.
    std::uint32_t value;
  };

  // The tree cannot be copied, because the index points into the map.
  TopicTree() = default;
  TopicTree(TopicTree&&) = default;
  TopicTree& operator=(TopicTree&&) = default;

  // Sets the topic's value. Returns the previous value, if any.
  std::optional<std::uint32_t> set(std::string_view topic, std::uint32_t value);
  // Removes the topic. Returns its value, if it existed.
  std::optional<std::uint32_t> erase(std::string_view topic);
  std::optional<std::uint32_t> find(std::string_view topic) const;

  // Appends the values of all topics that the filter matches, in LevelOrder.
  void match(std::string_view filter, std::vector<std::uint32_t>& out) const;
  // Appends one page of matches, and advances the cursor. Examines at most `visits_max` topics,
  // which must be at least 1; a very long topic counts as several. A page may be empty even though
  // the search is not done.
  void match(std::string_view filter, TopicCursor& cursor, std::size_t visits_max,
             std::vector<Found>& out) const;
  // Appends the next `topics_max` topics, including those that begin with '$', and advances the
  // cursor.
  void walk(TopicCursor& cursor, std::size_t topics_max, std::vector<Found>& out) const;

  // Calls `visit` for every topic, in LevelOrder.
  void for_each(const std::function<void(std::string_view, std::uint32_t)>& visit) const;

  std::size_t size() const { return topics_.size(); }
  // Returns the approximate memory use in bytes, without the allocator's overhead.
  std::size_t memory_size() const;

 private:
  using Topics = std::map<std::string, std::uint32_t, LevelOrder>;

  // Returns the topic's number in `index_`, or 0.
  std::uint32_t number_of(std::string_view topic, std::uint32_t hash) const;
  // Returns the first topic that does not sort before `name`. The search starts at `passed`, which
  // must sort before `name`.
  Topics::const_iterator skip_to(Topics::const_iterator passed, std::string_view name) const;

  Topics topics_;
  std::vector<Topics::iterator> entries_;  // All of `topics_`, in any order.
  SlotTable index_;                        // Positions in `entries_` plus 1, by topic.
  std::size_t text_size_ = 0;
};

}  // namespace tandemq
