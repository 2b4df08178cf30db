#include "access/console_logins.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

using Refusal = ConsoleLogins::Refusal;

constexpr Instant kNoon{1'796'000'000'000};
constexpr const char* kBrowser = "192.0.2.7:50123";
constexpr ConsoleLogins::Rules kThrottleRules{{5, 60s}, 0s};
constexpr ConsoleLogins::Rules kIdleRules{{5, 60s}, 30min};

ConsoleLogins logins_of(const std::string& secret) {
  return ConsoleLogins({console_key(secret)});
}

std::string code_of(ConsoleLogins& logins, std::uint64_t number,
                    ConsoleRole role = ConsoleRole::operator_) {
  return logins.make_code({role, "root"}, number, kNoon);
}

// The reason of a refusal; none: it was let in.
template <class Answer>
std::optional<Refusal> refusal_of(const Answer& answer) {
  if (answer) return std::nullopt;
  return answer.error();
}

Accounts with_anna() {
  Accounts accounts;
  REQUIRE(accounts.add("anna", {ConsoleRole::operator_, 1, "hash"}));
  return accounts;
}

ConsoleLogins::Outcome<ConsoleLogins::Session> try_password(ConsoleLogins& logins,
                                                            const Accounts& accounts,
                                                            std::optional<bool> matches,
                                                            std::uint64_t random = 1) {
  const auto check = logins.begin_password(accounts, "anna", kBrowser, kThrottleRules, kNoon);
  if (!check) return tl::unexpected(check.error());
  return logins.end_password(*check, matches, random, kThrottleRules, kNoon);
}

}  // namespace

TEST_CASE("a code of one node opens a session on the other one, once and for five minutes") {
  ConsoleLogins first = logins_of("pair");
  ConsoleLogins second = logins_of("pair");
  const std::string code = code_of(first, 1, ConsoleRole::viewer);
  const auto session = second.log_in(code, kBrowser, kThrottleRules, kNoon + 1ms, kNoon);
  REQUIRE(session);
  CHECK(session->pass.user == "root");
  CHECK(session->pass.role == ConsoleRole::viewer);
  CHECK(session->pass.ends_at_ms == (kNoon + 1ms + ConsoleLogins::kSessionLength).ms);
  CHECK(refusal_of(second.log_in(code, kBrowser, kThrottleRules, kNoon + 2ms)) == Refusal::used);
  const Instant late = kNoon + ConsoleLogins::kCodeLifetime;
  CHECK(refusal_of(second.log_in(code_of(first, 2), kBrowser, kThrottleRules, late)) ==
        Refusal::expired);
}

TEST_CASE("a code is refused where an earlier use of it could have gone unnoticed") {
  ConsoleLogins first = logins_of("pair");
  const std::string code = code_of(first, 1);
  const Instant later = kNoon + 10ms;
  CHECK(first.log_in(code, kBrowser, kThrottleRules, kNoon + 1ms));
  ConsoleLogins alone = logins_of("pair");  // After a restart, or cut off from its peer.
  CHECK(refusal_of(alone.log_in(code, kBrowser, kThrottleRules, later)) == Refusal::maybe_used);
  ConsoleLogins restarted = logins_of("pair");  // Its peer has restarted too.
  CHECK(refusal_of(restarted.log_in(code, kBrowser, kThrottleRules, later, kNoon + 5ms)) ==
        Refusal::maybe_used);
  const std::string used_by_peer = code_of(first, 2);
  CHECK(first.use(pass_number(kNoon + ConsoleLogins::kCodeLifetime, 2), kNoon));
  CHECK(refusal_of(first.log_in(used_by_peer, kBrowser, kThrottleRules, later)) == Refusal::used);
}

TEST_CASE("a token is good on both nodes until it ends, and is not a code") {
  ConsoleLogins first = logins_of("pair");
  ConsoleLogins second = logins_of("pair");
  const auto session = first.log_in(code_of(first, 1), kBrowser, kThrottleRules, kNoon + 1ms);
  REQUIRE(session);
  const Instant end{session->pass.ends_at_ms};
  CHECK(second.find(session->token, nullptr, kBrowser, kThrottleRules, end - 1ms));
  CHECK(refusal_of(second.find(session->token, nullptr, kBrowser, kThrottleRules, end)) ==
        Refusal::expired);
  CHECK(refusal_of(second.log_in(session->token, kBrowser, kThrottleRules, kNoon)) ==
        Refusal::unknown);
  CHECK(refusal_of(second.find(code_of(first, 2), nullptr, kBrowser, kThrottleRules, kNoon)) ==
        Refusal::unknown);
  ConsoleLogins stranger = logins_of("another pair");
  CHECK(refusal_of(stranger.find(session->token, nullptr, kBrowser, kThrottleRules, kNoon)) ==
        Refusal::unknown);
}

