#include "server/shared_config/managed_copies.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

// The node b, and a log whose first version has the content "A" from the node a.
struct ManagedNode {
  ConfigHistory history{ConfigSnapshot()};
  ManagedCopies copies;
  Instant now{1};

  ManagedNode() { commit("A", author_of(NodeChangeKind::start, "a")); }

  void commit(const std::string& text,
              const std::string& author = author_of(NodeChangeKind::managed, "a")) {
    now += 1s;
    history = history.with(history.append({{"acl", make_content(text)}}, now, author, ""));
  }
  // Goes through text, as after a restart.
  ManagedState state(const std::string& text, bool is_alone = false) {
    copies = ManagedCopies("acl 1 1 : :\n" + copies.to_text());
    return copies.review("acl", {{"acl", make_content(text)}}, history, {"b", is_alone}, now);
  }
};

}  // namespace

TEST_CASE_FIXTURE(ManagedNode, "the rule for a managed file") {
  CHECK(state("A") == ManagedState::settled);
  CHECK(state("B") == ManagedState::due);
  CHECK(state("A") == ManagedState::settled);
  commit("B");
  SUBCASE("an unchanged file is never applied, even on a new disk") {
    CHECK(state("A") == ManagedState::waiting);
    now += 2 * kToolDelayMax;
    CHECK(state("A") == ManagedState::waiting);
    copies = {};
    CHECK(state("A") == ManagedState::waiting);
    CHECK(state("A", true) == ManagedState::due);
  }
  SUBCASE("a change that arrives late is never applied") {
    commit("C");
    now += 2 * kToolDelayMax;
    CHECK(state("B") == ManagedState::waiting);
  }
  SUBCASE("a revert is applied") {
    CHECK(state("B") == ManagedState::settled);
    CHECK(state("A") == ManagedState::due);
  }
  SUBCASE("content that the other node may have skipped waits for the tool's delay") {
    CHECK(state("C") == ManagedState::waiting);
    now += kToolDelayMax;
    CHECK(state("C") == ManagedState::due);
  }
  SUBCASE("a node that has skipped a change catches up when that is old") {
    commit("C");
    CHECK(state("C") == ManagedState::current);
    now += kToolDelayMax;
    CHECK(state("C") == ManagedState::settled);
    CHECK(state("B") == ManagedState::due);
  }
  SUBCASE("the node that made the version applies its next content, even on a new disk") {
    commit("C", author_of(NodeChangeKind::managed, "b"));
    copies = {};
    CHECK(state("A") == ManagedState::due);
  }
  SUBCASE("a file that is managed again is applied, even with its earlier content") {
    CHECK(state("B") == ManagedState::settled);
    history = history.with(
        history.append({{"acl", nullptr}}, now, author_of(NodeChangeKind::start, "a"), ""));
    copies.set_groups({"acl"});  // A restart before the rolling update has reached this node.
    CHECK(state("B") == ManagedState::waiting);
    copies.set_groups({});
    copies.set_groups({"acl"});
    CHECK(state("B") == ManagedState::due);
    CHECK(state("B") == ManagedState::due);  // The commit may have failed.
    commit("B", author_of(NodeChangeKind::managed, "b"));
    CHECK(state("B") == ManagedState::settled);
  }
  SUBCASE("a file that becomes managed does not replace the other node's") {
    copies.set_groups({});
    copies.set_groups({"acl"});
    now += 2 * kToolDelayMax;
    CHECK(state("C") == ManagedState::waiting);
  }
  SUBCASE("a file that becomes managed replaces what a command has made") {
    commit("C", "root");
    copies = {};
    CHECK(state("D") == ManagedState::due);
    CHECK(state("B") == ManagedState::waiting);
  }
}

}  // namespace tandemq
