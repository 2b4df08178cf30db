#include "broker/diagnostics/topic_branches.hpp"

#include "base/excerpt.hpp"
#include "broker/diagnostics/inspect.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <utility>

namespace tandemq {
namespace {

// The retained messages are searched again this soon if their number has changed, else this late.
constexpr Milliseconds kRetainedSearchSoon = 5s;
constexpr Milliseconds kRetainedSearchLate = 60s;
constexpr Milliseconds kRecountDelayPerTopic = 2ms;  // Limits the share of counting in the load.
constexpr std::size_t kVisitsPerSearch = 10;  // The cost of one search in the retained topics.
constexpr Milliseconds kRateSpanFirst = 500ms;
constexpr Milliseconds kRateSpan = 3s;
constexpr Milliseconds kBusyFor = 2s;
// A smaller change of a rate or a count is reported with the next other change, or after kDriftFor.
constexpr double kNotableChange = 0.2;
constexpr Milliseconds kDriftFor = 10s;

bool differs_notably(double one, double other) {
  return std::abs(one - other) > kNotableChange * std::max(one, other);
}

// Counts the retained topics below `path`, which are adjacent in the tree.
std::uint32_t count_retained_below(const TopicTree& tree, const std::string& path) {
  constexpr std::size_t kChunkMax = 512;
  const std::string below = path + '/';
  const auto is_below = [&](const TopicTree::Found& one) { return one.topic.starts_with(below); };
  std::vector<TopicTree::Found> found;
  std::size_t count = 0;
  TopicCursor cursor{below};
  for (std::size_t chunk = 8; !cursor.done && count < TopicBranch::kRetainedCountMax;
       chunk = std::min(4 * chunk, kChunkMax)) {
    found.clear();
    tree.walk(cursor, chunk, found);
    const auto end = std::partition_point(found.begin(), found.end(), is_below);
    count += static_cast<std::size_t>(end - found.begin());
    if (end != found.end()) break;
  }
  return static_cast<std::uint32_t>(std::min<std::size_t>(count, TopicBranch::kRetainedCountMax));
}

// `node` is the topic's node in the meter, or null.
LastValue last_value_at(const BrokerContext& context, std::string_view topic,
                        const TopicMeter::Node* node) {
  const TopicMeter& meter = context.telemetry.topic_meter;
  LastValue last;
  if (node != nullptr) {
    last.at = node->at;
    last.payload_bytes = node->payload_bytes;
    last.payload = meter.value_of(*node);
  }
  last.retained = context.state.find_retained(topic);
  if (!last.retained) return last;
  const std::string_view payload = last.retained->payload;
  last.is_retained =
      last.at == Instant() ||
      (last.retained->published_at >= last.at && payload.size() == last.payload_bytes &&
       payload.starts_with(last.payload.value_or(std::string_view())));
  if (!last.is_retained) return last;
  last.at = last.retained->published_at;
  last.payload_bytes = payload.size();
  last.payload = payload;
  return last;
}

}  // namespace

LastValue last_value_of(const BrokerContext& context, std::string_view topic) {
  return last_value_at(context, topic, context.telemetry.topic_meter.find(topic));
}

std::string_view branch_of_start(std::string_view start) {
  const std::size_t slash = start.rfind('/');
  return start.substr(0, slash == std::string_view::npos ? 0 : slash + 1);
}

double TopicView::Rate::update(std::uint32_t count, Instant last, Instant since, Instant now) {
  if (last == Instant()) return 0;
  if (at_ == Instant()) {  // Begins with the average since counting began.
    if (count > 1 && now - since >= kRateSpanFirst) {
      per_s_ = count / to_seconds(now - since);
      span_ = (now - since) / count;
    }
    count_ = count;
    at_ = last;
  } else if (last - at_ >= (is_measured_ ? kRateSpan : kRateSpanFirst)) {
    span_ = last - std::exchange(at_, last);
    per_s_ = (count - std::exchange(count_, count)) / to_seconds(span_);
    is_measured_ = span_ < 2 * kRateSpan;  // After a pause, the next measurement comes soon.
  }
  return now - last > std::max(2 * span_, kBusyFor) ? 0 : per_s_;
}

TopicView::TopicView(const std::vector<std::string>& starts, std::size_t limit, bool with_values)
    : limit_(limit), with_values_(with_values) {
  for (const std::string& start : starts) branches_.push_back({start});
}

TopicChanges TopicView::poll(const BrokerContext& context, Instant now) {
  TopicChanges changes;
  if (next_ == 0) is_counting_ = false;
  for (work_ = 0; next_ < branches_.size() && work_ < kPageVisits; ++next_) {
    find_children(context, branches_[next_], now);
    report(context, branches_[next_], now, changes);
  }
  changes.is_complete = next_ == branches_.size();
  if (changes.is_complete) next_ = 0;
  changes.is_counting = is_counting_;
  changes.has_left_out = context.telemetry.topic_meter.has_left_out();
  changes.since = context.telemetry.topic_meter.since();
  return changes;
}

// Returns the child with this path, or null if it sorts before the start or beyond the limit.
TopicView::Child* TopicView::obtain(Branch& branch, std::string_view path) const {
  auto& children = branch.children;
  if (children.size() > limit_ && path > children.rbegin()->first) return nullptr;
  if (path < branch.start) return nullptr;
  const auto [found, is_new] = children.try_emplace(std::string(path));
  if (is_new) branch.is_listed = false;
  if (children.size() > limit_ + 1) children.erase(std::prev(children.end()));
  return &found->second;
}

void TopicView::find_children(const BrokerContext& context, Branch& branch, Instant now) {
  const TopicMeter& meter = context.telemetry.topic_meter;
  const TopicTree& tree = context.state.retained_topics();
  if (branch.generation != meter.generation())
    branch = {.start = std::move(branch.start), .generation = meter.generation()};
  const bool has_changed = tree.size() != branch.retained_count;
  if (now - branch.searched_at >= (has_changed ? kRetainedSearchSoon : kRetainedSearchLate))
    search_retained(tree, branch, now);
  const bool was_full = branch.children.size() > limit_;
  const auto is_gone = [&](const auto& one) {
    if (one.second.node != 0) return false;  // Its node lasts for this generation.
    return !one.second.has_retained_below && meter.find(one.first) == nullptr &&
           !tree.find(one.first) && !one.first.ends_with(kExcerptEnd);
  };
  if (std::erase_if(branch.children, is_gone) > 0) {
    branch.is_listed = false;
    if (was_full) {  // Later children move up.
      branch.newest_node = 0;
      search_retained(tree, branch, now);
    }
  }
  search_meter(meter, branch);
}

// Examines only the children that the meter has added since the last call.
void TopicView::search_meter(const TopicMeter& meter, Branch& branch) {
  const std::string_view prefix = branch_of_start(branch.start);
  const std::vector<TopicMeter::Node>& nodes = meter.nodes();
  const TopicMeter::Node* const parent =
      prefix.empty() ? nodes.data() : meter.find(prefix.substr(0, prefix.size() - 1));
  if (nodes.empty() || parent == nullptr) return;
  std::vector<std::string_view> paths;
  for (std::uint32_t number = parent->newest_child; number > branch.newest_node;
       number = nodes[number].older_sibling)
    paths.push_back(meter.name_of(nodes[number]));
  branch.newest_node = parent->newest_child;
  work_ += paths.size();
  // Only the first names are inserted, in whichever order the topics have arrived.
  std::erase_if(paths, [&](std::string_view path) { return path < branch.start; });
  if (paths.size() > limit_ + 1) {
    const auto end = paths.begin() + static_cast<std::ptrdiff_t>(limit_ + 1);
    std::nth_element(paths.begin(), end, paths.end());
    paths.erase(end, paths.end());
  }
  for (const std::string_view path : paths) obtain(branch, path);
}

// The tree keeps a topic next to those below it, so two searches are enough for each child. Long
// names with the same excerpt are one child.
void TopicView::search_retained(const TopicTree& tree, Branch& branch, Instant now) {
  branch.retained_count = tree.size();
  branch.searched_at = now;
  const bool recounts = now >= branch.recount_at;
  for (auto& [path, child] : branch.children) {
    child.has_retained_below = false;
    if (recounts) child.retained_below.reset();
  }
  const std::string_view prefix = branch_of_start(branch.start);
  std::vector<TopicTree::Found> found;
  // The margin is for the names that share an excerpt.
  std::size_t searches = 4 * (limit_ + 1);
  for (TopicCursor cursor{branch.start}; !cursor.done && searches > 0; --searches) {
    found.clear();
    tree.walk(cursor, 1, found);
    if (found.empty()) return;
    work_ += kVisitsPerSearch * page_weight(cursor.from.size());
    const std::string name = excerpt(found.front().topic);
    if (!name.starts_with(prefix)) return;
    const std::string path = name.substr(0, name.find('/', prefix.size()));
    Child* const child = obtain(branch, path);
    if (child == nullptr && path >= branch.start) return;
    if (path == found.front().topic) continue;  // The next topic may be below it.
    if (child != nullptr && path != name) child->has_retained_below = true;
    // Skips all topics below it: '/' sorts before all other characters, and UTF-8 has no byte 0xFF.
    cursor.from =
        path == name ? path.substr(0, path.size() - kExcerptEnd.size()) + '\xFF' : path + '\x01';
    cursor.done = false;
  }
}

void TopicView::report(const BrokerContext& context, Branch& branch, Instant now,
                       TopicChanges& changes) {
  const std::size_t prefix_size = branch_of_start(branch.start).size();
  BranchListing listing{branch.start, {}, {}};
  std::size_t listed = 0;
  for (auto& [path, child] : branch.children) {
    if (listed++ == limit_) {
      listing.next = path.substr(prefix_size);
      break;
    }
    if (!branch.is_listed) listing.names.push_back(path.substr(prefix_size));
    if (!child.has_retained_below) child.retained_below = 0;
    if (!child.retained_below && work_ < kPageVisits) {
      child.retained_below = count_retained_below(context.state.retained_topics(), path);
      work_ += kVisitsPerSearch + *child.retained_below;
      branch.recount_at =
          std::max(branch.recount_at, now) + kRecountDelayPerTopic * *child.retained_below;
    }
    is_counting_ = is_counting_ || !child.retained_below;
    if (auto row = changed_row(context, path, child, now)) changes.rows.push_back(std::move(*row));
  }
  work_ += listed;
  if (!std::exchange(branch.is_listed, true)) changes.listings.push_back(std::move(listing));
}

// Returns the child's row if it differs enough from the one that was reported last. A row costs far
// more than a message, so a branch with steady traffic is not reported again and again.
std::optional<TopicBranch> TopicView::changed_row(const BrokerContext& context,
                                                  const std::string& path, Child& child,
                                                  Instant now) const {
  static constexpr TopicMeter::Node kUnseen;
  const TopicMeter& meter = context.telemetry.topic_meter;
  const TopicMeter::Node* const found =
      child.node != 0 ? &meter.nodes()[child.node] : meter.find(path);
  if (found != nullptr) child.node = static_cast<std::uint32_t>(found - meter.nodes().data());
  const TopicMeter::Node& node = found == nullptr ? kUnseen : *found;
  const TopicBranch& old = child.reported;
  const LastValue value = last_value_at(context, path, found);
  TopicBranch row;
  row.retained = value.retained != nullptr;
  row.has_more = child.has_retained_below || node.below_at != Instant();
  row.topics_below = node.topics_below;
  row.retained_below = child.retained_below ? child.retained_below : old.retained_below;
  row.per_s = child.rate.update(node.messages + node.messages_below,
                                std::max(node.at, node.below_at), meter.since(), now);
  row.last = std::max(value.at, node.below_at);
  row.is_busy = row.per_s >= 2 && now - node.below_at < kBusyFor;
  row.value_at = value.at;
  row.payload_bytes = value.payload_bytes;
  const bool is_new = child.reported_at == Instant();
  const bool has_changed =
      row.retained != old.retained || row.has_more != old.has_more || row.is_busy != old.is_busy ||
      row.value_at != old.value_at || node.messages != child.reported_messages ||
      row.retained_below != old.retained_below || (row.last != old.last && !row.is_busy) ||
      differs_notably(row.per_s, old.per_s) ||
      differs_notably(row.topics_below, old.topics_below) ||
      (row.topics_below != old.topics_below && now - child.reported_at >= kDriftFor);
  if (!is_new && !has_changed) return std::nullopt;
  child.reported = row;
  child.reported_messages = node.messages;
  child.reported_at = now;
  row.topic = path;
  if (with_values_ && value.payload)
    row.value = std::string(value.payload->substr(0, TopicMeter::kValueBytesMax));
  return row;
}

}  // namespace tandemq
