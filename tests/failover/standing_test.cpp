#include "failover/standing.hpp"

#include <functional>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;
using Was = NodeState::Role;

namespace {

Position at(std::uint64_t term, Lsn lsn) {
  return {Term{term, 1}, lsn, 0};
}

// A standby that was in sync when the link was lost.
Standing in_sync() {
  Standing standing;
  standing.in_sync = true;
  standing.term_seen = Term{3, 1};
  standing.end = at(3, 100);
  return standing;
}

}  // namespace

TEST_CASE("a standby in sync may lead; what speaks against it is named") {
  CHECK(promotion_blocker(in_sync()) == Objection::none);
  struct Row {
    Objection objection;
    std::function<void(Standing&)> change;
  };
  const Row rows[] = {
      {Objection::follows, [](Standing& s) { s.follows = true; }},
      {Objection::cannot_serve, [](Standing& s) { s.can_serve = false; }},
      {Objection::not_whole, [](Standing& s) { s.whole = false; }},
      {Objection::outdated, [](Standing& s) { s.outdated = true; }},
      {Objection::peer_has_more, [](Standing& s) { s.peer_end = at(3, 101); }},
      {Objection::peer_has_more, [](Standing& s) { s.peer_end = at(4, 50); }},
      {Objection::peer_returns, [](Standing& s) { s.peer_returns = true; }},
      {Objection::unknown, [](Standing& s) { s.in_sync = false; }},
      {Objection::none, [](Standing& s) { s.peer_end = at(3, 100); }},
  };
  for (const Row& row : rows) {
    Standing standing = in_sync();
    row.change(standing);
    CHECK(promotion_blocker(standing) == row.objection);
    CHECK_FALSE(sentence_of(row.objection).empty());
  }
}

TEST_CASE(
    "a node that lacks acknowledged messages does not write the first record of the witness") {
  CHECK(establish_blocker(in_sync()) == Objection::none);
  CHECK(establish_blocker(Standing{}) == Objection::empty);
  Standing standing = in_sync();
  standing.in_sync = false;  // Nothing is known to be missing.
  CHECK(establish_blocker(standing) == Objection::none);
  standing.peer_end = at(3, 101);
  CHECK(establish_blocker(standing) == Objection::peer_has_more);
  standing.outdated = true;
  CHECK(establish_blocker(standing) == Objection::outdated);
}

TEST_CASE("a node without data leads only if the other one has said that it has none either") {
  Standing empty;
  CHECK(promotion_blocker(empty) == Objection::empty);
  empty.peer_end = at(3, 100);
  CHECK(promotion_blocker(empty) == Objection::peer_has_more);
  empty.peer_end = Position{};
  CHECK(promotion_blocker(empty) == Objection::none);
}

TEST_CASE("a node without data never leads by itself, whatever its node.state says") {
  for (const Was was : {Was::standby, Was::primary, Was::solo}) {
    Standing empty;
    empty.was = was;
    CHECK_FALSE(leads_again(empty));
    empty.peer_end = Position{};
    CHECK_FALSE(leads_again(empty));
  }
}

TEST_CASE("a node that led alone may lead") {
  Standing alone = in_sync();
  alone.in_sync = false;
  alone.was = Was::solo;
  CHECK(promotion_blocker(alone) == Objection::none);
  // Records of its own term that it had not acknowledged are with the standby it had lost.
  alone.peer_end = at(3, 120);
  CHECK(promotion_blocker(alone) == Objection::none);
  alone.peer_end = at(4, 90);
  CHECK(promotion_blocker(alone) == Objection::peer_has_more);
}

TEST_CASE("who led alone leads again unless somebody has led since") {
  Standing standing = in_sync();
  standing.in_sync = false;
  CHECK_FALSE(leads_again(standing));  // It was a standby.
  standing.was = Was::solo;
  CHECK(leads_again(standing));
  standing.can_serve = false;
  CHECK_FALSE(leads_again(standing));
  standing.can_serve = true;
  standing.peer_end = at(4, 10);
  CHECK_FALSE(leads_again(standing));
}

TEST_CASE("who led with a standby leads again only when that one has no more") {
  Standing standing = in_sync();
  standing.was = Was::primary;
  CHECK_FALSE(leads_again(standing));  // The standby may have taken over.
  standing.peer_end = at(3, 100);
  CHECK(leads_again(standing));
  standing.peer_end = at(3, 101);
  CHECK_FALSE(leads_again(standing));
}

TEST_CASE("of two that have as much, who has begun a term leads, and alone it does not") {
  // It was killed when it had written down its term, and before the first record of it.
  Standing began = in_sync();
  began.in_sync = false;
  began.was = Was::solo;
  began.term_seen = Term{4, 2};
  CHECK_FALSE(leads_again(began));  // It has let nothing out, so its peer may have led since.
  CHECK(promotion_blocker(began) == Objection::unknown);
  began.peer_end = at(3, 100);
  began.peer_term = Term{3, 1};
  CHECK(leads_again(began));
  began.peer_end = at(3, 101);
  CHECK_FALSE(leads_again(began));

  Standing led = in_sync();
  led.in_sync = false;
  led.was = Was::primary;
  led.peer_end = at(3, 100);
  led.peer_term = Term{4, 2};
  CHECK_FALSE(leads_again(led));
  CHECK(promotion_blocker(led) == Objection::peer_has_more);
  led.end = at(3, 101);
  CHECK(leads_again(led));
  CHECK(promotion_blocker(led) == Objection::none);
}

TEST_CASE("a standby leads when the one it was in sync with comes back with less") {
  Standing standing = in_sync();
  standing.in_sync = false;
  standing.peer_end = at(3, 99);
  CHECK_FALSE(leads_again(standing));  // Perhaps it does.
  standing.peer_yields = true;
  CHECK(leads_again(standing));
  standing.outdated = true;
  CHECK_FALSE(leads_again(standing));
}

TEST_CASE("a node whose data come from a backup waits for the operator, whatever the peer has") {
  Standing restored = in_sync();
  restored.restored = true;
  restored.was = Was::solo;
  CHECK(promotion_blocker(restored) == Objection::restored);
  CHECK_FALSE(leads_again(restored));
  restored.peer_end = at(3, 50);
  CHECK(promotion_blocker(restored) == Objection::restored);
  CHECK_FALSE(leads_again(restored));
}

TEST_CASE("a term that was begun by force is above those that the other node has begun unseen") {
  const Term seen{3, 7};
  CHECK(next_term(seen, 1, false) == Term{4, 1});
  const Term unseen = next_term(next_term(seen, 9, false), 9, false);
  CHECK(unseen < next_term(seen, 1, true));
}

TEST_CASE("a damaged node does not lead, and its peer leads once it has the same log") {
  Standing damaged = in_sync();
  damaged.was = Was::solo;
  damaged.damaged = true;
  CHECK_FALSE(leads_again(damaged));
  CHECK(promotion_blocker(damaged) == Objection::damaged);
  CHECK(establish_blocker(damaged) == Objection::damaged);

  Standing sound = in_sync();
  sound.in_sync = false;
  sound.outdated = sound.peer_damaged = true;
  sound.peer_end = at(3, 101);
  CHECK_FALSE(leads_again(sound));
  CHECK(promotion_blocker(sound) == Objection::peer_damaged);
  sound.end = at(3, 101);
  CHECK(leads_again(sound));
  sound.damaged = true;
  CHECK_FALSE(leads_again(sound));
}
