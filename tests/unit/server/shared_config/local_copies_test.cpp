#include "server/shared_config/local_copies.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using Copy = LocalCopy::State;

// One node, and the log.
struct Copies {
  ConfigHistory history{ConfigSnapshot()};
  LocalCopies copies;

  void commit(const std::string& name, const std::string& text) {
    history = history.with(history.append({{name, make_content(text)}}, Instant{1}, "", ""));
  }
  // Through text, as after a restart.
  std::vector<LocalCopy> review(const std::map<std::string, std::string>& files) {
    std::vector<LocalCopy> all;
    for (const auto& [name, text] : files)
      all.push_back({name, "/" + name, make_content(text), hash_of(make_content(text))});
    copies = LocalCopies(copies.to_text());
    copies.review(all, history);
    return all;
  }
  Copy state(const std::string& name, const std::string& text) {
    return review({{name, text}}).at(0).state;
  }
};

// Two nodes that get one setting from a variable, or else have its default "".
struct RollingUpdate {
  ConfigHistory history{ConfigSnapshot()};
  std::map<std::string, LocalCopies> bases;

  RollingUpdate() {
    restart("a", "");
    restart("b", "");
  }
  void commit(const std::vector<ItemEdit>& edits, const std::string& author) {
    const auto effective = history.effective(edits);
    REQUIRE(effective.has_value());
    if (!effective->empty())
      history = history.with(history.append(*effective, Instant{1}, author, ""));
  }
  // Returns the value that is in effect afterwards.
  std::string restart(const std::string& node, const std::string& variable) {
    const ItemContent content = make_content(variable);
    std::vector<LocalCopy> all = {{"queue_full", {}, content, hash_of(content)}};
    all[0].is_variable = !variable.empty();
    bases[node].review(all, history, {node, false});
    const auto edits = edits_of(all, history, false);
    REQUIRE(edits.has_value());
    commit(*edits, author_of(NodeChangeKind::start, node));
    bases[node].note_committed(*edits, history.number());
    return *history.content("queue_full");
  }
};

}  // namespace

TEST_CASE_FIXTURE(RollingUpdate, "a variable is set, changed back and removed node by node") {
  std::string before;
  bool b_is_first = true;
  for (const std::string value : {"x", "y", "x", "", "x", ""}) {
    const std::string first = b_is_first ? "b" : "a";
    const std::string second = b_is_first ? "a" : "b";
    CHECK(restart(first, value) == value);
    CHECK(restart(second, before) == value);  // A crash, with the old variable.
    CHECK(restart(second, value) == value);
    before = value;
    b_is_first = !b_is_first;
  }
}

TEST_CASE_FIXTURE(RollingUpdate, "a variable replaces what commands have made") {
  for (const char* const text : {"x", "y"}) commit({{"queue_full", make_content(text)}}, "root");
  CHECK(restart("b", "x") == "x");
}

TEST_CASE_FIXTURE(RollingUpdate, "a variable takes effect although each node loses its disk") {
  CHECK(restart("b", "x") == "x");
  bases.clear();
  CHECK(restart("a", "y") == "x");  // Without a base, a cannot tell a new variable from an old one.
  CHECK(restart("b", "y") == "y");
}

TEST_CASE_FIXTURE(Copies, "a reload and a pull leave a managed file alone") {
  commit("acl", "strict");
  for (const char* const error : {"", "'/acl' cannot be read"}) {
    std::vector<LocalCopy> all = {{"acl", "/acl", make_content("open"), "hash", error}};
    all[0].is_managed = true;
    copies.review(all, history);
    CHECK(all[0].state == Copy::managed);
    CHECK(edits_of(all, history, true)->empty());
    CHECK(copies.offer(all, history, true).empty());
  }
}

TEST_CASE_FIXTURE(Copies, "a node without bridge.file unsets the bridges only in version 1") {
  std::vector<LocalCopy> all = {{std::string(kBridgesItem), "", nullptr, ""}};
  copies.review(all, history);
  CHECK(all[0].state == Copy::edited);
  commit("acl", "open");
  copies.review(all, history);
  CHECK(all[0].state == Copy::current);
}

