#include "bridge/bridge_topics.hpp"

#include "mqtt/topic/name.hpp"

#include <algorithm>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a topic has the name that the first matching row gives it") {
  using enum BridgeDirection;
  const std::vector<BridgeTopic> rows = {{"line1/#", out, 2, "plant/", "site7/"},
                                         {"cmd/#", in, 1, "", "site7/"},
                                         {"", out, 1, "state", "plant7/state"},
                                         {"clients/total", in, 0, "west/", "$SYS/broker/"},
                                         {"#", both, 1, "", ""}};
  CHECK(to_remote_topic(rows, "plant/line1/t")->topic == "site7/line1/t");
  CHECK(to_remote_topic(rows, "state")->topic == "plant7/state");
  CHECK(to_remote_topic(rows, "cmd/stop")->topic == "cmd/stop");
  CHECK(to_local_topic(rows, "site7/cmd/stop")->topic == "cmd/stop");
  CHECK(to_local_topic(rows, "$SYS/broker/clients/total")->topic == "west/clients/total");
  CHECK(to_local_topic(rows, "site7/line1/t")->topic == "site7/line1/t");
  CHECK_FALSE(to_remote_topic(rows, "$SYS/broker/uptime"));
  CHECK(to_remote_topic(rows, "plant/line1/t")->row == &rows[0]);
}

// Mosquitto 2.0.11 sends "hall" as "plant1/hall": findings/mosquitto_bridge_prefixes.sh.
TEST_CASE("the parent of a prefix does not get the name of another topic") {
  const std::vector<BridgeTopic> rows = {{"#", BridgeDirection::both, 1, "hall/", "plant1/"}};
  CHECK(to_remote_topic(rows, "hall/hall")->topic == "plant1/hall");
  CHECK_FALSE(to_remote_topic(rows, "hall"));
  CHECK_FALSE(to_local_topic(rows, "plant1"));
}

TEST_CASE("an operator reads what becomes of a topic, and by which line") {
  const std::vector<BridgeTopic> rows = {{"", BridgeDirection::out, 1, "state", "plant7/state"}};
  const std::vector<std::string> lines = explain_topic(rows, "state");
  REQUIRE(lines.size() == 2);
  CHECK(lines[0] ==
        "published here: 'state' goes out and is 'plant7/state' there (topic = \"\" out 1 state "
        "plant7/state)");
  CHECK(lines[1] == "published there: 'state' does not come in: no line with in or both matches");
}

TEST_CASE("the index of topic lines agrees with a search of all lines") {
  std::vector<std::string> filters = {"a", "$s", "+", "#"};
  for (std::size_t i = 0; filters.size() < 70; ++i)
    for (const char* const level : {"/a", "/b", "/", "/+", "/#"})
      if (!filters[i].ends_with('#')) filters.push_back(filters[i] + level);
  for (std::size_t i = 0; i < filters.size(); ++i) {
    std::vector<BridgeTopic> rows = {
        {filters[i], BridgeDirection::in, 1, "here/", ""},
        {filters[(i * 7 + 5) % filters.size()], BridgeDirection::both, 1, "", ""},
        {"#", BridgeDirection::out, 1, "", ""}};
    rows.resize(20, rows.back());  // Fewer lines would be scanned.
    const BridgeLineIndex incoming(rows, BridgeDirection::in);
    for (const std::string& filter : filters) {
      CAPTURE(i);
      CAPTURE(filter);
      const auto first = intersection(rows[0].filter, filter);
      const auto second = intersection(rows[1].filter, filter);
      CHECK(incoming.covers(filter) == (first == filter || second == filter));
      CHECK(incoming.overlaps(filter) == (first || second));
      if (has_wildcard(filter)) continue;
      CHECK(incoming.translate(filter).value_or(CarriedTopic()).row ==
            to_local_topic(rows, filter).value_or(CarriedTopic()).row);
    }
  }
}

TEST_CASE("each of 20,000 topic lines is found in the index") {
  std::vector<BridgeTopic> rows;
  for (int i = 0; i < 20'000; ++i)
    rows.push_back({std::to_string(i) + "/#", BridgeDirection::out, 1, "plant/", ""});
  const BridgeLineIndex outgoing(rows, BridgeDirection::out);
  const auto is_found = [&](const BridgeTopic& row) {
    const std::string filter = row.local_prefix + row.filter;
    return outgoing.covers(filter) && outgoing.overlapping_rows(filter).size() == 1;
  };
  CHECK(std::ranges::all_of(rows, is_found));
}

TEST_CASE("20,000 topic lines that one more line overlaps are summarised once") {
  std::vector<BridgeTopic> rows = {{"#", BridgeDirection::both, 2, "", ""}};
  for (int i = 0; i < 20'000; ++i)
    rows.push_back({std::to_string(i), BridgeDirection::in, 1, "", ""});
  BridgeLineIndex incoming(rows, BridgeDirection::in);
  const auto overlaps_all = [&](const BridgeTopic& row) {
    const BridgeLineIndex::Overlap overlap = incoming.overlap_of(row.filter);
    return overlap.lines == rows.size() && overlap.qos_max == 2 && overlap.has_outgoing;
  };
  CHECK(std::ranges::all_of(rows, overlaps_all));
}

TEST_CASE("a reply returns to its Response Topic whenever a line can carry it there") {
  std::vector<BridgeTopic> lines;
  for (const char* filter : {"#", "r"})
    for (const auto direction : {BridgeDirection::out, BridgeDirection::in, BridgeDirection::both})
      for (const char* local : {"", "a/"})
        for (const char* remote : {"", "b/"})
          lines.push_back({filter, direction, 1, local, remote});
  const auto check = [](const BridgeLineIndex& back, const std::string& topic) {
    const auto returns = [&](const std::string& name) {
      const auto carried = back.translate(name);
      return carried && carried->topic == topic;
    };
    bool is_possible = false;
    for (const std::string prefix : {"", "a/", "b/"})
      is_possible = is_possible || returns(prefix + topic) || returns(prefix + "r");
    mqtt::Properties request;
    request.add(mqtt::PropertyId::response_topic, topic);
    request.add_user("kept", "1");
    back.map_response_topic(request);
    REQUIRE(request.list().size() == 2);
    const std::string& mapped = request.list()[0].text;
    CHECK((is_possible ? returns(mapped) : mapped == topic));
  };
  for (const BridgeTopic& first : lines)
    for (const BridgeTopic& second : lines)
      for (const auto direction : {BridgeDirection::out, BridgeDirection::in}) {
        const std::vector<BridgeTopic> rows = {first, second};
        for (const char* topic : {"r", "a/r", "b/r"})
          check(BridgeLineIndex(rows, direction), topic);
      }
}

}  // namespace tandemq
