#include "failover/eligibility.hpp"

#include <functional>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;
using Was = NodeState::Role;

namespace {

Position at(std::uint64_t term, Lsn lsn) {
  return {Term{term, 1}, lsn, 0};
}

// A standby that was in sync when the link was lost.
Eligibility in_sync() {
  Eligibility eligibility;
  eligibility.in_sync = true;
  eligibility.term_seen = Term{3, 1};
  eligibility.end = at(3, 100);
  return eligibility;
}

}  // namespace

TEST_CASE("logs are ordered by their term, and only then by their length") {
  std::vector<Position> ascending;
  for (std::uint64_t term = 1; term <= 3; ++term)
    for (Lsn lsn = 1; lsn <= 3; ++lsn) ascending.push_back(at(term, lsn));
  for (std::size_t i = 0; i < ascending.size(); ++i)
    for (std::size_t j = 0; j < ascending.size(); ++j)
      CHECK(is_ahead(ascending[i], ascending[j]) == (i > j));
}

TEST_CASE("a standby in sync may lead; what speaks against it is named") {
  CHECK(promotion_blocker(in_sync()) == PromotionBlocker::none);
  struct Row {
    PromotionBlocker blocker;
    std::function<void(Eligibility&)> change;
  };
  const Row rows[] = {
      {PromotionBlocker::follows, [](Eligibility& s) { s.follows = true; }},
      {PromotionBlocker::cannot_serve, [](Eligibility& s) { s.can_serve = false; }},
      {PromotionBlocker::incomplete, [](Eligibility& s) { s.complete = false; }},
      {PromotionBlocker::outdated, [](Eligibility& s) { s.outdated = true; }},
      {PromotionBlocker::peer_has_more, [](Eligibility& s) { s.peer_end = at(3, 101); }},
      {PromotionBlocker::peer_has_more, [](Eligibility& s) { s.peer_end = at(4, 50); }},
      {PromotionBlocker::peer_returns, [](Eligibility& s) { s.peer_returns = true; }},
      {PromotionBlocker::unknown, [](Eligibility& s) { s.in_sync = false; }},
      {PromotionBlocker::none, [](Eligibility& s) { s.peer_end = at(3, 100); }},
  };
  for (const Row& row : rows) {
    Eligibility eligibility = in_sync();
    row.change(eligibility);
    CHECK(promotion_blocker(eligibility) == row.blocker);
    CHECK_FALSE(describe(row.blocker).empty());
  }
}

TEST_CASE(
    "a node that lacks acknowledged messages does not write the first record of the witness") {
  CHECK(establish_blocker(in_sync()) == PromotionBlocker::none);
  CHECK(establish_blocker(Eligibility{}) == PromotionBlocker::empty);
  Eligibility eligibility = in_sync();
  eligibility.in_sync = false;  // Nothing is known to be missing.
  CHECK(establish_blocker(eligibility) == PromotionBlocker::none);
  eligibility.peer_end = at(3, 101);
  CHECK(establish_blocker(eligibility) == PromotionBlocker::peer_has_more);
  eligibility.outdated = true;
  CHECK(establish_blocker(eligibility) == PromotionBlocker::outdated);
}

TEST_CASE("a node without data leads only if the other one has said that it has none either") {
  Eligibility empty;
  CHECK(promotion_blocker(empty) == PromotionBlocker::empty);
  empty.peer_end = at(3, 100);
  CHECK(promotion_blocker(empty) == PromotionBlocker::peer_has_more);
  empty.peer_end = Position{};
  CHECK(promotion_blocker(empty) == PromotionBlocker::none);
}

TEST_CASE("a node without data never leads by itself, whatever its node.state says") {
  for (const Was was : {Was::standby, Was::primary, Was::solo}) {
    Eligibility empty;
    empty.was = was;
    CHECK_FALSE(leads_again(empty));
    empty.peer_end = Position{};
    CHECK_FALSE(leads_again(empty));
  }
}

TEST_CASE("a node that led alone may lead") {
  Eligibility alone = in_sync();
  alone.in_sync = false;
  alone.was = Was::solo;
  CHECK(promotion_blocker(alone) == PromotionBlocker::none);
  // Records of its own term that it had not acknowledged are with the standby it had lost.
  alone.peer_end = at(3, 120);
  CHECK(promotion_blocker(alone) == PromotionBlocker::none);
  alone.peer_end = at(4, 90);
  CHECK(promotion_blocker(alone) == PromotionBlocker::peer_has_more);
}

