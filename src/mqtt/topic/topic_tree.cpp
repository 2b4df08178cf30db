#include "mqtt/topic/topic_tree.hpp"

#include "base/checksum.hpp"
#include "base/ensure.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace tandemq {

namespace {

// The result of comparing one topic with a filter.
enum class Comparison {
  match,
  skip,  // No match; the search continues at a later name.
  end,   // No match, and no later topic can match.
};

// Names up to this size live inside std::string.
constexpr std::size_t kInlineName = 15;
// The overhead of a std::map node: its colour and three pointers.
constexpr std::size_t kMapNodeSize = 32;
// A longer topic counts as several visits, because a search compares it with many others.
constexpr std::size_t kVisitBytes = 512;
// The list of entries shrinks when its capacity is this many times its size.
constexpr std::size_t kSpareFactor = 8;

std::size_t text_cost(std::string_view topic) {
  return topic.size() > kInlineName ? topic.size() + 1 : 0;
}

// Appends this level and the following ones up to the first wildcard, which gives the smallest name
// that can match.
void append_literals(std::string_view level, LevelsView rest, std::string& seek) {
  if (level == "+" || level == "#") return;
  seek.append(level);
  while (!rest.at_end()) {
    const std::string_view next = rest.next();
    if (next == "+" || next == "#") return;
    seek.append("/").append(next);
  }
}

// Sets `seek` to the smallest name after `prefix` and all its descendants. No name contains a zero
// byte, so none is skipped.
void seek_after(std::string_view prefix, std::string& seek) {
  seek.assign(prefix).push_back('\0');
}

// Compares the topic with the filter. For `skip`, fills `seek` with the least name after the topic
// that can match.
Comparison compare_with_filter(std::string_view filter, std::string_view topic, std::string& seek) {
  const bool leading_wildcard = filter.front() == '+' || filter.front() == '#';
  if (topic.front() == '$' && leading_wildcard) {  // [MQTT-4.7.2-1]
    seek = "%";                                    // The byte after '$'.
    return Comparison::skip;
  }
  std::optional<std::size_t> plus_end;  // The end of the last level that "+" matched.
  const auto next_sibling = [&] {
    if (!plus_end) return Comparison::end;
    seek_after(topic.substr(0, *plus_end), seek);
    return Comparison::skip;
  };
  LevelsView wanted(filter);
  LevelsView given(topic);
  while (!wanted.at_end()) {
    const std::string_view level = wanted.next();
    if (level == "#") return Comparison::match;
    if (given.at_end()) {
      seek.assign(topic).push_back('/');
      append_literals(level, wanted, seek);
      return Comparison::skip;
    }
    const std::size_t start = given.position();
    const std::string_view actual = given.next();
    if (level == "+") {
      plus_end = start + actual.size();
    } else if (actual < level) {
      seek.assign(topic.substr(0, start));
      append_literals(level, wanted, seek);
      return Comparison::skip;
    } else if (level < actual) {
      return next_sibling();
    }
  }
  return given.at_end() ? Comparison::match : next_sibling();
}

}  // namespace

bool LevelOrder::operator()(std::string_view left, std::string_view right) const {
  const std::size_t size = std::min(left.size(), right.size());
  // Long names may have thousands of bytes in common, and memcmp is faster than a loop.
  constexpr std::size_t kBlock = 256;
  std::size_t same = 0;
  while (size - same >= kBlock && left.substr(same, kBlock) == right.substr(same, kBlock))
    same += kBlock;
  const auto [a, b] = std::mismatch(left.begin() + same, left.begin() + size, right.begin() + same);
  if (a == left.begin() + size) return left.size() < right.size();
  if (*a == '/' || *b == '/') return *a == '/';
  return static_cast<unsigned char>(*a) < static_cast<unsigned char>(*b);
}

std::optional<std::uint32_t> TopicTree::set(std::string_view topic, std::uint32_t value) {
  ENSURE(!topic.empty(), "a topic name has at least one byte");
  const std::uint32_t hash = table_hash(topic);
  if (const std::uint32_t number = number_of(topic, hash); number != 0)
    return std::exchange(entries_[number - 1]->second, value);
  entries_.push_back(topics_.emplace(topic, value).first);
  index_.insert(hash, static_cast<std::uint32_t>(entries_.size()));
  text_size_ += text_cost(topic);
  return std::nullopt;
}

