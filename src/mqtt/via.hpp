// The User Property that a message has on its way between sites, so that no site takes it twice:
//
//   tandemq-via: TIME ID SITE [SITE ...]
//
// TIME is that of its publication, in ms since 1970, and ID rises in the order of publication at
// the first SITE. The three are the identity of the message. The sites are those that it has been
// at, in order. A bridge says with `tandemq-bridge` in its CONNECT that it is one, and then gets
// the property with each message. Plain clients never see it, and theirs is removed.
//
// A bridge connects to its own broker, too. It says `tandemq-new-session` there if its session at
// the other site is new. This one uses the packet ids of an earlier one again, for other messages.
// Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tandemq::mqtt {

inline constexpr std::string_view kViaProperty = "tandemq-via";
inline constexpr std::string_view kBridgeProperty = "tandemq-bridge";
inline constexpr std::string_view kNewSessionProperty = "tandemq-new-session";
inline constexpr std::size_t kSitesMax = 8;  // More than any network needs.
inline constexpr std::size_t kViaSizeMax = 320;

struct Via {
  std::string_view identity;  // TIME ID SITE
  std::string_view sites;
  std::int64_t published_ms = 0;  // TIME
  std::uint64_t id = 0;
  std::string_view origin;  // The first SITE.
};

// Nothing: it is not of this form.
std::optional<Via> parse_via(std::string_view text);
// The message was at this site, or at too many.
bool has_visited(const Via& via, std::string_view site);
// Of a message that leaves the site where it was published.
std::string first_via(std::int64_t published_ms, std::uint64_t id, std::string_view site);
// Gives a message whose `earlier` identity is not believed a new one at `site`. The sites that it
// has been at follow, unless they are longer than kSitesMax real names.
std::string renewed_via(std::int64_t now_ms, std::uint64_t id, std::string_view site,
                        const Via& earlier);

// The Subscription Identifier of what a bridge subscribes to on demand. Such a subscription causes
// no demand at the other site: two sites would keep each other's subscriptions for ever.
inline constexpr std::uint32_t kDemandIdentifier = 268'435'399;

}  // namespace tandemq::mqtt
