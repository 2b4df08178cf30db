#include "mqtt/via.hpp"

#include <algorithm>
#include <charconv>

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

// 0 if it is too large.
template <class Number>
Number number_of(std::string_view digits) {
  Number value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value);
  return value;
}

}  // namespace

std::optional<Via> read_via(std::string_view text) {
  if (text.size() > kViaSizeMax) return std::nullopt;
  std::string_view rest = text;
  const std::string_view time = take_word(rest);
  const std::string_view id = take_word(rest);
  const std::string_view sites = rest;
  const std::string_view first = take_word(rest);
  if (!is_number(time) || !is_number(id) || first.empty()) return std::nullopt;
  return Via{text.substr(0, text.size() - sites.size() + first.size()), sites,
             number_of<std::int64_t>(time), number_of<std::uint64_t>(id), first};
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

std::string renewed_via(std::int64_t now_ms, std::uint64_t id, std::string_view site,
                        const Via& earlier) {
  constexpr std::size_t kNameSize = 17;  // With its blank.
  std::string text = first_via(now_ms, id, site);
  if (earlier.sites.size() > kSitesMax * kNameSize) return text;
  // A site that renews an identity is listed again when it sends the message. Once is enough.
  Via later = earlier;
  take_word(later.sites);
  return text.append(" ").append(has_been_at(later, earlier.origin) ? later.sites : earlier.sites);
}

}  // namespace tandemq::mqtt
