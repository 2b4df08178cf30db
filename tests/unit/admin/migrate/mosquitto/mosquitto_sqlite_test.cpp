#include "admin/migrate/mosquitto/mosquitto_sqlite.hpp"

#include "admin/migrate/line.hpp"
#include "admin/migrate/mosquitto/mosquitto_db.hpp"
#include "tests/unit/admin/migrate/mosquitto/mosquitto_fixture.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>
#include <sqlite3.h>

using namespace tandemq;

namespace {

using Words = std::vector<std::string>;

// Both files have the sessions of make_mosquitto_db.py, written by Mosquitto 2.1.2.
constexpr Instant kNow{1'798'086'020'000};  // A few seconds later.

MosquittoDb sqlite_sample() {
  return collect([](const MosquittoSinks& sinks) {
    return read_mosquitto_sqlite("tests/data/mosquitto-2.1.2.sqlite3", {kNow, kNow}, sinks);
  });
}

MosquittoDb db_sample() {
  std::ifstream file("tests/data/mosquitto-2.1.2.db", std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  return collect([&](const MosquittoSinks& sinks) {
    return read_mosquitto_db(bytes, {kNow, kNow}, sinks);
  });
}

// Returns the path of a copy of the sample that `statements` have changed.
std::string changed_sample(const tests::TempDirectory& directory, const char* statements) {
  const std::string path = directory.path() + "/changed.sqlite3";
  std::filesystem::copy_file("tests/data/mosquitto-2.1.2.sqlite3", path);
  sqlite3* database = nullptr;
  sqlite3_open(path.c_str(), &database);
  const int result = sqlite3_exec(database, statements, nullptr, nullptr, nullptr);
  sqlite3_close(database);
  REQUIRE(result == SQLITE_OK);
  return path;
}

MosquittoDb read_changed(const char* statements) {
  const tests::TempDirectory directory;
  const std::string path = changed_sample(directory, statements);
  return collect([&](const MosquittoSinks& sinks) {
    return read_mosquitto_sqlite(path, {kNow, kNow}, sinks);
  });
}

Message message_of(const MosquittoDb& db, std::string_view topic) {
  for (const MessageLine& line : all_of<MessageLine>(db))
    if (line.message->topic == topic) return *line.message;
  FAIL("no message of ", std::string(topic));
  return {};
}

}  // namespace

TEST_CASE("both stores of a real Mosquitto 2.1.2 give the same deliveries") {
  for (const MosquittoDb& db : {sqlite_sample(), db_sample()}) {
    CHECK(deliveries_of(db, "old") == Words{"sensors/text@1", "sensors/binary@1", "sensors/empty@1",
                                            "sensors/zero@0", "sensors/expiring@1"});
    CHECK(deliveries_of(db, "worker") == Words{"-@2 released 1", "work/three@2 sent 2 #7",
                                               "work/four@1 sent 3 #7", "work/one@1 #300",
                                               "work/one@2 #7", "work/two@2 #7"});
    CHECK(deliveries_of(db, "member") == Words{"jobs/1@1"});
    CHECK(session_of(db, "publisher").incoming == std::vector<std::uint16_t>{77});
    CHECK(session_of(db, "worker").user == "wörker");
    // An orderly stop has published the will, so that the .db holds it as a retained message.
    CHECK(all_of<RetainedLine>(db).size() + all_of<WillLine>(db).size() == 4);
    LineCheck check;
    for (const Line& line : db.lines) CHECK(check.add(line).has_value());
  }
}

TEST_CASE("messages of 2.1 keep payload, properties, expiry and their time of publication") {
  const MosquittoDb sqlite = sqlite_sample();
  const MosquittoDb db = db_sample();
  for (const char* topic : {"sensors/binary", "sensors/empty", "state/rich", "sensors/expiring"}) {
    const Message from_sqlite = message_of(sqlite, topic);
    const Message from_db = message_of(db, topic);
    CHECK(from_sqlite.payload == from_db.payload);
    CHECK(from_sqlite.forwarded == from_db.forwarded);
    CHECK(from_sqlite.expires_at.is_never() == from_db.expires_at.is_never());
  }
  CHECK(message_of(sqlite, "state/rich").forwarded.size() > 60);
  const Message expiring = message_of(sqlite, "sensors/expiring");
  CHECK(expiring.expires_at == Instant{1'798'089'008'000});
  CHECK((expiring.expires_at - expiring.published_at) / 1s == 2'999);
}

TEST_CASE("shared subscriptions, sessions with a clean start and wills are in SQLite alone") {
  const MosquittoDb db = sqlite_sample();
  const auto subscriptions = all_of<SubscriptionLine>(db);
  CHECK(std::ranges::any_of(subscriptions,
                            [](const auto& line) { return line.filter == "$share/group/jobs/#"; }));
  CHECK(session_of(db, "fresh").expiry_s == 600);
  const auto wills = all_of<WillLine>(db);
  REQUIRE(wills.size() == 1);
  CHECK(wills[0].will.client_id == "present");
  CHECK(wills[0].will.user_name == "ben");
  CHECK(wills[0].will.delay_s == 5);
  CHECK(wills[0].will.message->topic == "present/gone");
  CHECK(wills[0].will.message->retain);
  CHECK(wills[0].at == kNow + 5s);
}

TEST_CASE("a topic that SQLite has made a number is named") {
  const MosquittoDb db = sqlite_sample();
  CHECK(message_of(db, "42").payload == "a number");
  CHECK(message_of(db_sample(), "0042").payload == "a number");
  CHECK(reports(db, "(0042 becomes 42): 1, the first is '42'."));
}

TEST_CASE("what SQLite cannot read is an error") {
  for (const char* path : {"tests/data/mosquitto-2.1.2.db", "tests/data", "no/such/file"}) {
    const auto report = read_mosquitto_sqlite(path, {kNow, kNow}, {[](Line&&) {}, [](Line&&) {}});
    REQUIRE_FALSE(report.has_value());
    CHECK(report.error().text.find("SQLite") == 0);
  }
}

TEST_CASE("values that no packet can hold are left out and reported") {
  const MosquittoDb db = read_changed(R"sql(
      UPDATE base_msgs SET source_id = hex(zeroblob(40000)), properties =
          '[{"identifier":"content-type","value":"' || hex(zeroblob(40000)) || '"}]';
      UPDATE wills SET properties =
          '[{"identifier":"user-property","value":"","name":"' || hex(zeroblob(40000)) || '"}]';
      UPDATE clients SET username = hex(zeroblob(40000));
      UPDATE client_msgs SET subscription_identifier = 268435456)sql");
  CHECK(reports(db, "Properties of a message left out"));
  CHECK(reports(db, "Subscription Identifier left out"));
  CHECK(reports(db, "User name of a session left out"));
  CHECK(deliveries_of(db, "member") == Words{"jobs/1@1"});
  CHECK(all_of<WillLine>(db).size() == 1);
  for (const Line& line : db.lines) CHECK(parse_line(line_text(line)).has_value());
}

TEST_CASE("properties whose identifier or name is not a string are left out and reported") {
  for (const char* start : {R"("identifier":)", R"("identifier":"user-property","name":)"})
    for (const char* wrong : {"7", "null", "true", "[]", "{}"}) {
      const std::string statement =
          std::string(R"(UPDATE base_msgs SET properties = '[{"value":"v",)") + start + wrong +
          "}]'";
      CAPTURE(statement);
      const MosquittoDb db = read_changed(statement.c_str());
      CHECK(reports(db, "Properties of a message left out"));
      CHECK(deliveries_of(db, "member") == Words{"jobs/1@1"});
    }
}

TEST_CASE("a client of Mosquitto does not become a bridge or a sink by its client id") {
  const MosquittoDb db = read_changed(R"sql(
      UPDATE clients SET client_id = '$bridge/west' WHERE client_id = 'old';
      UPDATE subscriptions SET client_id = '$bridge/west' WHERE client_id = 'old';
      UPDATE clients SET client_id = '$sink/db' WHERE client_id = 'present';
      UPDATE wills SET client_id = '$sink/db')sql");
  for (const SessionLine& line : all_of<SessionLine>(db)) CHECK_FALSE(line.client.starts_with('$'));
  CHECK(all_of<WillLine>(db).empty());
  CHECK(reports(db, "Session left out, because its client id is not valid: 2"));
}

TEST_CASE("a view in place of a table is not run") {
  const tests::TempDirectory directory;
  const std::string path =
      changed_sample(directory, "DROP TABLE retains; CREATE VIEW retains AS SELECT 1 AS store_id");
  const auto report = read_mosquitto_sqlite(path, {kNow, kNow}, {[](Line&&) {}, [](Line&&) {}});
  REQUIRE_FALSE(report.has_value());
  CHECK(report.error().text.find("view") != std::string::npos);
}
