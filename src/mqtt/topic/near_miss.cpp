#include "mqtt/topic/near_miss.hpp"

#include "base/text.hpp"
#include "mqtt/topic/name.hpp"

#include <array>
#include <string>
#include <vector>

namespace tandemq {
namespace {

using Levels = std::vector<std::string_view>;

constexpr std::size_t kAgreeMin = 2;  // Equal non-empty levels needed for NearMiss::level.

std::string without_spaces(std::string_view text) {
  std::string out;
  for (const std::string_view level : split(text, '/')) out.append(trim(level, " ")).push_back('/');
  out.pop_back();
  return out;
}

std::string without_slashes(std::string_view text) {
  std::string out;
  for (const std::string_view level : split(text, '/'))
    if (!level.empty()) out.append(level).push_back('/');
  if (!out.empty()) out.pop_back();
  return out;
}

// Removes '-', '_' and spaces, except between digits: press-1-1 is not press-11.
std::string without_hyphens(std::string_view text) {
  const auto is_digit = [text](std::size_t at) {
    return at < text.size() && text[at] >= '0' && text[at] <= '9';
  };
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool parts = text[i] == '-' || text[i] == '_' || text[i] == ' ';
    if (!parts || (i > 0 && is_digit(i - 1) && is_digit(i + 1))) out.push_back(text[i]);
  }
  return out;
}

// Returns whether the filter would match if one level were removed from it or from the topic.
bool matches_but_for_a_level(std::string_view filter, std::string_view topic) {
  const Levels wanted = split(filter, '/');
  const Levels named = split(topic, '/');
  if (wanted.back() == "#") return false;
  const Levels& longer = wanted.size() > named.size() ? wanted : named;
  const Levels& shorter = wanted.size() > named.size() ? named : wanted;
  if (longer.size() != shorter.size() + 1) return false;
  const auto agrees = [](std::string_view a, std::string_view b) {
    return a == b || a == "+" || b == "+";
  };
  for (std::size_t left_out = 0; left_out < longer.size(); ++left_out) {
    std::size_t same = 0;
    bool all = true;
    for (std::size_t i = 0; i < shorter.size() && all; ++i) {
      const std::string_view other = longer[i < left_out ? i : i + 1];
      all = agrees(shorter[i], other);
      if (shorter[i] == other && !other.empty()) ++same;
    }
    if (all && same >= kAgreeMin) return true;
  }
  return false;
}

// Returns whether both agree up to the first wildcard, ignoring case, spaces, slashes and hyphens.
template <class Iterator>
bool begin_alike(Iterator filter, Iterator filter_end, Iterator topic, Iterator topic_end) {
  constexpr char kCaseBit = 0x20;
  const auto is_separator = [](char c) { return c == '/' || c == ' ' || c == '-' || c == '_'; };
  for (;; ++filter, ++topic) {
    while (filter != filter_end && is_separator(*filter)) ++filter;
    while (topic != topic_end && is_separator(*topic)) ++topic;
    if (filter == filter_end) return topic == topic_end;
    if (*filter == '+' || *filter == '#') return true;
    if (topic == topic_end || (*filter | kCaseBit) != (*topic | kCaseBit)) return false;
  }
}

}  // namespace

bool may_be_misspelled(std::string_view filter, std::string_view topic) {
  return begin_alike(filter.rbegin(), filter.rend(), topic.rbegin(), topic.rend()) &&
         begin_alike(filter.begin(), filter.end(), topic.begin(), topic.end());
}

NearMiss misspelling(std::string_view filter, std::string_view topic) {
  if (filter.empty() || topic.empty() || matches(filter, topic)) return NearMiss::none;
  std::string wanted = to_lower(filter);
  std::string named = to_lower(topic);
  if (matches(wanted, named)) return NearMiss::letter_case;
  wanted = without_spaces(wanted);
  named = without_spaces(named);
  if (matches(wanted, named)) return NearMiss::space;
  wanted = without_slashes(wanted);
  named = without_slashes(named);
  if (wanted.empty() || named.empty()) return NearMiss::none;
  if (matches(wanted, named)) return NearMiss::slash;
  return matches(without_hyphens(wanted), without_hyphens(named)) ? NearMiss::hyphen
                                                                  : NearMiss::none;
}

NearMiss near_miss(std::string_view filter, std::string_view topic) {
  if (filter.empty() || topic.empty() || matches(filter, topic)) return NearMiss::none;
  if (const NearMiss miss = misspelling(filter, topic); miss != NearMiss::none) return miss;
  return matches_but_for_a_level(filter, topic) ? NearMiss::level : NearMiss::none;
}

std::string_view describe_near_miss(NearMiss miss) {
  constexpr std::array kDescriptions = {"",
                                        "differs in upper case",
                                        "differs by a space",
                                        "differs by a slash",
                                        "differs by a '-', '_' or space",
                                        "has one level too many or too few"};
  return kDescriptions.at(static_cast<std::size_t>(miss));
}

}  // namespace tandemq
