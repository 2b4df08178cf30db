#include "broker/clients/logins.hpp"

#include "tests/unit/broker/fixture.hpp"

#include <string>
#include <vector>

using namespace tandemq;

namespace {

constexpr Instant kNow{1'700'000'000'000};

RepeatedLogin login(char digest, std::string client, Instant at) {
  RepeatedLogin repeated;
  repeated.digest.fill(digest);
  repeated.client_id = std::move(client);
  repeated.last = at;
  return repeated;
}

const std::string kHere = "192.0.2.7:1";

std::string line_of(std::string_view user, std::string_view password) {
  return make_scram_entry(user, password, "0123456789abcdef", kScramIterationsMin).value() + "\n";
}

Policy with_users(const std::string& lines) {
  auto file = PasswordFile::parse(lines);
  REQUIRE(file);
  return {Anonymous::everywhere, std::make_shared<const PasswordFile>(*file), {}};
}

Policy with_bob() {
  return with_users(line_of("bob", "secret"));
}

Client& begin(Fixture& fixture, std::string_view password, mqtt::Connect packet = v5("c", 0),
              const std::string& address = kHere, std::string_view user = "bob") {
  Origin origin;
  origin.address = address;
  Client& client = fixture.open(std::move(origin));
  packet.user_name = user;
  packet.password = password;
  client.send(std::move(packet));
  return client;
}

// The answer to a CONNECT, and whether it needed a check: "CONNACK 0x86 checked".
std::string answer(Fixture& fixture, std::string_view password, mqtt::Connect packet = v5("c", 0),
                   const std::string& address = kHere, std::string_view user = "bob") {
  Client& client = begin(fixture, password, std::move(packet), address, user);
  std::string said = client.next();
  if (!said.empty()) return said;
  client.verify_password();
  return client.next() + " checked";
}

void reload(Fixture& fixture, const std::string& lines) {
  fixture.primary().broker().reload(quiet(), std::make_shared<const Access>(with_users(lines)),
                                    fixture.now, fixture.primary().effects());
}

}  // namespace

TEST_CASE("the wrong login that is repeated most often is known, as long as it goes on") {
  RepeatedLogins logins;
  CHECK(logins.worst(kNow) == nullptr);
  CHECK(logins.add(login('a', "once", kNow)) == 1);
  CHECK(logins.add(login('b', "twice", kNow)) == 1);
  CHECK(logins.add(login('b', "twice", kNow + 1s)) == 2);
  REQUIRE(logins.worst(kNow) != nullptr);
  CHECK(logins.worst(kNow)->client_id == "twice");
  CHECK(logins.worst(kNow + (RepeatedLogins::kRecent + 1s)) == nullptr);
}

TEST_CASE("of many repeated logins the latest are kept") {
  RepeatedLogins logins;
  for (std::size_t i = 0; i <= RepeatedLogins::kKept; ++i)
    logins.add(login(static_cast<char>(i), "c", kNow + Milliseconds(i)));
  CHECK(logins.add(login(char{1}, "c", kNow + 1s)) == 2);
  CHECK(logins.add(login(char{0}, "c", kNow + 1s)) == 1);
}

TEST_CASE("a check is found by its login and taken by its connection") {
  LoginPool pool;
  const auto connection = static_cast<ConnectionId>(7);
  LoginCheck check;
  check.connection = connection;
  check.digest.fill('x');
  pool.checks.push_back(check);
  CHECK(pool.find(check.digest) != nullptr);
  CHECK(pool.find({}) == nullptr);
  CHECK(pool.take(connection)->digest == check.digest);
  CHECK_FALSE(pool.take(connection));
}

TEST_CASE("a password is checked once, whether it is right or wrong") {
  Fixture fixture(quiet(), with_bob());
  CHECK(answer(fixture, "secret") == "CONNACK checked");
  CHECK(answer(fixture, "secret") == "CONNACK");
  CHECK(answer(fixture, "secret", v5("other"), "198.51.100.1:1") == "CONNACK");
  CHECK(answer(fixture, "wrong") == "CONNACK 0x86 checked");
  CHECK(answer(fixture, "wrong") == "CONNACK 0x86");
  CHECK(fixture.context().telemetry.counters.logins_failed == 2);
  CHECK(fixture.context().telemetry.counters.logins_checked == 2);
  CHECK(fixture.context().telemetry.counters.logins_remembered == 2);
}

TEST_CASE("a reload keeps what is known of the passwords that stay") {
  Fixture fixture(quiet(), with_users(line_of("bob", "secret") + line_of("ann", "hers")));
  answer(fixture, "secret");
  answer(fixture, "hers", v5("a"), kHere, "ann");
  reload(fixture, line_of("bob", "new") + line_of("ann", "hers"));
  CHECK(answer(fixture, "hers", v5("a"), kHere, "ann") == "CONNACK");
  CHECK(answer(fixture, "secret") == "CONNACK 0x86 checked");
  CHECK(answer(fixture, "new") == "CONNACK checked");
  reload(fixture, line_of("ann", "hers"));
  CHECK(answer(fixture, "new") == "CONNACK 0x86 checked");
}

