#include "mqtt/via.hpp"

#include <algorithm>

namespace tandemq::mqtt {
namespace {

// Up to the next blank; `rest` begins behind it.
std::string_view take_word(std::string_view& rest) {
  const std::string_view word = rest.substr(0, rest.find(' '));
  rest.remove_prefix(std::min(word.size() + 1, rest.size()));
  return word;
}

bool is_number(std::string_view word) {
  return !word.empty() && word.find_first_not_of("0123456789") == std::string_view::npos;
}

}  // namespace

std::optional<Via> read_via(std::string_view text) {
  if (text.size() > kViaSizeMax) return std::nullopt;
  std::string_view rest = text;
  const bool has_numbers = is_number(take_word(rest)) && is_number(take_word(rest));
  const std::string_view sites = rest;
  const std::string_view first = take_word(rest);
  if (!has_numbers || first.empty()) return std::nullopt;
  return Via{text.substr(0, text.size() - sites.size() + first.size()), sites};
}

bool has_been_at(const Via& via, std::string_view site) {
  std::string_view rest = via.sites;
  for (std::size_t i = 0; !rest.empty(); ++i)
    if (i == kSitesMax || take_word(rest) == site) return true;
  return false;
}

std::string first_via(std::int64_t published_ms, std::uint64_t id, std::string_view site) {
  return std::to_string(published_ms) + " " + std::to_string(id) + " " + std::string(site);
}

}  // namespace tandemq::mqtt
