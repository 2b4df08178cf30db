// The decisions of one node's controller, event by event. Two controllers run in tests/sim.
#include "failover/pair_controller.hpp"

#include "tests/unit/replication/feed_fixture.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;
using Was = NodeState::Role;

namespace {

constexpr Term kTerm{3, 1};
constexpr std::uint64_t kUs = 7;

// A standby in sync, with a primary that has just sent something.
class Node {
 public:
  explicit Node(Was was = Was::standby, bool follows = true, Settings settings = {})
      : file(state_of(was),
             [this](const NodeState&) {
               return disk_full ? Result<void>(failure("no space left")) : Result<void>();
             }),
        controller({settings, {"b", 1, "boot"}, ReplicationMode::written, kUs}, file,
                   [this] { return view; }) {
    view.now = Instant{1'000'000};
    view.end = view.standby.end = {kTerm, 100, 0};
    view.standby.in_sync = follows;
    view.standby.last_frame_at = view.now;
    view.has_link = follows;
    controller.poll();
    controller.poll();
  }

  std::vector<PairAction> actions() {
    std::vector<PairAction> all;
    while (auto action = controller.next())
      if (!std::holds_alternative<LogLine>(*action)) all.push_back(std::move(*action));
    return all;
  }
  void pass(Milliseconds time) {
    for (const Instant until = view.now + time; view.now < until; controller.poll())
      view.now += PairController::kPollInterval;
  }
  // The process of the primary is dead.
  void lose_primary() {
    view.has_link = false;
    view.now += 1ms;
    controller.on_unreachable(true);
  }
  [[nodiscard]] Role role() const { return controller.machine().role(); }

  PairView view;
  bool disk_full = false;
  NodeFile file;
  PairController controller;

 private:
  static NodeState state_of(Was was) {
    NodeState state;
    state.node = "b";
    state.term_seen = kTerm;
    state.role = was;
    return state;
  }
};

template <class T>
bool has(const std::vector<PairAction>& actions) {
  for (const PairAction& action : actions)
    if (std::holds_alternative<T>(action)) return true;
  return false;
}

}  // namespace

TEST_CASE("a standby in sync begins a new term when the process of the primary is dead") {
  Node node;
  CHECK(node.role() == Role::insync);
  node.actions();
  node.lose_primary();
  CHECK(node.role() == Role::promoting);
  CHECK_FALSE(node.controller.may_dial());
  Hello hello;  // Of a peer that would lead if this node did not.
  hello.end = node.view.end;
  CHECK(node.controller.on_hello("a", hello)->term == Term{4, kUs});
  CHECK(has<BeginTerm>(node.actions()));
  const auto term = node.controller.begin_term();
  REQUIRE(term);
  CHECK(*term == Term{4, kUs});
  CHECK(node.file.state().term_seen == *term);
  CHECK(node.file.state().role == Was::solo);
}

TEST_CASE("a standby takes over from a primary that dies right after it has said 'in sync'") {
  Node node(Was::standby, false);
  node.view.has_link = true;
  node.controller.poll();
  REQUIRE(node.role() == Role::syncing);
  node.view.standby.in_sync = true;
  REQUIRE(node.controller.record_in_sync());
  node.lose_primary();
  CHECK(node.role() == Role::promoting);
}

TEST_CASE("a response that the peer's Hello has overtaken does not let the last primary lead") {
  Node node(Was::primary, false);
  const Refused response{Refused::Why::not_primary, kTerm, node.view.end, ""};
  Hello
      hello;  // After its response, the peer has received one more record of this node's last run.
  hello.term_seen = kTerm;
  hello.end = {kTerm, node.view.end.lsn + 1, 0};
  REQUIRE(node.controller.on_hello("a", hello));
  node.controller.on_response(response);
  CHECK(node.role() == Role::reconciling);
  node.controller.on_response(response);  // The peer has lost that record in a power failure.
  CHECK(node.role() == Role::promoting);
}