TEST_CASE("while the secret of a pair changes, tokens of the old one stay good") {
  ConsoleLogins before = logins_of("old");
  ConsoleLogins after({console_key("new"), console_key("old")});
  const auto session = before.log_in(code_of(before, 1), kBrowser, kThrottleRules, kNoon + 1ms);
  REQUIRE(session);
  CHECK(after.find(session->token, nullptr, kBrowser, kThrottleRules, kNoon + 2ms));
}

TEST_CASE("ending the sessions ends codes and tokens of before, and none of later") {
  ConsoleLogins logins = logins_of("pair");
  const auto session = logins.log_in(code_of(logins, 1), kBrowser, kThrottleRules, kNoon + 1ms);
  REQUIRE(session);
  const std::string unused = code_of(logins, 2);
  logins.end_before(kNoon + 5ms);
  logins.end_before(kNoon);  // Of the other node, late.
  CHECK(refusal_of(logins.find(session->token, nullptr, kBrowser, kThrottleRules, kNoon + 6ms)) ==
        Refusal::expired);
  CHECK(refusal_of(logins.log_in(unused, kBrowser, kThrottleRules, kNoon + 6ms)) ==
        Refusal::expired);
  const std::string later = logins.make_code({}, 3, kNoon + 6ms);
  CHECK(logins.log_in(later, kBrowser, kThrottleRules, kNoon + 7ms));
}

TEST_CASE("wrong codes slow down their address, and no right code waits for that") {
  ConsoleLogins logins = logins_of("pair");
  int refused = 0;
  for (int i = 0; i < 20; ++i)
    if (refusal_of(logins.log_in("guess", kBrowser, kThrottleRules, kNoon)) == Refusal::throttled)
      ++refused;
  CHECK(refused > 0);
  CHECK(refusal_of(logins.log_in("guess", "192.0.2.8:1", kThrottleRules, kNoon)) ==
        Refusal::unknown);
  CHECK(logins.log_in(code_of(logins, 1), kBrowser, kThrottleRules, kNoon + 1ms));
}

TEST_CASE("the session of an account is valid on both nodes until the account changes") {
  ConsoleLogins first = logins_of("pair");
  ConsoleLogins second = logins_of("pair");
  Accounts accounts = with_anna();
  const auto session = try_password(first, accounts, true);
  REQUIRE(session);
  const auto find = [&](const Accounts* known) {
    return second.find(session->token, known, kBrowser, kThrottleRules, kNoon + 1ms);
  };
  CHECK(find(&accounts).value().role == ConsoleRole::operator_);
  CHECK(refusal_of(find(nullptr)) == Refusal::no_accounts);
  REQUIRE(accounts.add("ben", {ConsoleRole::admin, 1, "hash"}));
  CHECK(find(&accounts));
  for (const ConsoleRole role : {ConsoleRole::viewer, ConsoleRole::operator_}) {
    REQUIRE(accounts.change("anna", role, "", 1));
    CHECK(refusal_of(find(&accounts)) == Refusal::expired);
  }
  REQUIRE(accounts.remove("anna"));
  CHECK(refusal_of(find(&accounts)) == Refusal::expired);
}

TEST_CASE("wrong passwords throttle their address, and unchecked ones do not count") {
  ConsoleLogins logins = logins_of("pair");
  const Accounts accounts = with_anna();
  for (int i = 0; i < 20; ++i)
    CHECK(refusal_of(try_password(logins, accounts, std::nullopt)) == Refusal::busy);
  CHECK(refusal_of(try_password(logins, accounts, false)) == Refusal::password);
  for (int i = 0; i < 20; ++i) CHECK_FALSE(try_password(logins, accounts, false));
  CHECK(refusal_of(try_password(logins, accounts, true)) == Refusal::throttled);
  CHECK(logins.begin_password(accounts, "ben", "192.0.2.8:1", kThrottleRules, kNoon));
}

TEST_CASE(
    "guesses from many addresses are slowed alike for any name, and the owner still logs in") {
  ConsoleLogins logins = logins_of("pair");
  const Accounts accounts = with_anna();
  Instant now = kNoon;
  const auto attempt = [&](const char* user, const std::string& address, bool matches) {
    const auto check = logins.begin_password(accounts, user, address, kThrottleRules, now);
    if (!check) return refusal_of(check);
    return refusal_of(logins.end_password(*check, matches, 1, kThrottleRules, now));
  };
  int checked = 0;
  for (int i = 0; i < 600; ++i, now = now + 1s) {
    CHECK_FALSE(attempt("anna", kBrowser, true).has_value());
    const std::string address = "[2001:db8:" + std::to_string(i) + "::1]:1";
    const auto refusal = attempt("anna", address, false);
    CHECK(refusal == attempt("nobody", address, false));
    if (refusal == Refusal::password) ++checked;
  }
  CHECK(checked <= 60);  // Five in each of ten minutes, and ten until the pause is longest.
  now = now + 1min;
  CHECK_FALSE(attempt("anna", "192.0.2.8:1", true).has_value());
}