TEST_CASE("a password that is changed while the old one is checked lets in by the new one only") {
  Fixture fixture(quiet(), with_bob());
  Client& client = begin(fixture, "secret");
  SUBCASE("by a reload") {
    reload(fixture, line_of("bob", "new"));
  }
  SUBCASE("by a change of only the users") {
    fixture.primary().broker().replace_users(
        std::make_shared<const Access>(with_users(line_of("bob", "new"))));
  }
  client.verify_password();
  CHECK(client.next().empty());
  client.verify_password();
  CHECK(client.next() == "CONNACK 0x86");
}

TEST_CASE("one device that keeps using an old password costs its neighbours nothing") {
  Fixture fixture(quiet(), with_bob());
  std::vector<std::string> warnings;
  fixture.context().telemetry.audit.listen(
      [&](AuditEvent&& event) { warnings.push_back(event.cause); }, false);
  answer(fixture, "old", v5("faulty"));
  for (int i = 2; i <= 100; ++i) CHECK(answer(fixture, "old", v5("faulty")) == "CONNACK 0x86");
  CHECK(answer(fixture, "secret") == "CONNACK checked");
  CHECK(fixture.context().telemetry.counters.logins_throttled == 0);
  REQUIRE(warnings.size() == 1);  // After ten repetitions; the next one comes after a hundred.
  CHECK(warnings[0] ==
        "client 'faulty' from 192.0.2.7:1 keeps trying the same wrong password of user 'bob', 10 "
        "times so far");
}

TEST_CASE("a guesser waits for each answer, and right passwords get in beside it") {
  std::string lines;
  for (int i = 0; i < 10; ++i) lines += line_of("user" + std::to_string(i), "right");
  Fixture fixture(quiet(), with_users(lines));
  for (int i = 0; i < 10; ++i) {
    const std::string user = "user" + std::to_string(i);
    Client& guesser = begin(fixture, "spray", v5("guesser"), kHere, user);
    guesser.verify_password();
    CHECK(guesser.next() == (i < 4 ? "CONNACK 0x86" : ""));
    if (i < 7) continue;
    CHECK(answer(fixture, "right", v5(user), kHere, user) == "CONNACK checked");
    fixture.advance(999ms);
    CHECK(guesser.next().empty());
    fixture.advance(60s);
    CHECK(guesser.next() == "CONNACK 0x86");
  }
}

TEST_CASE("a login waits for the last place of its address while a check holds that place") {
  Fixture fixture(quiet(), with_users(line_of("bob", "secret") + line_of("ann", "hers")));
  fixture.context().logins.hashes.checks_max = 16;
  for (int i = 0; i < 8; ++i)  // The last four keep their places.
    begin(fixture, std::to_string(i), v5("c" + std::to_string(i))).verify_password();
  std::string password;
  SUBCASE("and gets the place of a right password") {
    password = "secret";
  }
  SUBCASE("and is refused if a wrong password keeps the place") {
    password = "wrong";
  }
  Client& first = begin(fixture, password, v5("first"));
  Client& second = begin(fixture, "hers", v5("second"), kHere, "ann");
  CHECK(second.next().empty());
  CHECK(fixture.context().telemetry.counters.logins_checked == 9);
  for (int i = 1; i < 64; ++i) begin(fixture, "more", v5("m" + std::to_string(i)));
  CHECK(fixture.context().logins.waiting() == 64);
  CHECK(begin(fixture, "more", v5("one too many")).next() == "CONNACK 0x9F");
  first.verify_password();
  if (password == "secret") second.verify_password();
  CHECK(second.next() == (password == "secret" ? "CONNACK" : "CONNACK 0x9F"));
}

TEST_CASE("an address with too many wrong guesses is refused: 0x9F, to MQTT 3 code 3") {
  Fixture fixture(quiet(), with_bob());
  for (int i = 0; i < 9; ++i)
    begin(fixture, std::to_string(i), v5("c" + std::to_string(i))).verify_password();
  CHECK(answer(fixture, "next", v5("next")) == "CONNACK 0x9F");
  const auto connack = begin(fixture, "next", v311("old")).take<mqtt::Connack>();
  CHECK(mqtt::connack_code_311(connack.reason) == 3);
  CHECK(fixture.context().telemetry.counters.logins_throttled == 2);
  CHECK(answer(fixture, "secret", v5("good"), "192.0.2.8:1") == "CONNACK checked");
  CHECK(answer(fixture, "secret", v5("good")) == "CONNACK");  // It is known by now.
}