TEST_CASE("a standby does not outrank its primary with records that it is getting from it") {
  const Term term{4, term_number_of("a")};
  for (const Lsn first : {Lsn{2}, Lsn{50}, Lsn{99}})  // The first record of the primary's term.
    for (Lsn end = first; end < 100; ++end)
      for (const bool follows : {true, false}) {
        CAPTURE(first);
        CAPTURE(end);
        CAPTURE(follows);
        const TermHistory terms{{Term{2, kUs}, 1}, {term, first}};
        Node node;
        REQUIRE(node.controller.record_following(term));
        node.view.end = node.view.standby.end = {term, 100, 0};
        node.view.terms = &terms;
        Welcome welcome;
        welcome.term = term;
        node.controller.on_response(welcome);
        Hello hello;  // Sent when the primary had no standby yet, and had served nobody.
        hello.is_primary = true;
        hello.term_seen = term;
        hello.end = {term, end, 0};
        hello.history = terms;
        hello.acknowledged = first - 1;
        // Without a link the Hello may be current, and the primary has then lost records.
        node.view.has_link = follows;
        const auto refused = node.controller.on_hello("a", hello);
        REQUIRE(refused);
        CHECK(refused->why == (follows ? Refused::Why::not_primary : Refused::Why::outranked));
        if (follows) CHECK(node.role() == Role::insync);
      }
}

TEST_CASE("a calm standby polls rarely, and takes over no later for that") {
  for (Milliseconds phase = 0ms; phase < PairController::kCalmPollInterval; phase += 7ms) {
    Node node;
    for (int ping = 0; ping < 20; ++ping) {
      node.view.now += PairController::kCalmPollInterval;
      node.view.standby.last_frame_at = node.view.now - phase;
      node.controller.poll();
    }
    REQUIRE(node.controller.poll_interval() == PairController::kCalmPollInterval);
    const Instant deadline = node.view.standby.last_frame_at + Settings{}.heartbeat_timeout;
    for (; node.view.now < deadline; node.controller.poll())
      node.view.now += node.controller.poll_interval();
    CHECK(node.role() == Role::promoting);
    CHECK(node.view.now - deadline < PairController::kPollInterval);
  }
}

TEST_CASE("a standby takes over only when no input from the primary waits or arrives") {
  Node node;
  node.view.now = node.view.input_at = node.view.now + Settings{}.heartbeat_timeout;
  node.controller.poll();
  CHECK(node.role() == Role::insync);
  node.pass(Settings{}.heartbeat_timeout);
  CHECK(node.role() == Role::promoting);
}

TEST_CASE("a standby that was paused listens before it takes over") {
  Node node;
  node.view.now += 1s;
  node.pass(200ms);
  CHECK(node.role() == Role::claiming);
  node.pass(100ms);
  CHECK(node.role() == Role::promoting);
}

TEST_CASE("a frame that has waited through a long pause does not let a standby take over") {
  for (const bool is_primary_alive : {false, true}) {
    Node node;
    node.view.standby.last_frame_at = node.view.now = node.view.now + 5s;
    node.pass(300ms);
    if (is_primary_alive) node.view.standby.last_frame_at = node.view.now;
    node.lose_primary();
    CHECK((node.role() == Role::promoting) == is_primary_alive);
  }
}

