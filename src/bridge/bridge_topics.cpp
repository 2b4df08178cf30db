#include "bridge/bridge_topics.hpp"

#include "base/fmt.hpp"
#include "base/utf8.hpp"
#include "topic/name.hpp"

#include <algorithm>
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

// Returns the line as it is written in the file.
std::string text_of(const BridgeTopic& row) {
  const auto word = [](const std::string& text) { return text.empty() ? "\"\"" : text; };
  std::string text =
      fmt::format("{} {} {}", word(row.filter),
                  kBridgeDirectionNames[static_cast<std::size_t>(row.direction)], row.qos);
  if (!row.local_prefix.empty() || !row.remote_prefix.empty())
    text += fmt::format(" {} {}", word(row.local_prefix), word(row.remote_prefix));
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

std::vector<const BridgeTopic*> overlapping_rows(const std::vector<BridgeTopic>& rows,
                                                 std::string_view remote_filter) {
  std::vector<const BridgeTopic*> found;
  const auto add_rows_of = [&](std::string_view filter) {
    for (const BridgeTopic& row : rows)
      if (comes_in(row) && intersection(row.remote_prefix + row.filter, filter) &&
          std::ranges::count(found, &row) == 0)
        found.push_back(&row);
  };
  add_rows_of(remote_filter);
  for (std::size_t i = 0; i < found.size(); ++i)
    add_rows_of(found[i]->remote_prefix + found[i]->filter);
  return found;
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
