// What can be wrong with followers at other sites, and with this node if it is one.
#include "cli/doctor/checks.hpp"

namespace tandemq::doctor {
namespace {

constexpr Milliseconds kFollowerBehind = 60s;

// Of a follower at another site.
void check_followed(const Facts& facts, Report& report) {
  if (!facts.other_site.empty())
    return report.error("the node " + facts.other_site +
                        " leads, too, at the site that this node has followed: stop one of the two "
                        "sites, see docs/guides/going-home.md");
  if (facts.leads)
    return report.ok("this node was promoted, and the site that it has followed does not lead");
  if (!facts.peer_connected)
    return report.error("this node is not following a primary: " + facts.peer_problem +
                        "; if the other site is lost, 'tandemqctl promote' makes this node lead");
  if (!facts.in_sync)
    return report.warning("this node has not caught up with the site that it follows");
  report.ok("this node follows the other site, and could be promoted");
}

}  // namespace

void check_followers(const Facts& facts, Report& report) {
  if (!facts.config || !facts.no_answer.empty()) return;
  if (!facts.config->follower.of.empty()) check_followed(facts, report);
  if (facts.config->follower.listen.empty() || !facts.leads) return;
  if (facts.followers.empty())
    return report.warning(
        "no follower at another site has come to follower.listen = " +
        facts.config->follower.listen +
        " since this node leads: is it running, and does the firewall let it through?");
  for (const Facts::Follower& one : facts.followers) {
    const std::string lacks = "it lacks " + std::to_string(one.lag_records) + " records, " +
                              std::to_string(one.lag_time / 1s) + " s";
    if (one.leads) {
      report.error("the follower " + one.node +
                   " was promoted and leads, too: stop one of the two sites, see "
                   "docs/guides/going-home.md");
    } else if (!one.connected) {
      report.warning("the follower " + one.node + " is away: " + lacks);
    } else if (one.lag_time >= kFollowerBehind) {
      report.warning("the follower " + one.node + " is behind: " + lacks);
    } else {
      report.ok("the follower " + one.node + " is connected: " + lacks);
    }
  }
}

}  // namespace tandemq::doctor
