#include "bridge/bridge_topics.hpp"

#include "base/fmt.hpp"
#include "base/utf8.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace tandemq {
namespace {

std::optional<std::string> renamed(std::string_view topic, const BridgeTopic& row,
                                   const std::string& from, const std::string& to) {
  if (!topic.starts_with(from) || !matches(from + row.filter, topic)) return std::nullopt;
  std::string name = to + std::string(topic.substr(from.size()));
  if (!is_valid_name(name, {UINT32_MAX, UINT16_MAX})) return std::nullopt;
  return name;
}

// Returns the line in the syntax of the file.
std::string text_of(const BridgeTopic& row) {
  const auto word = [](const std::string& text) { return text.empty() ? "\"\"" : text; };
  std::string text =
      fmt::format("{} {} {}", word(row.filter),
                  kBridgeDirectionNames[static_cast<std::size_t>(row.direction)], row.qos);
  const std::string local = (goes_out(row) ? row.share : "") + row.local_prefix;
  const std::string remote = (comes_in(row) ? row.share : "") + row.remote_prefix;
  if (!local.empty() || !remote.empty()) text += fmt::format(" {} {}", word(local), word(remote));
  return row.demand ? text + " demand" : text;
}

}  // namespace

std::optional<CarriedTopic> to_remote_topic(const std::vector<BridgeTopic>& rows,
                                            std::string_view local_topic) {
  for (const BridgeTopic& row : rows)
    if (goes_out(row))
      if (auto name = renamed(local_topic, row, row.local_prefix, row.remote_prefix))
        return CarriedTopic{std::move(*name), &row};
  return std::nullopt;
}

std::optional<CarriedTopic> to_local_topic(const std::vector<BridgeTopic>& rows,
                                           std::string_view remote_topic) {
  for (const BridgeTopic& row : rows)
    if (comes_in(row))
      if (auto name = renamed(remote_topic, row, row.remote_prefix, row.local_prefix))
        return CarriedTopic{std::move(*name), &row};
  return std::nullopt;
}

BridgeLineIndex::BridgeLineIndex(const std::vector<BridgeTopic>& rows, BridgeDirection direction)
    : rows_(rows), is_outgoing_(direction == BridgeDirection::out), branches_(1) {
  for (const BridgeTopic& row : rows) {
    if (is_outgoing_ ? !goes_out(row) : !comes_in(row)) continue;
    const std::string filter = source_filter(row);
    std::size_t at = 0;
    for (LevelsView levels(filter); !levels.at_end();) {
      auto& children = branches_[at].children;
      at = children.try_emplace(std::string(levels.next()), branches_.size()).first->second;
      if (at == branches_.size()) branches_.emplace_back();
    }
    branches_[at].rows.push_back(&row);
  }
}

bool BridgeLineIndex::any_candidate(std::string_view filter, bool includes_narrower,
                                    const Predicate& test) const {
  std::vector<std::pair<std::size_t, std::size_t>> pending(1);  // Branches and offsets in `filter`.
  while (!pending.empty()) {
    const Branch& branch = branches_[pending.back().first];
    const std::size_t offset = pending.back().second;
    pending.pop_back();
    const auto follow = [&](std::string_view name, std::size_t next_offset) {
      if (const auto child = branch.children.find(name); child != branch.children.end())
        pending.emplace_back(child->second, next_offset);
    };
    follow("#", filter.size() + 1);
    LevelsView rest(filter, offset);
    if (rest.at_end() || filter.substr(offset) == "#")
      for (const BridgeTopic* row : branch.rows)
        if (test(*row)) return true;
    if (rest.at_end()) continue;
    const std::string_view level = rest.next();
    if (includes_narrower && has_wildcard(level)) {
      for (const auto& [name, child] : branch.children)
        if (name != "#") pending.emplace_back(child, level == "#" ? offset : rest.position());
    } else if (level != "#") {
      follow("+", rest.position());
      if (level != "+") follow(level, rest.position());
    }
  }
  return false;
}

bool BridgeLineIndex::covers(std::string_view filter) const {
  return any_candidate(filter, false, [&](const BridgeTopic& row) {
    return intersection(source_filter(row), filter) == filter;
  });
}

bool BridgeLineIndex::overlaps(std::string_view filter) const {
  return any_candidate(filter, true, [&](const BridgeTopic& row) {
    return intersection(source_filter(row), filter).has_value();
  });
}

