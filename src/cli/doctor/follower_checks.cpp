// The checks of followers at other sites, and of this node if it is a follower.
#include "base/fmt.hpp"
#include "cli/doctor/checks.hpp"

namespace tandemq::doctor {
namespace {

constexpr Milliseconds kFollowerBehind = 60s;

// Checks a node that is a follower.
void check_followed(const Facts& facts, Report& report) {
  if (!facts.other_primary.empty())
    return report.error(
        fmt::format("the node {} is also a primary, at the site that this node used to follow: "
                    "stop one of the two sites, see docs/guides/failback.md",
                    facts.other_primary));
  if (facts.is_primary)
    return report.ok("this node was promoted, and the site that it used to follow has no primary");
  if (!facts.peer_connected)
    return report.error(
        fmt::format("this node is not following a primary: {}; if the other site is lost, "
                    "'tandemqctl promote' makes this node the primary",
                    facts.peer_problem));
  if (!facts.in_sync)
    return report.warning("this node has not caught up with the site that it follows");
  report.ok("this node follows the other site, and could be promoted");
}

}  // namespace

void check_followers(const Facts& facts, Report& report) {
  if (!facts.config || !facts.status_error.empty()) return;
  if (!facts.config->follower.of.empty()) check_followed(facts, report);
  if (facts.config->follower.listen.empty() || !facts.is_primary) return;
  if (facts.followers.empty())
    return report.warning(
        fmt::format("no follower at another site has connected to follower.listen = {} since this "
                    "node became the primary: is it running, and does the firewall let it through?",
                    facts.config->follower.listen));
  for (const Facts::Follower& one : facts.followers) {
    const std::string lacks =
        fmt::format("it lacks {} records, {} s", one.lag_records, one.lag_time / 1s);
    if (one.is_primary) {
      report.error(
          fmt::format("the follower {} was promoted and is also a primary: stop one of the two "
                      "sites, see docs/guides/failback.md",
                      one.node));
    } else if (!one.connected) {
      report.warning(fmt::format("the follower {} is away: {}", one.node, lacks));
    } else if (one.lag_time >= kFollowerBehind) {
      report.warning(fmt::format("the follower {} is behind: {}", one.node, lacks));
    } else {
      report.ok(fmt::format("the follower {} is connected: {}", one.node, lacks));
    }
  }
}

}  // namespace tandemq::doctor