TEST_CASE("the client of a session gets in by its password whatever others at its address guess") {
  Fixture fixture(quiet(), with_bob());
  answer(fixture, "secret", v5("sensor", 1'000));
  fixture.restart();
  for (int i = 0; i < 9; ++i)
    begin(fixture, std::to_string(i), v5("c" + std::to_string(i))).verify_password();
  CHECK(answer(fixture, "secret", v5("stranger")) == "CONNACK 0x9F");
  CHECK(answer(fixture, "secret", v5("sensor", 1'000)) == "CONNACK present checked");
}

TEST_CASE("a login that tries no secret is no guess") {
  Fixture fixture(quiet(), with_bob());
  for (int i = 0; i < 20; ++i) {
    mqtt::Connect packet = v5("c" + std::to_string(i));
    packet.user_name = "bob";
    CHECK(fixture.connect(std::move(packet)).next() == "CONNACK 0x86");
    CHECK(fixture.connect(v5("anonymous")).next() == "CONNACK");
  }
  CHECK(answer(fixture, "secret", v5("good"), "") == "CONNACK checked");
}

TEST_CASE("with auth.max_failures 0 no login has to wait") {
  Config config = quiet();
  config.auth.max_failures = 0;
  Fixture fixture(config, with_bob());
  for (int i = 0; i < 20; ++i) CHECK(answer(fixture, std::to_string(i)) == "CONNACK 0x86 checked");
  CHECK(answer(fixture, "secret") == "CONNACK checked");
}

TEST_CASE("the result of a check whose client has given up helps its next try") {
  Fixture fixture(quiet(), with_bob());
  Client& impatient = begin(fixture, "secret");
  impatient.lose();
  impatient.verify_password();
  CHECK(answer(fixture, "secret") == "CONNACK");
}

TEST_CASE("a client that gives up is not checked, and the same login is checked once for all") {
  Fixture fixture(quiet(), with_users(line_of("bob", "secret") + line_of("ann", "hers")));
  fixture.context().logins.hashes.checks_max = 1;
  Client& first = begin(fixture, "secret", v5("1"));
  Client& gone = begin(fixture, "guess", v5("2"));
  Client& polite = begin(fixture, "guess", v5("3"));
  Client& same = begin(fixture, "secret", v5("4"));
  Client& last = begin(fixture, "hers", v5("5"), kHere, "ann");
  gone.lose();
  polite.disconnect();
  CHECK(polite.closed());
  first.verify_password();
  CHECK(first.next() == "CONNACK");
  CHECK(same.next() == "CONNACK");
  last.verify_password();
  CHECK(last.next() == "CONNACK");
  CHECK(fixture.context().telemetry.counters.logins_checked == 2);
  CHECK(fixture.context().logins.waiting() == 0);
}

TEST_CASE("logins behind one check are accepted in slices") {
  Fixture fixture(quiet(), with_bob());
  Client& first = begin(fixture, "secret", v5("first"));
  for (const char* id : {"1", "2", "3"}) begin(fixture, "secret", v5(id));
  fixture.context().ongoing.slice_is_over = [] { return true; };
  first.verify_password();
  const std::uint64_t& accepted = fixture.context().telemetry.counters.logins_remembered;
  CHECK(accepted < 3);
  for (int i = 0; i < 10 && fixture.primary().broker().has_deferred(); ++i)
    fixture.primary().tick(fixture.now);
  CHECK(accepted == 3);
}

TEST_CASE("a login that waits too long for its check is closed as busy, without CONNACK") {
  Fixture fixture(quiet(), with_bob());
  Client& client = begin(fixture, "secret");
  Client& old = begin(fixture, "secret", v311("old"));
  fixture.advance(24s);  // Longer than limits.connect_timeout_ms.
  CHECK_FALSE(client.closed());
  fixture.advance(1s);
  CHECK(client.next() == "closed");
  CHECK(old.next() == "closed");
  CHECK(fixture.context().telemetry.counters.logins_busy == 2);
}

TEST_CASE("a login that cannot be checked is held and tried again, for a limited time") {
  Fixture fixture(quiet(), with_bob());
  const Logins& logins = fixture.context().logins;
  const auto& counters = fixture.context().telemetry.counters;
  const auto fail_check = [&](const Client& client) {
    CheckResult result;
    result.unavailable = true;
    fixture.step(PasswordChecked{client.id(), result});
  };
  Client& client = begin(fixture, "secret");
  fail_check(client);
  CHECK(client.next().empty());
  CHECK(logins.waiting() == 1);
  SUBCASE("the next attempt succeeds") {
    fixture.advance(1s);
    client.verify_password();
    CHECK(client.next() == "CONNACK");
  }
  SUBCASE("the client gives up") {
    client.lose();
  }
  SUBCASE("every attempt fails") {
    for (int second = 0; second < 20; ++second) {
      fixture.advance(1s);
      if (!logins.hashes.checks.empty()) fail_check(client);
    }
    CHECK(client.next() == "closed");
    CHECK(counters.logins_checked == 9);  // At 0, 1, 2, 3, 5, 8, 12, 16 and 20 s.
    CHECK(counters.connections_refused == 1);
  }
  CHECK(logins.waiting() == 0);
  CHECK(counters.logins_failed == 0);
}