TEST_CASE("who led alone leads again unless somebody has led since") {
  Eligibility eligibility = in_sync();
  eligibility.in_sync = false;
  CHECK_FALSE(leads_again(eligibility));  // It was a standby.
  eligibility.was = Was::solo;
  CHECK(leads_again(eligibility));
  eligibility.can_serve = false;
  CHECK_FALSE(leads_again(eligibility));
  eligibility.can_serve = true;
  eligibility.peer_end = at(4, 10);
  CHECK_FALSE(leads_again(eligibility));
}

TEST_CASE("who led with a standby leads again only when that one has no more") {
  Eligibility eligibility = in_sync();
  eligibility.was = Was::primary;
  CHECK_FALSE(leads_again(eligibility));  // The standby may have taken over.
  eligibility.peer_end = at(3, 100);
  CHECK(leads_again(eligibility));
  eligibility.peer_end = at(3, 101);
  CHECK_FALSE(leads_again(eligibility));
}

TEST_CASE("of two that have as much, who has begun a term leads, and alone it does not") {
  // It was killed when it had written down its term, and before the first record of it.
  Eligibility began = in_sync();
  began.in_sync = false;
  began.was = Was::solo;
  began.term_seen = Term{4, 2};
  CHECK_FALSE(leads_again(began));  // It has let nothing out, so its peer may have led since.
  CHECK(promotion_blocker(began) == PromotionBlocker::unknown);
  began.peer_end = at(3, 100);
  began.peer_term = Term{3, 1};
  CHECK(leads_again(began));
  began.peer_end = at(3, 101);
  CHECK_FALSE(leads_again(began));

  Eligibility led = in_sync();
  led.in_sync = false;
  led.was = Was::primary;
  led.peer_end = at(3, 100);
  led.peer_term = Term{4, 2};
  CHECK_FALSE(leads_again(led));
  CHECK(promotion_blocker(led) == PromotionBlocker::peer_has_more);
  led.end = at(3, 101);
  CHECK(leads_again(led));
  CHECK(promotion_blocker(led) == PromotionBlocker::none);
}

TEST_CASE("a standby leads when the one it was in sync with comes back with less") {
  Eligibility eligibility = in_sync();
  eligibility.in_sync = false;
  eligibility.peer_end = at(3, 99);
  CHECK_FALSE(leads_again(eligibility));  // Perhaps it does.
  eligibility.peer_yields = true;
  CHECK(leads_again(eligibility));
  eligibility.outdated = true;
  CHECK_FALSE(leads_again(eligibility));
}

TEST_CASE("a node whose data come from a backup waits for the operator, whatever the peer has") {
  Eligibility restored = in_sync();
  restored.restored = true;
  restored.was = Was::solo;
  CHECK(promotion_blocker(restored) == PromotionBlocker::restored);
  CHECK_FALSE(leads_again(restored));
  restored.peer_end = at(3, 50);
  CHECK(promotion_blocker(restored) == PromotionBlocker::restored);
  CHECK_FALSE(leads_again(restored));
}

TEST_CASE("a term that was begun by force is above those that the other node has begun unseen") {
  const Term seen{3, 7};
  CHECK(next_term(seen, 1, false) == Term{4, 1});
  const Term unseen = next_term(next_term(seen, 9, false), 9, false);
  CHECK(unseen < next_term(seen, 1, true));
}

TEST_CASE("a damaged node does not lead, and its peer leads once it has the same log") {
  Eligibility damaged = in_sync();
  damaged.was = Was::solo;
  damaged.damaged = true;
  CHECK_FALSE(leads_again(damaged));
  CHECK(promotion_blocker(damaged) == PromotionBlocker::damaged);
  CHECK(establish_blocker(damaged) == PromotionBlocker::damaged);

  Eligibility sound = in_sync();
  sound.in_sync = false;
  sound.outdated = sound.peer_damaged = true;
  sound.peer_end = at(3, 101);
  CHECK_FALSE(leads_again(sound));
  CHECK(promotion_blocker(sound) == PromotionBlocker::peer_damaged);
  sound.end = at(3, 101);
  CHECK(leads_again(sound));
  sound.damaged = true;
  CHECK_FALSE(leads_again(sound));
}
