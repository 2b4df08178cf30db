#include "cli/setup/site_plan.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

Json follower_status(const char* role, const char* site_role, bool in_sync) {
  return {{"role", role},
          {"other_site", {{"followed", std::string(role) != "primary"}}},
          {"peer", {{"role", site_role}, {"in_sync", in_sync}}}};
}

bool refuses(const Result<SiteStep>& step, const char* words) {
  return !step && step.error().text.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("the address of a site has the port for followers unless it names one") {
  CHECK(site_address("far.example.com").value() == "far.example.com:7402");
  CHECK(site_address("[2001:db8::4]:8000").value() == "[2001:db8::4]:8000");
  for (const char* wrong : {"", "far:port", "far\nvip.command = sh", "far #"})
    CHECK_FALSE(site_address(wrong).has_value());
}

TEST_CASE("one file makes a node of a pair a follower, and leaves its other settings") {
  SettingList settings = parse_config_text(
      "replication.listen = 192.0.2.1:7400\nreplication.peer = 192.0.2.2:7400\n"
      "replication.secret_file = /etc/tandemq/pair/secret\nvip.address = 192.0.2.10/24\n",
      "/etc/tandemq/conf.d/50-pair.conf");
  const LoadedConfig follower = with_follow_conf(settings, follow_conf("far:7402"));
  REQUIRE_FALSE(any_error(follower.findings));
  CHECK(follower.config.follower.of == std::vector<std::string>{"far:7402"});
  CHECK(follower.config.failover.vip_address.empty());

  settings.append(parse_config_text(follow_conf("far:7402"), kFollowConf));
  CHECK(with_follow_conf(settings, follow_conf("other:1")).config.follower.of ==
        std::vector<std::string>{"other:1"});
  const Config home = with_follow_conf(settings, "").config;
  CHECK(home.follower.of.empty());
  CHECK(home.replication.peer == "192.0.2.2:7400");
  CHECK(home.failover.vip_address == "192.0.2.10/24");

  settings.append(parse_config_text("replication.peer = b:7400\n", "/etc/tandemq/conf.d/99.conf"));
  CHECK(any_error(with_follow_conf(settings, follow_conf("far:7402")).findings));
}

TEST_CASE("a node follows only a site with a newer term, or the one that it follows already") {
  NodeState state;
  state.term_seen = {7, 1};
  CHECK(check_site_term(state, {1003, 3}).has_value());
  CHECK_FALSE(check_site_term(state, {6, 3}).has_value());
  CHECK_FALSE(check_site_term(state, {7, 1}).has_value());
  state.is_follower = true;
  CHECK(check_site_term(state, {7, 1}).has_value());
}

TEST_CASE("a node takes over from the other site only in sync, and while its peer cannot lead") {
  const Json ready = follower_status("standby", "primary", true);
  CHECK(next_site_step(ready, PeerPort::closed, false).value() == SiteStep::take_over);
  CHECK(refuses(next_site_step(ready, PeerPort::open, true), "there first"));
  CHECK(refuses(next_site_step(ready, PeerPort::unreachable, false), "--alone"));
  CHECK(next_site_step(ready, PeerPort::unreachable, true).value() == SiteStep::take_over);
  CHECK(
      refuses(next_site_step(follower_status("standby", "primary", false), PeerPort::closed, false),
              "has not caught up"));
}

TEST_CASE("a site switchover continues from the state that it finds") {
  Json promoted = follower_status("primary", "unknown", false);
  CHECK(next_site_step(promoted, PeerPort::closed, false).value() == SiteStep::lead);
  promoted["other_site"]["other_primary"] = "far";
  CHECK(refuses(next_site_step(promoted, PeerPort::closed, false), "Both sites have a primary"));
  const Json orphan = follower_status("standby", "unknown", true);
  CHECK(next_site_step(orphan, PeerPort::has_taken_over, false).value() == SiteStep::join);
  const Json unaware = follower_status("standby", "primary", true);  // It has not noticed yet.
  CHECK(next_site_step(unaware, PeerPort::has_taken_over, false).value() == SiteStep::join);
  CHECK(refuses(next_site_step(orphan, PeerPort::open, false), "has not taken over"));
  CHECK(refuses(next_site_step(orphan, PeerPort::closed, false), "promote --force"));
  CHECK(next_site_step({{"role", "primary"}}, PeerPort::open, false).value() == SiteStep::none);
}

}  // namespace tandemq
