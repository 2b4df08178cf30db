#include "bridge/bridge_demand.hpp"

namespace tandemq {
namespace {

// The limits of AWS IoT, which are the strictest known.
constexpr std::size_t kDemandLevelsMax = 8;
constexpr std::size_t kDemandBytesMax = 256;

// Replaces levels that are too deep, too long or doubtful with '#'. The remote broker might
// otherwise close the connection because of one local client's filter.
std::string acceptable(std::string_view filter) {
  LevelsView levels(filter);
  for (std::size_t count = 1; !levels.at_end(); ++count) {
    const std::size_t start = levels.position();
    if (has_doubtful_character(levels.next()) || levels.position() >= kDemandBytesMax ||
        (count == kDemandLevelsMax && !levels.at_end()))
      return std::string(filter.substr(0, start)) + "#";
  }
  return std::string(filter);
}

// Returns the incoming lines with or without `demand`. They get the direction `both`, so that the
// filters of either side can be indexed.
std::vector<BridgeTopic> incoming_rows(std::vector<BridgeTopic> rows, bool demand) {
  std::erase_if(
      rows, [demand](const BridgeTopic& row) { return !comes_in(row) || row.demand != demand; });
  for (BridgeTopic& row : rows) row.direction = BridgeDirection::both;
  return rows;
}

}  // namespace

BridgeDemand::BridgeDemand(const std::vector<BridgeTopic>& topics)
    : demand_rows_(incoming_rows(topics, true)), fixed_rows_(incoming_rows(topics, false)) {}

bool BridgeDemand::want(std::string_view local_filter) {
  if (const auto shared = split_shared(local_filter)) local_filter = shared->filter;
  bool changed = false;
  for (const BridgeTopic* row : by_local_filter_.overlapping_rows(local_filter)) {
    const BridgeTopic& topic = *row;
    const auto here = intersection(topic.local_prefix + topic.filter, local_filter);
    if (!here || !here->starts_with(topic.local_prefix)) continue;
    changed |=
        add(topic, acceptable(topic.remote_prefix + here->substr(topic.local_prefix.size())));
  }
  return changed;
}

bool BridgeDemand::keep(std::string_view remote_filter) {
  bool changed = false;
  for (const BridgeTopic* row : by_remote_filter_.overlapping_rows(remote_filter))
    changed |= add(*row, remote_filter);
  return changed;
}

bool BridgeDemand::add(const BridgeTopic& topic, std::string_view remote_filter) {
  const std::string whole = topic.remote_prefix + topic.filter;
  const auto filter = intersection(whole, remote_filter);
  if (!filter || filter->empty()) return false;
  Line& line = lines_[&topic];
  // A filter that the last scan did not find is about to be forgotten, so it covers nothing here.
  if (fixed_.covers(*filter) || line.covers(*filter, scan_ - 1, "", LevelsView(*filter)))
    return false;
  const bool is_new = line.seen.insert_or_assign(*filter, scan_).second;
  if (line.seen.size() > kFiltersMax) line.seen = {{whole, scan_}};
  return is_new;
}

bool BridgeDemand::end_scan() {
  std::size_t forgotten = 0;
  for (auto& [row, line] : lines_)
    forgotten += std::erase_if(
        line.seen, [this](const auto& one) { return scan_ - one.second >= kScansKept; });
  ++scan_;
  return forgotten > 0;
}

DemandedFilters BridgeDemand::filters() const {
  DemandedFilters all;
  for (const auto& [row, line] : lines_)
    for (const auto& [filter, scan] : line.seen)
      if (!line.covers(filter, 0, "", LevelsView(filter))) all.emplace(filter, row->qos);
  return all;
}

bool BridgeDemand::Line::covers(std::string_view filter, std::uint64_t since,
                                const std::string& prefix, LevelsView rest) const {
  const auto first = seen.lower_bound(prefix);
  if (first == seen.end() || !first->first.starts_with(prefix)) return false;
  const auto has = [&](const std::string& other) {
    const auto found = seen.find(other);
    return found != seen.end() && found->second >= since && other != filter;
  };
  if (has(prefix + "#")) return true;
  if (rest.at_end()) return false;
  const std::string level(rest.next());
  const auto covers_with = [&](const std::string& levels) {
    return (rest.at_end() && has(levels)) || covers(filter, since, levels + "/", rest);
  };
  return level != "#" &&
         (covers_with(prefix + "+") || (level != "+" && covers_with(prefix + level)));
}

}  // namespace tandemq