TEST_CASE("a standby that has lost its carrier does not take over, even if the carrier returns") {
  for (const Milliseconds outage : {100ms, 700ms, 5'000ms}) {
    Node node;
    node.view.carrier_gone_at = node.view.now;
    node.pass(outage);
    node.view.carrier_gone_at = Instant::never();
    node.pass(3s);
    CHECK(node.role() == Role::reconciling);
  }
}

TEST_CASE("a standby that has let its peer lead again does not take over") {
  Node node;
  CHECK_FALSE(node.controller.make_hello("a").is_primary);
  node.lose_primary();
  CHECK(node.role() == Role::reconciling);
  CHECK_FALSE(has<BeginTerm>(node.actions()));
}

TEST_CASE("a standby accepts the lead only after a probe of its disk that follows the offer") {
  Node node;
  node.view.disk_proved_at = node.view.now - 1ms;
  node.controller.on_offer(std::string(kDiskFailed));
  CHECK(node.role() == Role::insync);
  CHECK_FALSE(has<DeclineOffer>(node.actions()));
  const Instant offered_at = node.view.now;
  const auto pass = [&node](Milliseconds time) {
    node.view.standby.last_frame_at = node.view.now = node.view.now + time;
    node.controller.poll();
  };
  SUBCASE("the probe returns") {
    node.view.disk_proved_at = offered_at;
    pass(200ms);
    CHECK(has<BeginTerm>(node.actions()));
  }
  SUBCASE("it does not") {
    pass(1'000ms);
    CHECK(has<DeclineOffer>(node.actions()));
    node.view.disk_proved_at = offered_at;
    pass(1ms);
    CHECK(node.role() == Role::insync);
  }
  SUBCASE("the link is lost first") {
    node.view.has_link = false;
    node.view.disk_proved_at = offered_at;
    pass(1ms);
    CHECK(has<OfferLapsed>(node.actions()));
    CHECK(node.role() == Role::insync);
  }
}

TEST_CASE("a standby declines the lead if its disk is not sound, or has just been stalled") {
  for (const Disk disk : {Disk::low, Disk::damaged, Disk::stalled}) {
    Node node;
    node.view.disk = disk;
    node.controller.on_offer(std::string(kDiskFailed));
    CHECK(has<DeclineOffer>(node.actions()));
    node.view.disk = Disk::sound;
    node.controller.on_offer("");
    CHECK(has<DeclineOffer>(node.actions()) == (disk == Disk::stalled));
  }
}

TEST_CASE("a primary whose disk has failed offers the lead, but only to a standby in sync") {
  for (const Disk disk : {Disk::low, Disk::damaged, Disk::stalled}) {
    Facts facts;
    facts.disk = disk;
    facts.may_offer = true;
    CHECK(classify(Role::paired, facts, {}, Instant{1}) == failover::Event::disk_failed);
    CHECK_FALSE(classify(Role::solo, facts, {}, Instant{1}));
    facts.may_offer = false;
    CHECK_FALSE(classify(Role::paired, facts, {}, Instant{1}));
  }
}

TEST_CASE("a standby whose listeners cannot be opened does not take over") {
  Node node;
  node.view.blocker = "port 1883 is in use";
  node.lose_primary();
  CHECK(node.role() == Role::insync);
  CHECK(node.controller.promotion_blocker() == PromotionBlocker::cannot_serve);
}

TEST_CASE(
    "the log says once that a witness has no record, and once that it has stopped answering") {
  Node node(Was::standby, true, {.witness = true});
  const auto logged_after = [&](const WitnessOutcome& outcome) {
    node.actions();
    node.controller.on_witness_response(outcome);
    std::string text;
    while (const auto action = node.controller.next())
      if (const auto* line = std::get_if<LogLine>(&*action)) text += line->text;
    return text;
  };
  CHECK(logged_after(WitnessDone{}).find("has no record") != std::string::npos);
  CHECK(logged_after(WitnessDone{}).empty());
  CHECK(logged_after(WitnessUnknown{"connection refused"}) == "witness: connection refused");
  CHECK(logged_after(WitnessUnknown{"timeout"}).empty());
}

TEST_CASE("a lead that has become pointless is not begun") {
  Node node;
  node.lose_primary();
  CHECK(node.controller.end_run(false));
  CHECK_FALSE(has<BeginTerm>(node.actions()));
  CHECK_FALSE(node.controller.end_run(false));
}

TEST_CASE("a node that cannot write down its term does not lead, and restarts") {
  Node node;
  node.lose_primary();
  node.actions();
  node.disk_full = true;
  const auto term = node.controller.begin_term();
  REQUIRE_FALSE(term);
  CHECK(node.file.state().term_seen == kTerm);
  node.controller.on_term_begun(tl::unexpected(term.error()));
  CHECK(node.role() == Role::demoting);
  CHECK(has<Restart>(node.actions()));
}

// Otherwise the node would lead again although the operator, or a newer term, has ended that.
TEST_CASE("a node says that it led last only until it follows another one") {
  Node node(Was::primary);
  CHECK(node.controller.make_hello("a").led_paired);
  REQUIRE(node.controller.record_following(Term{4, 1}));
  const Hello hello = node.controller.make_hello("a");
  CHECK_FALSE(hello.led_paired);
  CHECK(hello.term_seen == Term{4, 1});
}

// After `promote --force` on the peer, its call can arrive before the answer to this node's call.
TEST_CASE("a node that led alone does not lead again if a primary of a newer term calls") {
  const auto role_after_call = [](Term term, PromotionBlocker blocker) {
    Node node(Was::solo, false);
    Hello hello;
    hello.is_primary = true;
    hello.term_seen = term;
    hello.end = {term, 90, 0};
    CHECK(node.controller.on_hello("a", hello).has_value());
    node.controller.on_unreachable(true);  // The loss of that primary changes nothing.
    CHECK(node.controller.promotion_blocker() == blocker);
    return node.role();
  };
  CHECK(role_after_call(Term{1'002, 1}, PromotionBlocker::outdated) == Role::reconciling);
  CHECK(role_after_call(Term{2, 1}, PromotionBlocker::none) == Role::promoting);
}

TEST_CASE("a node that led alone does not lead again between a Welcome and following it") {
  Node node(Was::solo, false);
  Hello hello;
  hello.is_primary = true;
  hello.term_seen = Term{1'002, 1};
  CHECK(node.controller.on_hello("a", hello).has_value());
  Welcome welcome;
  welcome.term = hello.term_seen;
  node.controller.on_response(welcome);
  CHECK(node.role() == Role::reconciling);
  CHECK_FALSE(has<BeginTerm>(node.actions()));
}

TEST_CASE("a former primary that calls during a promotion does not lead, whatever it has") {
  for (const bool forced : {false, true}) {
    for (const Term term : {kTerm, Term{5'000, 1}}) {
      if (!forced && term != kTerm) continue;
      Node former(Was::solo, false);
      REQUIRE(record_lead(former.file, term));
      former.view.end = {term, 200, 0};
      Node promoted(Was::standby, false);
      REQUIRE(promoted.controller.promote(forced));
      const auto refused = promoted.controller.on_hello("a", former.controller.make_hello("b"));
      REQUIRE(refused);
      former.controller.on_response(*refused);
      CHECK(former.role() == Role::reconciling);
      CHECK(has<BeginTerm>(promoted.actions()));
      CHECK(promoted.controller.begin_term().value() == refused->term);
    }
  }
}

TEST_CASE("a node that is about to lead again does not outbid a term that began meanwhile") {
  const Term forced{1'003, 1};
  for (const bool by_call : {false, true}) {
    Node node(Was::solo, false);
    node.controller.on_unreachable(true);
    REQUIRE(node.role() == Role::promoting);
    if (by_call) {
      Hello hello;
      hello.is_primary = true;
      hello.term_seen = forced;
      CHECK(node.controller.on_hello("a", hello)->why == Refused::Why::not_primary);
    } else {
      node.controller.on_response(Refused{Refused::Why::not_primary, forced, {forced, 91, 0}, ""});
    }
    const auto actions = node.actions();
    CHECK_FALSE(has<BeginTerm>(actions));
    CHECK(has<Restart>(actions));
  }
}

TEST_CASE("a peer that calls and does not lead gets to know how far the log here goes") {
  Node node;
  Hello hello;
  hello.term_seen = kTerm;
  hello.end = {kTerm, 90, 0};
  const auto refused = node.controller.on_hello("a", hello);
  REQUIRE(refused);
  CHECK(refused->why == Refused::Why::not_primary);
  CHECK(refused->end == node.view.end);
  CHECK(node.controller.peer().node == "a");
  CHECK(node.controller.peer().may_lead);
}

TEST_CASE("an offer is declined with its reason, or accepted with a term") {
  Node node;
  node.actions();
  node.view.blocker = "port 1883 is in use";
  node.controller.on_offer("");
  auto actions = node.actions();
  REQUIRE(has<DeclineOffer>(actions));
  node.view.blocker.clear();
  node.controller.on_offer("no carrier");  // Clients reach this node.
  actions = node.actions();
  REQUIRE(has<BeginTerm>(actions));
  CHECK(std::get<BeginTerm>(actions.back()).offered);
  const Term seen = node.file.state().term_seen;
  REQUIRE(node.controller.begin_term());
  CHECK(node.controller.response_to_offer(seen, {})->kind == HandOver::Kind::taken);
}

TEST_CASE("the pauses between offers double, until the standby reports that it can take over") {
  Node node;
  node.lose_primary();
  REQUIRE(node.controller.begin_term());
  tests::FeedFixture link;
  link.connect();
  link.acknowledge();
  node.view.feed = &link.feed;
  node.view.serves = node.view.has_link = true;
  node.controller.on_term_begun({});
  link.feed.confirm_change(link.now);
  REQUIRE(node.role() == Role::paired);

  const Readiness blocked{{"keepalived does not run on its machine"}};
  node.controller.on_peer_rules(blocked);
  node.view.address_gone_at = node.view.now - kAddressGone;
  node.controller.poll();
  REQUIRE(has<BeginHandover>(node.actions()));
  for (const Milliseconds pause : {500ms, 1'000ms, 2'000ms, 4'000ms, 8'000ms}) {
    node.pass(pause - PairController::kPollInterval);
    node.controller.on_peer_rules(blocked);  // The same report changes nothing.
    node.controller.poll();
    CHECK_FALSE(has<BeginHandover>(node.actions()));
    node.pass(PairController::kPollInterval);
    CHECK(has<BeginHandover>(node.actions()));
  }
  node.controller.on_peer_rules({});
  node.controller.poll();
  CHECK(has<BeginHandover>(node.actions()));
}

TEST_CASE("a standby whose keepalived starts asks to lead if the primary has no virtual IP") {
  for (const bool primary_has_it : {false, true}) {
    Node node;
    node.view.peer_has_address = false;
    node.view.address_gone_at = node.view.now;  // keepalived runs on neither node.
    node.controller.poll();
    node.view.address_gone_at = Instant::never();
    node.controller.poll();
    CHECK_FALSE(has<AskForLead>(node.actions()));  // That of the primary may start as well.
    node.view.peer_has_address = primary_has_it;
    node.view.now = node.view.standby.last_frame_at = node.view.now + 2'000ms;
    node.controller.poll();
    CHECK(has<AskForLead>(node.actions()) == !primary_has_it);
    node.view.now = node.view.standby.last_frame_at = node.view.now + 2'000ms;
    node.controller.poll();
    CHECK_FALSE(has<AskForLead>(node.actions()));
  }
}

TEST_CASE("a standby without the virtual IP does not ask to lead while its keepalived runs") {
  Node node;
  node.view.peer_has_address = false;
  for (int i = 0; i < 5; ++i) {
    node.view.now = node.view.standby.last_frame_at = node.view.now + 2'000ms;
    node.controller.poll();
  }
  CHECK_FALSE(has<AskForLead>(node.actions()));
}

TEST_CASE("a second path asks a standby to write down that it is outdated, once it counts") {
  Node node;
  CHECK_FALSE(node.controller.must_record_outdated());
  CHECK_FALSE(node.controller.own_beat().leads);
  CHECK(node.controller.own_beat().in_sync);
  REQUIRE(node.controller.record_outdated());
  CHECK(node.controller.make_hello("a").outdated);
}

TEST_CASE("the fence command runs once at a time, whoever wants it") {
  Node node;
  node.actions();
  REQUIRE(node.controller.fence());
  CHECK(has<RunFence>(node.actions()));
  CHECK_FALSE(node.controller.fence());
  node.controller.on_fence_ended(false, "it ended with exit code 1");
  CHECK(node.controller.fence());
}