std::optional<std::uint32_t> TopicTree::erase(std::string_view topic) {
  const std::uint32_t hash = table_hash(topic);
  const std::uint32_t number = number_of(topic, hash);
  if (number == 0) return std::nullopt;
  const Topics::iterator place = entries_[number - 1];
  index_.erase(hash, number);
  if (number != entries_.size()) {  // The last entry fills the gap.
    const std::uint32_t moved = table_hash(entries_.back()->first);
    index_.erase(moved, static_cast<std::uint32_t>(entries_.size()));
    index_.insert(moved, number);
    entries_[number - 1] = entries_.back();
  }
  entries_.pop_back();
  if (entries_.size() <= entries_.capacity() / kSpareFactor) entries_.shrink_to_fit();
  const std::uint32_t value = place->second;
  text_size_ -= text_cost(topic);
  topics_.erase(place);
  return value;
}

std::optional<std::uint32_t> TopicTree::find(std::string_view topic) const {
  const std::uint32_t number = number_of(topic, table_hash(topic));
  if (number == 0) return std::nullopt;
  return entries_[number - 1]->second;
}

std::uint32_t TopicTree::number_of(std::string_view topic, std::uint32_t hash) const {
  return index_.find(hash,
                     [&](std::uint32_t number) { return entries_[number - 1]->first == topic; });
}

// A search from the root is the last resort: the wanted topic is often the next one, or has exactly
// this name.
TopicTree::Topics::const_iterator TopicTree::skip_to(Topics::const_iterator passed,
                                                     std::string_view name) const {
  const auto next = std::next(passed);
  if (next == topics_.end() || !LevelOrder()(next->first, name)) return next;
  if (const std::uint32_t number = number_of(name, table_hash(name)); number != 0)
    return entries_[number - 1];
  return topics_.lower_bound(name);
}

void TopicTree::match(std::string_view filter, std::vector<std::uint32_t>& out) const {
  std::vector<Found> found;
  TopicCursor cursor;
  match(filter, cursor, std::numeric_limits<std::size_t>::max(), found);
  out.reserve(out.size() + found.size());
  for (const Found& each : found) out.push_back(each.value);
}

void TopicTree::match(std::string_view filter, TopicCursor& cursor, std::size_t visits_max,
                      std::vector<Found>& out) const {
  ENSURE(!filter.empty() && visits_max > 0, "a search has a filter and gets somewhere");
  if (cursor.done) return;
  auto at = topics_.lower_bound(std::string_view(cursor.from));
  for (std::size_t visits = 0; at != topics_.end();) {
    if (visits >= visits_max) {
      cursor.from = at->first;
      return;
    }
    visits += 1 + at->first.size() / kVisitBytes;
    const Comparison comparison = compare_with_filter(filter, at->first, cursor.from);
    if (comparison == Comparison::end) break;
    if (comparison == Comparison::match) {
      out.push_back({at->first, at->second});
      ++at;
    } else {
      at = skip_to(at, cursor.from);
    }
  }
  cursor.from.clear();
  cursor.done = true;
}

void TopicTree::walk(TopicCursor& cursor, std::size_t topics_max, std::vector<Found>& out) const {
  if (cursor.done) return;
  auto at = topics_.lower_bound(std::string_view(cursor.from));
  for (std::size_t i = 0; i < topics_max && at != topics_.end(); ++i, ++at)
    out.push_back({at->first, at->second});
  cursor.done = at == topics_.end();
  cursor.from = cursor.done ? std::string() : at->first;
}

void TopicTree::for_each(const std::function<void(std::string_view, std::uint32_t)>& visit) const {
  for (const auto& [topic, value] : topics_) visit(topic, value);
}

std::size_t TopicTree::memory_size() const {
  return topics_.size() * (kMapNodeSize + sizeof(Topics::value_type)) + text_size_ +
         entries_.capacity() * sizeof(Topics::iterator) + index_.memory_size();
}

}  // namespace tandemq
