#include "cli/doctor/checks.hpp"
#include "tests/unit/cli/doctor/sound_facts.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::doctor;
using tests::found;
using tests::sound_facts;
using Level = Diagnosis::Level;

TEST_CASE("a follower at another site that is away, behind or leads is named") {
  Facts facts = sound_facts();
  facts.is_primary = true;
  facts.config->follower.listen = "0.0.0.0:7402";
  CHECK(found(facts, "followers", Level::warning, "no follower at another site has connected"));
  facts.followers = {{"far", true, 3, 100ms, false}};
  CHECK(found(facts, "followers", Level::ok, "the follower far is connected: it lacks 3 records"));
  facts.followers[0].lag_time = 60'000ms;
  CHECK(found(facts, "followers", Level::warning, "far is behind: it lacks 3 records, 60 s"));
  facts.followers[0].connected = false;
  CHECK(found(facts, "followers", Level::warning, "the follower far is away"));
  facts.followers[0].is_primary = true;
  CHECK(found(facts, "followers", Level::error, "far was promoted and is also a primary"));
}

TEST_CASE("a follower at another site says whether it follows, and what to do if not") {
  Facts facts = sound_facts();
  facts.is_primary = false;
  facts.config->replication.peer.clear();
  facts.config->follower.of = {"a:7402"};
  CHECK(found(facts, "followers", Level::ok, "could be promoted"));
  CHECK_FALSE(found(facts, "peer", Level::ok, ""));
  facts.in_sync = false;
  CHECK(found(facts, "followers", Level::warning, "has not caught up"));
  facts.peer_connected = false;
  CHECK(found(facts, "followers", Level::error, "'tandemqctl promote'"));
  facts.is_primary = true;
  CHECK(found(facts, "followers", Level::ok, "this node was promoted"));
  facts.other_primary = "a";
  CHECK(found(facts, "followers", Level::error, "the node a is also a primary"));
}
