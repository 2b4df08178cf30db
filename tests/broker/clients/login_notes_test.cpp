#include "broker/clients/login_notes.hpp"

#include "access/http_login.hpp"
#include "tests/broker/lab.hpp"

#include <string>
#include <utility>

using namespace tandemq;

namespace {

Policy service_policy() {
  return {Anonymous::everywhere, {}, {}, nullptr, true};
}

// `members` follow the result in the response of the login service.
Client& connect_by_service(Lab& lab, mqtt::Connect packet, const std::string& members) {
  packet.user_name = "ann";
  packet.password = "secret";
  Client& client = lab.connect(std::move(packet));
  const std::string body = R"({"result":"allow",)" + members + "}";
  lab.step(
      PasswordChecked{client.id(), parse_http_login_response({"ann", "", "", "", ""}, 200, body)});
  return client;
}

Client& join_with_rules(Lab& lab, mqtt::Connect packet) {
  Client& client = connect_by_service(lab, std::move(packet), R"("acl":{"all":["a/#"]})");
  REQUIRE(client.next() == "CONNACK");
  return client;
}

}  // namespace

TEST_CASE("a login note lasts as long as its persistent session or its will") {
  Lab lab(quiet(), service_policy());
  join_with_rules(lab, v5("volatile"));
  CHECK(lab.state().entry_group(EntryGroup::login_notes).empty());
  Client& client = join_with_rules(lab, with_will(v5("will"), will("a/gone", "x")));
  CHECK(lab.state().entry_group(EntryGroup::login_notes).snapshot().size() == 1);
  client.lose();
  join_with_rules(lab, v5("kept", 100)).lose();
  lab.restart();
  CHECK_FALSE(offline_identity(lab.state(), "kept", "ann").topic_rules.empty());
  CHECK(offline_identity(lab.state(), "kept", "bob").topic_rules.empty());
  lab.advance(200s);
  CHECK(lab.state().entry_group(EntryGroup::login_notes).empty());
}

TEST_CASE("a new primary deletes the login note of a session that an earlier version has ended") {
  Lab lab(quiet(), service_policy());
  join_with_rules(lab, v5("kept", 100)).lose();
  Step(lab.context(), lab.now, lab.primary().effects())
      .apply(SessionEnded{lab.state().find_session("kept")->id});
  lab.settle();
  CHECK(lab.state().entry_group(EntryGroup::login_notes).snapshot().size() == 1);
  lab.restart();
  CHECK(lab.state().entry_group(EntryGroup::login_notes).empty());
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
  Lab lab(quiet(), service_policy());
  Client& publisher = join_with_rules(lab, v5("publisher"));
  Client& first = join_with_rules(lab, v5("kept", 100));
  first.subscribe("a/#", 1);
  publisher.publish("a/secret", "in flight", 1);
  first.lose();
  publisher.publish("a/secret", "queued", 1);
  publisher.publish("a/open", "queued", 1);
  Client& second = connect_by_service(lab, v5("kept", 100), R"("acl":{"sub":["a/open"]})");
  CHECK(second.take<mqtt::Connack>().session_present);
  CHECK(second.take<mqtt::Publish>().topic == "a/open");
  CHECK(lab.drops(DropReason::not_authorized) == 2);
}

TEST_CASE("expire_at ends a connection, and a login that has expired takes over no session") {
  Lab lab(quiet(), service_policy());
  Client& client = connect_by_service(lab, v5("pump"), R"("expire_at":1700000010)");
  CHECK(connect_by_service(lab, v5("pump"), R"("expire_at":1700000000)").closed());
  lab.advance(9s);
  CHECK_FALSE(client.closed());
  lab.advance(2s);
  CHECK(client.why().ends_with("the login has expired"));
}
