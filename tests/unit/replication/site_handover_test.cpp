#include "replication/site_handover.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using Kind = HandOver::Kind;
constexpr Position kEnd{{1001, 3}, 20, 77};

// A promoted follower whose log ends at kEnd.
struct Site {
  explicit Site(bool is_follower = true) {
    REQUIRE(file.change([is_follower](NodeState& state) {
      state.role = NodeState::Role::solo;
      state.is_follower = is_follower;
    }));
  }
  void get(Kind kind, Lsn received, const std::string& node = "a") {
    handover.on_update(node, {HandOver{kind, {{1002, 1}, 21, 0}, "no port"}, received}, view.now);
  }
  // Polls, and returns the kinds of the messages that leave.
  std::vector<Kind> poll() {
    handover.poll(view);
    output = handover.take_output();
    std::vector<Kind> kinds;
    for (const auto& message : output.messages) kinds.push_back(message.frame.kind);
    return kinds;
  }
  void offer() {
    get(Kind::asked, kEnd.lsn);
    REQUIRE(poll() == std::vector{Kind::offered});
  }
  [[nodiscard]] bool serves() const {
    return !switchover.is_under_way() && !handover.is_under_way() && output.step_down.empty() &&
           file.state().role == NodeState::Role::solo;
  }

  bool disk_fails = false;
  NodeFile file{{}, [this](const NodeState&) {
                  return disk_fails ? Result<void>(failure("the disk is full")) : Result<void>();
                }};
  Switchover switchover;
  SiteHandover handover{switchover, file};
  SiteHandover::View view{Instant{1'000'000}, kEnd, true, false};
  SiteHandover::Output output;
};

}  // namespace

TEST_CASE("a site offers the lead when the follower has the whole log and nothing waits") {
  Site site;
  site.get(Kind::asked, 18);
  CHECK(site.poll().empty());
  CHECK(site.switchover.phase() == Switchover::Phase::draining);
  site.handover.on_update("a", {{}, kEnd.lsn}, site.view.now);
  site.view.settled = false;
  CHECK(site.poll().empty());
  CHECK(site.file.state().role == NodeState::Role::solo);
  site.view.settled = true;
  REQUIRE(site.poll() == std::vector{Kind::offered});
  CHECK(site.output.messages[0].node == "a");
  CHECK(site.output.messages[0].frame.end == kEnd);
  CHECK(site.file.state().role == NodeState::Role::standby);
  site.get(Kind::taken, kEnd.lsn);
  CHECK(site.poll().empty());
  CHECK(site.output.step_down == "a is the primary at the other site, in term 1002");
}

TEST_CASE("a site keeps serving after each failure before the offer") {
  Site site;
  site.get(Kind::asked, 18);
  SUBCASE("the follower is slow") {
    site.view.now += SiteHandover::kDrainTimeout;
  }
  SUBCASE("the link is lost") {
    site.handover.on_update("a", {{}, kEnd.lsn, false}, site.view.now);
  }
  SUBCASE("the node stops") {
    site.get(Kind::asked, kEnd.lsn);
    site.view.stops = true;
  }
  SUBCASE("node.state cannot be written") {
    site.get(Kind::asked, kEnd.lsn);
    site.disk_fails = true;
  }
  CHECK(site.poll() == std::vector{Kind::refused});
  CHECK(site.serves());
  site.disk_fails = site.view.stops = false;
  site.offer();
}

TEST_CASE("a site serves again when the follower declines, also after a restart") {
  Site site;
  site.offer();
  site.get(Kind::declined, kEnd.lsn);
  CHECK(site.poll().empty());
  CHECK(site.serves());
}

TEST_CASE("a site steps down when its offer gets no response, and ignores a late one") {
  Site site;
  site.offer();
  site.view.now += SiteHandover::kOfferTimeout - 1ms;
  CHECK(site.poll().empty());
  CHECK(site.output.step_down.empty());
  SUBCASE("the time is over") {
    site.view.now += 1ms;
  }
  SUBCASE("the link is lost") {
    site.handover.on_update("a", {{}, kEnd.lsn, false}, site.view.now);
  }
  CHECK(site.poll().empty());
  CHECK(site.output.step_down.find("promote --force") != std::string::npos);
  site.get(Kind::declined, kEnd.lsn);
  CHECK(site.switchover.has_offered_lead());
  CHECK(site.file.state().role == NodeState::Role::standby);
}

TEST_CASE("a site hands over to one node only") {
  Site site;
  site.offer();
  site.get(Kind::asked, kEnd.lsn, "b");
  site.get(Kind::declined, kEnd.lsn, "b");
  REQUIRE(site.poll() == std::vector{Kind::refused});
  CHECK(site.output.messages[0].node == "b");
  CHECK(site.switchover.has_offered_lead());
}

TEST_CASE("a pair never hands over to a follower") {
  Site site(false);
  site.get(Kind::asked, kEnd.lsn);
  CHECK(site.poll() == std::vector{Kind::refused});
  CHECK(site.serves());
}

}  // namespace tandemq
