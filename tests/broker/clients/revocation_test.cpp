#include "broker/clients/revocation.hpp"

#include "tests/broker/lab.hpp"

#include <memory>
#include <optional>
#include <string>
#include <utility>

using namespace tandemq;

namespace {

Policy policy_with_login(std::string_view user, std::string_view password) {
  const auto file = PasswordFile::parse(make_sha512_entry(user, password, "salt").value());
  return {Anonymous::everywhere, std::make_shared<const PasswordFile>(file.value()), {}};
}

Client& join_with_old_password(Lab& lab, mqtt::Connect packet) {
  packet.user_name = "bob";
  packet.password = "old";
  Client& client = lab.connect(std::move(packet));
  if (!lab.context().logins.hashes.checks.empty()) client.verify_password();
  REQUIRE(client.next() == "CONNACK");
  return client;
}

// Applies the rules with time slices that end after every item.
RevocationCounts revoke_in_slices(Lab& lab, Policy rules, const char* removed_user = nullptr) {
  lab.primary().broker().replace_users(std::make_shared<const Access>(std::move(rules)));
  std::set<std::string, std::less<>> removed;
  if (removed_user != nullptr) removed.emplace(removed_user);
  std::optional<RevocationCounts> result;
  lab.context().ongoing.slice_is_over = [] { return true; };
  Step step(lab.context(), lab.now, lab.primary().effects());
  revoke_logins(step, removed, true, [&result](RevocationCounts counts) { result = counts; });
  lab.primary().broker().tick(lab.now, lab.primary().effects());
  CHECK_FALSE(result.has_value());
  while (lab.primary().broker().has_deferred())
    lab.primary().broker().tick(lab.now, lab.primary().effects());
  lab.context().ongoing.slice_is_over = nullptr;
  lab.settle();
  return result.value();
}

}  // namespace

TEST_CASE("a new password ends checked and remembered logins, and keeps their sessions") {
  Lab lab(quiet(), policy_with_login("bob", "old"));
  Client& checked = join_with_old_password(lab, v5("checked", 100));
  Client& remembered = join_with_old_password(lab, v5("remembered"));
  CHECK(revoke_in_slices(lab, policy_with_login("bob", "old")).disconnected == 0);
  lab.context().policy.config.auth.keep_connections = true;
  CHECK(revoke_in_slices(lab, policy_with_login("bob", "new")).kept == 2);
  lab.context().policy.config.auth.keep_connections = false;
  CHECK(revoke_in_slices(lab, policy_with_login("bob", "new")).disconnected == 2);
  CHECK(checked.next() == "DISCONNECT 0x98");
  CHECK(remembered.next() == "DISCONNECT 0x98");
  CHECK(lab.state().find_session("checked") != nullptr);
}

TEST_CASE("the end of anonymous access disconnects only anonymous clients") {
  Policy rules = policy_with_login("bob", "old");
  Lab lab(quiet(), rules);
  join_with_old_password(lab, v5("known"));
  Client& stranger = lab.join(v5("stranger"));
  rules.anonymous = Anonymous::nowhere;
  CHECK(revoke_in_slices(lab, rules).disconnected == 1);
  CHECK(stranger.next() == "DISCONNECT 0x98");
}

TEST_CASE("a deleted user loses its sessions and its delayed wills") {
  Lab lab(quiet(), policy_with_login("bob", "old"));
  Client& watcher = lab.join(v5("watcher"));
  watcher.subscribe("#");
  join_with_old_password(lab, with_will(v5("online", 100), will("a", "late", 10)));
  join_with_old_password(lab, with_will(v5("offline", 100), will("b", "late", 10))).lose();
  CHECK(revoke_in_slices(lab, policy_with_login("ann", "hers"), "bob").sessions == 2);
  lab.advance(20s);
  CHECK(watcher.next().empty());
  CHECK(lab.state().session_count() == 1);
  CHECK(lab.drops(DropReason::not_authorized) == 2);
}
