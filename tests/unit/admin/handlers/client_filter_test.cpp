#include "admin/handlers/client_filter.hpp"

#include "tests/unit/broker/fixture.hpp"

#include <string>
#include <utility>

namespace tandemq {
namespace {

// The client ids that these arguments of `clients list` choose.
std::string chosen(Fixture& fixture, const Json& arguments) {
  const auto filter = ClientFilter::from(arguments);
  REQUIRE(filter.has_value());
  std::string names;
  SessionCursor cursor;
  for (const ClientReport& report : list_clients(fixture.context(), cursor))
    if (filter->accepts(fixture.context(), report, fixture.now)) names += report.client_id + " ";
  return names;
}

}  // namespace

TEST_CASE("clients are chosen by address, topic, will and silence") {
  Fixture fixture;
  for (const auto& [client_id, address] :
       {std::pair("a", "192.0.2.1:5"), std::pair("b", "192.0.2.10:5")}) {
    Origin origin;
    origin.address = address;
    fixture.open(std::move(origin)).send(v5(client_id));
  }
  fixture.advance(60s);
  Client& talker = fixture.join(v5("c"));
  talker.subscribe("hall/#", 1);
  CHECK(chosen(fixture, Json::object()) == "a b c ");
  CHECK(chosen(fixture, {{"address", "192.0.2.1"}}) == "a ");
  CHECK(chosen(fixture, {{"address", "192.0.2."}}) == "a b ");
  CHECK(chosen(fixture, {{"address", "192.0.2.8/29"}}) == "b ");
  CHECK_FALSE(ClientFilter::from({{"address", "192.0.2"}}).has_value());
  CHECK(chosen(fixture, {{"topic", "hall/3/temp"}}) == "c ");
  CHECK(chosen(fixture, {{"idle", "30s"}}) == "a b ");
  CHECK(chosen(fixture, {{"user", "x"}}).empty());
  CHECK_FALSE(ClientFilter::from({{"idle", "soon"}}).has_value());
  CHECK_FALSE(ClientFilter::from({{"topic", "hall/#"}}).has_value());
}

TEST_CASE("a client that sends something while the list is made is in it") {
  Fixture fixture;
  Client& busy = fixture.join(v5("busy"));
  const Instant begun = fixture.now;
  fixture.advance(1ms);
  busy.publish("t", "x");
  CHECK(
      ClientFilter().accepts(fixture.context(), *inspect_client(fixture.context(), "busy"), begun));
}

TEST_CASE("the largest rows are kept, and the largest is first") {
  TopRows rows("queued", 3);
  for (int i = 0; i < 5'000; ++i) rows.add(Json{{"queued", i * 7 % 5'000}});
  const std::vector<Json> top = rows.take();
  REQUIRE(top.size() == 3);
  CHECK(top[0]["queued"] == 4'999);
  CHECK(top[2]["queued"] == 4'997);
}

TEST_CASE("names are sorted over all rows in either direction, and rows without one come last") {
  for (const bool is_reversed : {false, true}) {
    TopRows rows("user", 11, is_reversed);
    rows.add(Json::object());
    for (int i = 0; i < 5'000; ++i) {
      const int number = i * 7 % 5'000;
      const std::string prefix = number % 2 == 0 ? "press-" : "Press-";
      rows.add(Json{{"user", prefix + std::to_string(number)}, {"number", number}});
    }
    const std::vector<Json> first = rows.take();
    REQUIRE(first.size() == 11);
    int expected = is_reversed ? 4'999 : 0;
    for (const Json& row : first) {
      CHECK(row.value("number", -1) == expected);
      expected += is_reversed ? -1 : 1;
    }
  }
}

}  // namespace tandemq