TEST_CASE("a logout ends one session on both nodes, and is remembered until that expires") {
  ConsoleLogins first = logins_of("pair");
  ConsoleLogins second = logins_of("pair");
  const Accounts accounts = with_anna();
  const auto gone = try_password(first, accounts, true, 1).value();
  const auto other = try_password(first, accounts, true, 2).value();
  REQUIRE(first.log_out(gone.pass.number, kNoon));
  const Instant last = Instant{gone.pass.ends_at_ms} - 1ms;
  for (const std::uint64_t number : first.used(last)) CHECK(second.use(number, last));
  for (ConsoleLogins* const node : {&first, &second}) {
    CHECK_FALSE(node->find(gone.token, &accounts, kBrowser, kThrottleRules, last));
    CHECK(node->find(other.token, &accounts, kBrowser, kThrottleRules, last));
  }
  CHECK(first.used(last + 2min).empty());
  CHECK_FALSE(first.use(gone.pass.number, last + 2min));
}

TEST_CASE("an API token is valid until it expires or is revoked, whatever happens to sessions") {
  ConsoleLogins logins = logins_of("pair");
  Accounts accounts;
  const Instant end = kNoon + 1h;
  REQUIRE(accounts.add_token("ci", {ConsoleRole::viewer, 1, end.ms, hash_api_token("tmq_a"), ""}));
  const auto find = [&](const char* token, Instant at) {
    return logins.find(token, &accounts, kBrowser, kThrottleRules, at);
  };
  logins.end_before(kNoon);
  CHECK(find("tmq_a", kNoon).value().user == "token:ci");
  CHECK(refusal_of(find("tmq_a", end)) == Refusal::expired);
  CHECK(refusal_of(find("tmq_b", kNoon)) == Refusal::unknown);
  REQUIRE(accounts.remove_token("ci"));
  CHECK(refusal_of(find("tmq_a", kNoon)) == Refusal::unknown);
}

TEST_CASE("a renewal postpones the idle timeout on both nodes, but not the end or a logout") {
  ConsoleLogins first = logins_of("pair");
  ConsoleLogins second = logins_of("pair");
  const auto opened = first.log_in(code_of(first, 1), kBrowser, kIdleRules, kNoon).value();
  const Instant end = kNoon + ConsoleLogins::kSessionLength;
  auto session = opened;
  for (Instant now = kNoon + 29min; now < end; now = now + 29min) {
    CHECK(first.find(opened.token, nullptr, kBrowser, kIdleRules, now));
    CHECK(second.find(session.token, nullptr, kBrowser, kIdleRules, now));
    for (ConsoleLogins* const node : {&first, &second})  // Even if the timeout is now disabled.
      CHECK_FALSE(node->find(session.token, nullptr, kBrowser, kThrottleRules, now + 1min));
    session = first.renew(session.pass, kIdleRules, now);
  }
  CHECK(first.find(session.token, nullptr, kBrowser, kIdleRules, end - 1ms));
  CHECK_FALSE(first.find(session.token, nullptr, kBrowser, kIdleRules, end));
  REQUIRE(first.log_out(opened.pass.number, end - 1ms));
  CHECK_FALSE(first.find(session.token, nullptr, kBrowser, kIdleRules, end - 1ms));
}

TEST_CASE("both nodes agree on the newest networks of each account that exists") {
  ConsoleLogins first = logins_of("pair");
  ConsoleLogins second = logins_of("pair");
  const Accounts accounts = with_anna();
  std::string newest;
  for (std::size_t host = 10; host < 50; ++host) {
    const std::string line = std::to_string(host) + " 192.0.2." + std::to_string(host) + " anna\n";
    (host % 2 == 0 ? first : second).add_known_networks(line, &accounts, kNoon);
    if (host >= 50 - ConsoleLogins::kKnownNetworksMax) newest += line;
  }
  first.add_known_networks(second.known_networks() + "77\n99 192.0.2.1 deleted\n", &accounts,
                           kNoon);
  second.add_known_networks(first.known_networks(), &accounts, kNoon);
  CHECK(first.known_networks() == newest);
  CHECK(second.known_networks() == newest);
}
