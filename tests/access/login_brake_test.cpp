#include "access/login_brake.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr LoginBrake::Rules kRules{3, 60s};
constexpr Instant kBegin{1'700'000'000'000};

// A guess that is admitted and wrong; how long its answer waits.
Milliseconds fail(LoginBrake& brake, const std::string& network, const std::string& client,
                  Instant at) {
  const auto pass = brake.admit({network, client}, kRules, at);
  REQUIRE(pass);
  return brake.wrong(*pass, kRules, at);
}

// Of as many clients as needed, until the address has no place left.
void exhaust(LoginBrake& brake, const std::string& network, Instant at) {
  for (int i = 0; const auto pass = brake.admit({network, std::to_string(i)}, kRules, at); ++i)
    brake.wrong(*pass, kRules, at);
}

}  // namespace

TEST_CASE("logins are counted by IPv4 address and by the first 64 bits of IPv6") {
  CHECK(network_of("192.0.2.7:50123") == "192.0.2.7");
  CHECK(network_of("[2001:db8:1:2:3:4:5:6]:50123") == "2001:db8:1:2::/64");
  CHECK(network_of("[2001:db8:1:2::9]:1") == network_of("[2001:db8:1:2:ffff::]:2"));
  CHECK(network_of("[2001:db8:1:3::9]:1") != network_of("[2001:db8:1:2::9]:1"));
  CHECK(network_of("[::ffff:192.0.2.7]:50123") == "192.0.2.7");
  CHECK(network_of("[fe80::1%eth0]:5") == "fe80::/64");
  CHECK(network_of("unix:uid=1000,pid=42") == "unix:uid=1000");  // A new process is no new guesser.
  CHECK(network_of("").empty());
}

TEST_CASE("the first wrong guesses cost nothing, each further one doubles the pause") {
  LoginBrake brake;
  CHECK(fail(brake, "a", "1", kBegin) == 0ms);
  CHECK(fail(brake, "a", "2", kBegin) == 0ms);
  CHECK(fail(brake, "a", "3", kBegin) == 1'000ms);
  CHECK(fail(brake, "a", "4", kBegin) == 2'000ms);
  CHECK(fail(brake, "a", "5", kBegin) == 4'000ms);
  Instant at = kBegin;
  for (int i = 6; i < 20; ++i) fail(brake, "a", std::to_string(i), at += 60s);
  CHECK(fail(brake, "a", "last", at + 60s) == 60'000ms);
}

TEST_CASE(
    "an address has as many places for guesses as failures are free, each taken for a pause") {
  LoginBrake brake;
  exhaust(brake, "a", kBegin);  // Places until 1, 2 and 4 s.
  CHECK_FALSE(brake.admit({"a", "x"}, kRules, kBegin + 999ms));
  CHECK(brake.admit({"a", "x"}, kRules, kBegin + 1'000ms));
  CHECK_FALSE(brake.admit({"a", "y"}, kRules, kBegin + 1'000ms));
  CHECK(brake.admit({"a", "y"}, kRules, kBegin + 2'000ms));
  CHECK(brake.admit({"b", "x"}, kRules, kBegin));  // Another address.
}

TEST_CASE("one client that guesses on takes no places of its address") {
  LoginBrake brake;
  Instant at = kBegin;
  Milliseconds pause{};
  for (int i = 0; i < 100; ++i) pause = fail(brake, "a", "bad", at += 60s);
  CHECK(pause == 60'000ms);
  for (int i = 0; i < 100; ++i) CHECK(brake.admit({"a", std::to_string(i)}, kRules, at));
}

TEST_CASE("a right password gives its place back and makes up for a wrong one") {
  LoginBrake brake;
  fail(brake, "a", "1", kBegin);
  fail(brake, "a", "2", kBegin);
  fail(brake, "a", "3", kBegin);
  for (int i = 0; i < 2; ++i) {
    const auto pass = brake.admit({"a", "good " + std::to_string(i)}, kRules, kBegin);
    REQUIRE(pass);
    brake.right(*pass);
  }
  CHECK(fail(brake, "a", "4", kBegin) == 0ms);
}

TEST_CASE("a check that says nothing, or never ends, frees its place") {
  LoginBrake brake;
  for (const char* client : {"1", "2", "3"}) fail(brake, "a", client, kBegin);
  const Instant later = kBegin + 10s;
  for (int i = 0; i < 10; ++i) {
    const auto pass = brake.admit({"a", "x"}, kRules, later);
    REQUIRE(pass);
    brake.withdraw(*pass);
  }
  for (int i = 0; i < 3; ++i) CHECK(brake.admit({"a", "x"}, kRules, later));
  CHECK_FALSE(brake.admit({"a", "x"}, kRules, later));
  CHECK(brake.admit({"a", "x"}, kRules, later + LoginBrake::kCheckMax));
}

TEST_CASE("the client of a session has one guess of its own when its address has no place") {
  LoginBrake brake;
  exhaust(brake, "a", kBegin);
  CHECK_FALSE(brake.admit({"a", "known", false}, kRules, kBegin));
  const auto pass = brake.admit({"a", "known", true}, kRules, kBegin);
  REQUIRE(pass);
  brake.wrong(*pass, kRules, kBegin);
  CHECK_FALSE(brake.admit({"a", "known", true}, kRules, kBegin));
}

TEST_CASE("an address that fails no more is forgotten after an hour") {
  LoginBrake brake;
  exhaust(brake, "a", kBegin);
  CHECK(fail(brake, "a", "x", kBegin + LoginBrake::kForgetAfter) == 0ms);
  CHECK(brake.count() == 2);  // The address and the client.
}

TEST_CASE("a full table forgets what has failed longest ago") {
  LoginBrake brake;
  for (const char* client : {"1", "2", "3"}) fail(brake, "a", client, kBegin);
  for (std::size_t i = 0; i < LoginBrake::kEntriesMax / 2; ++i)
    fail(brake, std::to_string(i), "x", kBegin + 1ms);
  CHECK(brake.count() == LoginBrake::kEntriesMax);
  CHECK(fail(brake, "a", "4", kBegin + 2ms) == 0ms);
}

TEST_CASE("with max_failures 0 no login is slowed down and nothing is kept") {
  LoginBrake brake;
  const LoginBrake::Rules off{0, 60s};
  for (int i = 0; i < 100; ++i) {
    const auto pass = brake.admit({"a", "x"}, off, kBegin);
    REQUIRE(pass);
    CHECK(brake.wrong(*pass, off, kBegin) == 0ms);
  }
  CHECK(brake.count() == 0);
}