std::optional<CarriedTopic> BridgeLineIndex::translate(std::string_view topic) const {
  constexpr std::size_t kScannedLinesMax = 8;  // A scan of so few lines is as fast as the tree.
  if (rows_.size() <= kScannedLinesMax)
    return is_outgoing_ ? to_remote_topic(rows_, topic) : to_local_topic(rows_, topic);
  std::optional<CarriedTopic> first;
  any_candidate(topic, false, [&](const BridgeTopic& row) {
    auto name = is_outgoing_ ? renamed(topic, row, row.local_prefix, row.remote_prefix)
                             : renamed(topic, row, row.remote_prefix, row.local_prefix);
    if (name && (!first || &row < first->row)) first = CarriedTopic{std::move(*name), &row};
    return false;
  });
  return first;
}

std::optional<std::string> BridgeLineIndex::source_of(std::string_view topic) const {
  for (const BridgeTopic& row : rows_) {
    auto name = is_outgoing_ ? renamed(topic, row, row.remote_prefix, row.local_prefix)
                             : renamed(topic, row, row.local_prefix, row.remote_prefix);
    // The line may have the other direction, or an earlier line may claim the name.
    const auto carried = name ? translate(*name) : std::nullopt;
    if (carried && carried->topic == topic) return name;
  }
  return std::nullopt;
}

void BridgeLineIndex::map_response_topic(mqtt::Properties& request) const {
  const std::string* const topic = request.text(mqtt::PropertyId::response_topic);
  const auto source = topic != nullptr ? source_of(*topic) : std::nullopt;
  if (!source) return;
  mqtt::Properties mapped;
  for (mqtt::Property property : request.list()) {
    if (property.id == mqtt::PropertyId::response_topic) property.text = *source;
    mapped.add(std::move(property));
  }
  request = std::move(mapped);
}

std::vector<const BridgeTopic*> BridgeLineIndex::overlapping_rows(std::string_view filter) const {
  std::vector<const BridgeTopic*> found;
  any_candidate(filter, true, [&](const BridgeTopic& row) {
    if (intersection(source_filter(row), filter)) found.push_back(&row);
    return false;
  });
  return found;
}

void BridgeLineIndex::Overlap::add(const Overlap& more) {
  lines += more.lines;
  qos_max = std::max(qos_max, more.qos_max);
  has_outgoing = has_outgoing || more.has_outgoing;
}

std::size_t BridgeLineIndex::group_of(const BridgeTopic* row) {
  const auto [entry, is_new] = group_by_row_.emplace(row, groups_.size());
  if (!is_new) return entry->second;
  Overlap& group = groups_.emplace_back();
  for (std::vector<const BridgeTopic*> pending = {row}; !pending.empty();) {
    const BridgeTopic* const member = pending.back();
    pending.pop_back();
    group.add({1, member->qos, goes_out(*member)});
    for (const BridgeTopic* other : overlapping_rows(source_filter(*member)))
      if (group_by_row_.emplace(other, entry->second).second) pending.push_back(other);
  }
  return entry->second;
}

BridgeLineIndex::Overlap BridgeLineIndex::overlap_of(std::string_view filter) {
  std::set<std::size_t> groups;
  for (const BridgeTopic* row : overlapping_rows(filter)) groups.insert(group_of(row));
  Overlap all;
  for (const std::size_t group : groups) all.add(groups_[group]);
  return all;
}

// The non-characters are U+FDD0 to U+FDEF, and the last two of each plane.
bool has_doubtful_character(std::string_view text) {
  const auto has = [text](std::string_view bytes) { return text.find(bytes) != text.npos; };
  return has_control_character(text) || has("\xEF\xB7") || has("\xBF\xBE") || has("\xBF\xBF");
}

std::vector<std::string> explain_topic(const std::vector<BridgeTopic>& rows,
                                       std::string_view topic) {
  const std::string name = fmt::format("'{}'", topic);
  const auto line = [](const CarriedTopic& to) {
    return fmt::format(" (topic = {})", text_of(*to.row));
  };
  const auto out = to_remote_topic(rows, topic);
  const auto in = to_local_topic(rows, topic);
  return {"published here: " +
              (out ? fmt::format("{} goes out and is '{}' there{}", name, out->topic, line(*out))
                   : name + " does not go out: no line with out or both matches"),
          "published there: " +
              (in ? fmt::format("{} comes in and is '{}' here{}", name, in->topic, line(*in))
                  : name + " does not come in: no line with in or both matches")};
}

}  // namespace tandemq