TEST_CASE_FIXTURE(Copies, "a node that stops naming a managed file does not unset it") {
  const ItemContent strict = make_content("strict");
  const auto state_of = [&](const ItemContent& content) {
    std::vector<LocalCopy> all = {{"acl", content ? "/acl" : "", content, hash_of(content)}};
    all[0].is_managed = content != nullptr;
    copies.review(all, history);
    return all[0].state;
  };
  for (int round = 0; round < 2; ++round) {
    history = history.with(history.append({{"acl", nullptr}}, Instant{1}, "", ""));
    CHECK(state_of(nullptr) == Copy::current);
    CHECK(state_of(strict) == Copy::edited);
    commit("acl", "strict");
    CHECK(state_of(strict) == Copy::current);
    CHECK(state_of(nullptr) == Copy::outdated);
  }
}

TEST_CASE_FIXTURE(Copies, "the rule for a node's copy of a file") {
  commit("acl", "open");
  CHECK(state("acl", "open") == Copy::current);
  CHECK(state("acl", "open+") == Copy::edited);
  commit("acl", "strict");
  SUBCASE("an unedited copy changes nothing") {
    const auto reviewed = review({{"acl", "open"}});
    CHECK(edits_of(reviewed, history, true)->empty());
    CHECK(needs_pull(reviewed.at(0), history));
  }
  SUBCASE("an edit of an outdated copy needs force, and is not pulled over") {
    const auto reviewed = review({{"acl", "open+"}});
    CHECK(edits_of(reviewed, history, false).error().text.starts_with("/acl was edited, but"));
    CHECK(edits_of(reviewed, history, true)->size() == 1);
    CHECK(copies.offer(reviewed, history, false).empty());
    CHECK(copies.offer(reviewed, history, true).size() == 1);
  }
  SUBCASE("a tool that comes late changes nothing") {
    commit("acl", "stricter");
    CHECK(state("acl", "strict") == Copy::conflict);
  }
  SUBCASE("a copy without a base is never applied") {
    copies = LocalCopies("damaged\n");
    CHECK(state("acl", "anything") == Copy::outdated);
    CHECK(state("acl", "anything+") == Copy::conflict);
  }
  SUBCASE("going back by hand is an edit") {
    CHECK(state("acl", "strict") == Copy::current);
    CHECK(state("acl", "open") == Copy::edited);
  }
  SUBCASE("a slow pull is not an edit") {
    copies.offer(review({{"acl", "open"}}), history, false);
    commit("acl", "open");
    CHECK(state("acl", "open") == Copy::current);
    CHECK(state("acl", "strict") == Copy::outdated);
  }
}

TEST_CASE_FIXTURE(Copies, "a value or a certificate is replaced, whatever the log has") {
  for (const auto& [name, text] :
       {std::pair{"limits.max_packet_size", "1"}, {"1.cert", "c1"}, {"1.key", "k1"}}) {
    commit(name, text);
    CHECK(state(name, text) == Copy::current);
    commit(name, "other");
  }
  CHECK(state("limits.max_packet_size", "3") == Copy::edited);
  // The renewal has kept this node's key, so the key goes with it.
  const auto edits = edits_of(review({{"1.cert", "c3"}, {"1.key", "k1"}}), history, false);
  REQUIRE(edits->size() == 2);
  CHECK(history.effective(*edits)->size() == 2);
}

TEST_CASE_FIXTURE(Copies, "an unreadable file fails the reload, and does not unset the item") {
  commit("acl", "strict");
  std::vector<LocalCopy> all = {{"acl", "/acl", nullptr, "", "'/acl' cannot be read"}};
  copies.review(all, history);
  CHECK(edits_of(all, history, true).error().text == "acl: '/acl' cannot be read");
}

}  // namespace tandemq
