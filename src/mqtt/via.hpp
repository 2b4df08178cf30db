// The User Property that a message carries between sites, so that no site accepts it twice:
//
//   tandemq-via: TIME ID SITE [SITE ...]
//
// TIME is the time of publication in ms since 1970, and ID ascends in the order of publication at
// the first SITE. These three identify the message. The list has the sites that the message has
// visited, in order. A bridge identifies itself with `tandemq-bridge` in its CONNECT, and then gets
// the property with each message. Ordinary clients never see it, and it is removed if they send it.
//
// A bridge also connects to its own broker. It sends `tandemq-new-session` there if its session at
// the other site is new, because a new session reuses the old packet ids for different messages.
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

// Parses the value of a tandemq-via property. The result points into `text`. Returns nothing if it
// is malformed.
std::optional<Via> parse_via(std::string_view text);
// Returns whether the message has visited this site, or more than kSitesMax sites.
bool has_visited(const Via& via, std::string_view site);
// Returns the tandemq-via value "TIME ID SITE" for a message that leaves the site where it was
// published.
std::string first_via(std::int64_t published_ms, std::uint64_t id, std::string_view site);
// Returns a tandemq-via value with a new identity at `site`, for a message whose `earlier` identity
// is not trusted. The visited sites follow, unless their list is longer than kSitesMax real names.
std::string renewed_via(std::int64_t now_ms, std::uint64_t id, std::string_view site,
                        const Via& earlier);

// The Subscription Identifier that marks a bridge's on-demand subscriptions. They create no demand
// at the other site; otherwise two sites would keep each other's subscriptions alive forever.
inline constexpr std::uint32_t kDemandIdentifier = 268'435'399;

}  // namespace tandemq::mqtt
