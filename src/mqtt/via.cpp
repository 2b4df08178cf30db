#include "mqtt/via.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

namespace tandemq::mqtt {

std::optional<Via> parse_via(std::string_view text) {
  if (text.size() > kViaSizeMax) return std::nullopt;
  std::string_view rest = text;
  const std::string_view time = take_until(rest, ' ');
  const std::string_view id = take_until(rest, ' ');
  const std::string_view sites = rest;
  const std::string_view first = take_until(rest, ' ');
  if (!is_digits(time) || !is_digits(id) || first.empty()) return std::nullopt;
  return Via{text.substr(0, text.size() - sites.size() + first.size()), sites,
             parse_number<std::int64_t>(time).value_or(0),
             parse_number<std::uint64_t>(id).value_or(0), first};
}

bool has_visited(const Via& via, std::string_view site) {
  std::string_view rest = via.sites;
  for (std::size_t i = 0; !rest.empty(); ++i)
    if (i == kSitesMax || take_until(rest, ' ') == site) return true;
  return false;
}

std::string first_via(std::int64_t published_ms, std::uint64_t id, std::string_view site) {
  return fmt::format("{} {} {}", published_ms, id, site);
}

std::string renewed_via(std::int64_t now_ms, std::uint64_t id, std::string_view site,
                        const Via& earlier) {
  constexpr std::size_t kNameSize = 17;  // Including the space.
  std::string text = first_via(now_ms, id, site);
  if (earlier.sites.size() > kSitesMax * kNameSize) return text;
  // A site that renews an identity is listed again when it sends the message. Once is enough.
  Via later = earlier;
  take_until(later.sites, ' ');
  return text.append(" ").append(has_visited(later, earlier.origin) ? later.sites : earlier.sites);
}

}  // namespace tandemq::mqtt
