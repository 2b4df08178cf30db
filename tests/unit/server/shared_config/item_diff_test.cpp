#include "server/shared_config/item_diff.hpp"

#include "base/text.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

ItemDiff diff(const char* name, const std::string& before, const std::string& after) {
  return diff_of(name, make_content(before), make_content(after));
}

}  // namespace

TEST_CASE("a password file shows names, and no hash or stray line") {
  const ItemDiff users =
      diff("passwd", "anna:$1\nbob:$2\ncarl:$3\n", "anna:$9\nbob:$2\nsecret\ndora:$4");
  CHECK(users.summary == "passwd: removed carl; added dora; new password for anna");
  CHECK(users.lines.empty());
  CHECK(users.removed_users == std::set<std::string, std::less<>>{"carl"});
  const ItemDiff many = diff("8883.passwd", "", "a:1\nb:1\nc:1\nd:1\ne:1\n");
  CHECK(many.summary == "8883.passwd: added a, b, c and 2 more");
  CHECK(many.lines.size() == 5);
}

TEST_CASE("a rule that moves to another user shows, with its line numbers") {
  const ItemDiff rules =
      diff("acl", "user a\ntopic #\nuser b\ntopic b\n", "user a\nuser b\ntopic b\ntopic #\n");
  CHECK(rules.summary == "acl: 1 line added, 1 removed");
  CHECK(rules.lines == std::vector<std::string>{"- 2: topic #", "+ 4: topic #"});
  CHECK(diff_of("acl", make_content(""), nullptr).summary == "acl: unset, so all topics are open");
}

TEST_CASE("a deletion in a lost history matters while the user's old password is valid") {
  const auto with_users = [](const ConfigHistory& history, const char* users, std::int64_t at) {
    return history.with(history.append({{"passwd", make_content(users)}}, Instant{at}, "", ""));
  };
  const ConfigHistory shared = with_users(ConfigHistory({}), "anna:1\nbob:2\ncarl:3\n", 1);
  const ConfigHistory lost = with_users(shared, "anna:1\n", 2);
  CHECK(lost_changes(lost, shared).users == std::set<std::string>{"bob", "carl"});
  const LostChanges changes = lost_changes(lost, with_users(shared, "bob:9\ncarl:3\ndora:4\n", 3));
  CHECK(changes.users == std::set<std::string>{"carl"});
  CHECK(changes.lines == std::vector<std::string>{"passwd: removed bob, carl"});
  CHECK(lost_changes(lost, with_users(shared, "anna:1\n", 3)).lines.empty());
  CHECK(lost_changes(shared, lost).lines.empty());
}

TEST_CASE("a large change is cut short") {
  std::string before;
  std::string after;
  for (int i = 0; i < 3'000; ++i) before += "a" + std::to_string(i) + "\n", after += "b\n";
  const ItemDiff rules = diff("acl", before, after);
  CHECK(rules.summary == "acl: 3000 lines added, 3000 removed");
  CHECK(rules.lines.back() == "and 5801 more");
}

TEST_CASE("rules with a pasted password hash show only a fingerprint") {
  const ItemDiff rules = diff("acl", "topic a\n", "topic a\nanna:$7$101$SALT$HASH\n");
  CHECK(rules.summary.starts_with("acl: replaced, SHA-256 "));
  CHECK(rules.lines.empty());
}

TEST_CASE("keys show only a fingerprint, also in the wrong file") {
  for (const char* const name : {"8883.key", "8883.psk", "jwt-keys", "acl"}) {
    const ItemDiff key = diff(name, "old", "PRIVATE KEY");
    CHECK(key.summary.starts_with(std::string(name) + ": replaced, SHA-256 "));
    CHECK(key.lines.empty());
  }
}

TEST_CASE("a version is described by its differences from the one before") {
  ConfigHistory history{ConfigSnapshot()};
  const auto commit = [&](const char* users, const char* rules) {
    const ConfigChange change = history.append(
        {{"passwd", make_content(users)}, {"acl", make_content(rules)}}, Instant{}, "", "summary");
    history = history.with(change);
    return join(describe_version(history, *history.newest()).value(), "|");
  };
  CHECK(commit("anna:$1\n", "user anna\n") == "summary");
  CHECK(commit("anna:$2\n", "user anna\n") == "passwd: new password for anna");
  CHECK(commit("anna:$2\n", "") == "acl: 0 lines added, 1 removed|  - 1: user anna");
}

}  // namespace tandemq
