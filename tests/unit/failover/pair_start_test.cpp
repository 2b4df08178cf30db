#include "failover/pair_start.hpp"

#include "config/config.hpp"
#include "failover/forecast.hpp"
#include "failover/machine.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;
using Was = NodeState::Role;

namespace {

constexpr Instant kNow{1'000'000};

struct Waiting {
  Eligibility own;
  StartRank listed = StartRank::first;
};

Waiting with_log(StartRank listed, Lsn lsn, Was was = Was::standby) {
  Waiting node{{}, listed};
  node.own.was = was;
  if (lsn > 0) node.own.term_seen = Term{3, 1};
  node.own.end = {node.own.term_seen, lsn, 0};
  return node;
}

Settings settings_for(const Waiting& node, bool witness = false) {
  return {FailoverPolicy::heartbeat, witness, 500ms, 2s, node.listed};
}

// Returns the facts of `node` while it handles the refusal of `peer`.
Facts refused_by(const Waiting& node, Waiting peer, bool has_lower_id, bool witness = false) {
  peer.own.peer_end = node.own.end;
  peer.own.peer_term = node.own.term_seen;
  const std::string text =
      refusal_with_rank(rank_to_report(peer.own, peer.listed, witness), witness);
  Facts facts;
  facts.peer_dialled = true;
  facts.contact_at = kNow;
  facts.eligibility = node.own;
  facts.eligibility.peer_end = peer.own.end;
  facts.eligibility.peer_term = peer.own.term_seen;
  facts.start = {rank_in_refusal(text, witness), true, has_lower_id};
  facts.witness.empty = witness;
  return facts;
}

// Returns "a", "b", "ab" or "" for the nodes that would lead, or ask an empty witness.
std::string starters(const Waiting& a, const Waiting& b, bool witness = false) {
  const auto starts = [witness](const Waiting& node, const Waiting& peer, bool is_a) {
    const Facts facts = refused_by(node, peer, is_a, witness);
    return classify(Role::reconciling, facts, settings_for(node, witness), kNow).has_value();
  };
  return std::string(starts(a, b, true) ? "a" : "") + (starts(b, a, false) ? "b" : "");
}

bool waits_with(const Facts& facts, const Settings& settings, const std::string& words) {
  return wait_reason(Role::reconciling, facts, settings, kNow).find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("between equal logs the first node of the list starts, and otherwise the newer log") {
  using enum StartRank;
  for (const bool witness : {false, true}) {
    CHECK(starters(with_log(first, 0), with_log(second, 0), witness) == "a");
    CHECK(starters(with_log(second, 0), with_log(first, 0), witness) == "b");
    CHECK(starters(with_log(second, 9), with_log(first, 9), witness) == "b");
    CHECK(starters(with_log(first, 9), with_log(second, 10), witness) == "b");
    CHECK(starters(with_log(first, 0), with_log(second, 10), witness) == "b");
    // The data of a single broker.
    CHECK(starters(with_log(first, 0), with_log(second, 10, Was::solo), witness) == "b");
    // The lists are in different orders.
    CHECK(starters(with_log(first, 0), with_log(first, 0), witness) == "a");
    CHECK(starters(with_log(second, 0), with_log(second, 0), witness) == "a");
    // One node has no list, or the policy manual.
    CHECK(starters(with_log(first, 0), with_log(none, 0), witness) == "");
  }
}

TEST_CASE("a node does not start the pair if its peer does, whatever their states") {
  std::vector<Waiting> states;
  for (const StartRank listed : {StartRank::first, StartRank::second})
    for (const Was was : {Was::standby, Was::primary, Was::solo})
      for (const Lsn lsn : {0U, 9U, 10U}) {
        states.push_back(with_log(listed, lsn, was));
        states.emplace_back(with_log(listed, lsn, was)).own.outdated = true;
        states.emplace_back(with_log(listed, lsn, was)).own.term_seen = Term{4, 2};
      }
  int starts = 0;
  for (const Waiting& a : states)
    for (const Waiting& b : states)
      for (const bool witness : {false, true}) {
        if (!starts_pair(refused_by(a, b, true, witness), settings_for(a, witness))) continue;
        ++starts;
        const Facts theirs = refused_by(b, a, false, witness);
        CHECK_FALSE(classify(Role::reconciling, theirs, settings_for(b, witness), kNow));
      }
  CHECK(starts > 0);
}

TEST_CASE("a node that led last keeps its turn while it cannot open its listeners") {
  Waiting primary = with_log(StartRank::second, 10, Was::primary);
  primary.own.can_serve = false;
  CHECK(starters(with_log(StartRank::first, 10), primary) == "");
}

TEST_CASE("a node that knows that it lacks messages does not start the pair") {
  Waiting stale = with_log(StartRank::first, 10);
  SUBCASE("the primary continued alone") {
    stale.own.outdated = true;
  }
  SUBCASE("it has no record of the term that it followed") {
    stale.own.term_seen = Term{4, 2};
  }
  const Waiting wiped = with_log(StartRank::second, 0);
  CHECK(starters(stale, wiped) == "");
  CHECK(waits_with(refused_by(stale, wiped, true), settings_for(stale), "promote --force' here"));
  CHECK(waits_with(refused_by(wiped, stale, false), settings_for(wiped), "waits for the other"));
}

TEST_CASE("a pair starts only on the peer's response, and only if the witness has responded") {
  const Waiting a = with_log(StartRank::first, 0);
  const Waiting b = with_log(StartRank::second, 0);
  Facts facts = refused_by(a, b, true);
  CHECK(classify(Role::reconciling, facts, settings_for(a), kNow) == failover::Event::both_wait);
  facts.start.has_just_responded = false;
  CHECK_FALSE(classify(Role::reconciling, facts, settings_for(a), kNow + 1h));

  facts = refused_by(a, b, true, true);
  facts.witness.empty = false;
  CHECK_FALSE(classify(Role::reconciling, facts, settings_for(a, true), kNow));
  CHECK(waits_with(facts, settings_for(a, true), "the witness does not respond"));
  facts.witness.responds = true;  // With a record that does not list this node.
  CHECK_FALSE(classify(Role::reconciling, facts, settings_for(a, true), kNow));
  CHECK(waits_with(facts, settings_for(a, true), "Neither node has data, but the witness"));
  facts.witness = {};
  facts.witness.empty = true;
  facts.start = {};
  CHECK(waits_with(facts, settings_for(a, true), "the other node does not respond"));
}

TEST_CASE("a rank counts only between nodes that both use a witness, or both do not") {
  CHECK(rank_in_refusal(refusal_with_rank(StartRank::second, true), false) == StartRank::none);
  CHECK(rank_in_refusal(refusal_with_rank(StartRank::second, false), true) == StartRank::none);
}

TEST_CASE("a node has a rank only with replication.nodes and an automatic policy") {
  Config config;
  config.replication.peer = "b:1";
  CHECK(settings_of(config).start_rank == StartRank::none);
  config.replication.nodes = {"a:1", "b:1"};
  CHECK(settings_of(config).start_rank == StartRank::first);
  config.replication.peer = "a:1";
  CHECK(settings_of(config).start_rank == StartRank::second);
  config.failover.policy = FailoverPolicy::manual;
  CHECK(settings_of(config).start_rank == StartRank::none);
}
