#include "broker/clients/login_notes.hpp"

#include "access/http_login.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <string>
#include <utility>

using namespace tandemq;

namespace {

Policy service_policy() {
  return {Anonymous::everywhere, {}, {}, nullptr, true};
}

// `members` follow the result in the response of the login service.
Client& connect_by_service(Fixture& fixture, mqtt::Connect packet, const std::string& members) {
  packet.user_name = "ann";
  packet.password = "secret";
  Client& client = fixture.connect(std::move(packet));
  const std::string body = R"({"result":"allow",)" + members + "}";
  fixture.step(
      PasswordChecked{client.id(), parse_http_login_response({"ann", "", "", "", ""}, 200, body)});
  return client;
}

Client& join_with_rules(Fixture& fixture, mqtt::Connect packet) {
  Client& client = connect_by_service(fixture, std::move(packet), R"("acl":{"all":["a/#"]})");
  REQUIRE(client.next() == "CONNACK");
  return client;
}

}  // namespace

TEST_CASE("a login note lasts as long as its persistent session or its will") {
  Fixture fixture(quiet(), service_policy());
  join_with_rules(fixture, v5("volatile"));
  CHECK(fixture.state().entry_group(EntryGroup::login_notes).empty());
  Client& client = join_with_rules(fixture, with_will(v5("will"), will("a/gone", "x")));
  CHECK(fixture.state().entry_group(EntryGroup::login_notes).snapshot().size() == 1);
  client.lose();
  join_with_rules(fixture, v5("kept", 100)).lose();
  fixture.restart();
  CHECK_FALSE(offline_identity(fixture.state(), "kept", "ann").topic_rules.empty());
  CHECK(offline_identity(fixture.state(), "kept", "bob").topic_rules.empty());
  fixture.advance(200s);
  CHECK(fixture.state().entry_group(EntryGroup::login_notes).empty());
}

TEST_CASE("a new primary deletes the login note of a session that an earlier version has ended") {
  Fixture fixture(quiet(), service_policy());
  join_with_rules(fixture, v5("kept", 100)).lose();
  Step(fixture.context(), fixture.now, fixture.primary().effects())
      .apply(SessionEnded{fixture.state().find_session("kept")->id});
  fixture.settle();
  CHECK(fixture.state().entry_group(EntryGroup::login_notes).snapshot().size() == 1);
  fixture.restart();
  CHECK(fixture.state().entry_group(EntryGroup::login_notes).empty());
}

TEST_CASE("the notes of clients stay out of the configuration, but count in the digest") {
  State state;
  const auto empty_digest = state.digest();
  ConfigEntries together;  // An earlier version has no groups.
  for (const EntryGroup group : {EntryGroup::login_notes, EntryGroup::presence_notes}) {
    const ConfigPut note{client_note_key(group, std::string(32, 'h')), "note"};
    CHECK(is_config_key(note.key));
    state.apply(note);
    together.apply(note);
    CHECK(state.entry_group(group).snapshot().size() == 1);
  }
  CHECK(state.config().empty());
  CHECK(state.digest() == empty_digest + together.digest());
}

TEST_CASE("the rules of a new login apply to the messages in flight and in the queue") {
  Fixture fixture(quiet(), service_policy());
  Client& publisher = join_with_rules(fixture, v5("publisher"));
  Client& first = join_with_rules(fixture, v5("kept", 100));
  first.subscribe("a/#", 1);
  publisher.publish("a/secret", "in flight", 1);
  first.lose();
  publisher.publish("a/secret", "queued", 1);
  publisher.publish("a/open", "queued", 1);
  Client& second = connect_by_service(fixture, v5("kept", 100), R"("acl":{"sub":["a/open"]})");
  CHECK(second.take<mqtt::Connack>().session_present);
  CHECK(second.take<mqtt::Publish>().topic == "a/open");
  CHECK(fixture.drops(DropReason::not_authorized) == 2);
}

TEST_CASE("expire_at ends a connection, and a login that has expired takes over no session") {
  Fixture fixture(quiet(), service_policy());
  Client& client = connect_by_service(fixture, v5("pump"), R"("expire_at":1700000010)");
  CHECK(connect_by_service(fixture, v5("pump"), R"("expire_at":1700000000)").closed());
  fixture.advance(9s);
  CHECK_FALSE(client.closed());
  fixture.advance(2s);
  CHECK(client.why().ends_with("the login has expired"));
}
