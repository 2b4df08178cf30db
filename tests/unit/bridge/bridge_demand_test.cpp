#include "bridge/bridge_demand.hpp"

#include "mqtt/via.hpp"
#include "tests/unit/bridge/bridge_talk.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

Result<std::vector<BridgeSettings>> with_topic(const std::string& line) {
  return parse_bridges("[w]\naddress = mqtt://w\ntopic = " + line, "f", "c");
}

std::vector<BridgeTopic> topics(const std::string& line) {
  return with_topic(line).value()[0].topics;
}

std::string listed(const BridgeDemand& demand) {
  std::string text;
  for (const auto& [filter, qos] : demand.filters()) text += (text.empty() ? "" : " ") + filter;
  return text;
}

std::string demanded(const std::string& line, const std::vector<std::string>& filters) {
  BridgeDemand demand(topics(line));
  for (const std::string& filter : filters) demand.want(filter);
  return listed(demand);
}

// All texts of up to three of these levels that are valid filters.
std::vector<std::string> texts_of(const std::vector<std::string>& levels) {
  std::vector<std::string> all = levels;
  for (std::size_t i = 0; i < levels.size() * (1 + levels.size()); ++i)
    for (const std::string& level : levels) all.push_back(all[i] + "/" + level);
  std::erase_if(all, [](const std::string& filter) { return !is_valid_filter(filter); });
  return all;
}

void answer_subscribe(Talk& talk, const std::string& filter, mqtt::ReasonCode reason = {}) {
  const auto asked = talk.there<mqtt::Subscribe>();
  CHECK(asked.entries.at(0).filter == filter);
  CHECK(asked.properties.number(mqtt::PropertyId::subscription_identifier) ==
        mqtt::kDemandIdentifier);
  CHECK(talk.there_is_silent());
  talk.answer(mqtt::SubscriptionAck{mqtt::PacketType::suback, asked.packet_id, {}, {reason}});
}

}  // namespace

TEST_CASE("demand is a word at the end of a line that comes in") {
  CHECK(topics("# in 1 a/ b/ demand")[0].demand);
  CHECK(topics("/# in 1 \"demand\"")[0].local_prefix == "demand");
  CHECK_FALSE(with_topic("# both 1 demand"));
}

TEST_CASE("demand is limited to its line, has the names of the other site, and is reduced") {
  CHECK(demanded("# in 1 demand", {"a/b", "a/+", "a/c", "$share/g/x/#", "x", "$SYS/#"}) ==
        "a/+ x/#");
  CHECK(demanded("+/t in 1 west/ s7/ demand", {"west/a/#", "east/#", "+/b/+"}) == "s7/a/t s7/b/t");
  CHECK(demanded("# in 1 west/ \"\" demand", {"west", "west/", "west/$SYS/#"}).empty());
  CHECK(demanded("a/# in 2\ntopic = # in 1 demand", {"a/b", "b"}) == "b");
}

TEST_CASE("for any two filters, demand brings their topics and an intersection the common ones") {
  const auto filters = texts_of({"a", "", "$b", "+", "#"});
  const auto names = texts_of({"a", "", "$b"});
  const auto everything = topics("# in 1 demand");
  for (const std::string& left : filters)
    for (const std::string& right : filters) {
      BridgeDemand demand(everything);
      demand.want(left);
      demand.want(right);
      const DemandedFilters there = demand.filters();
      const std::string both = intersection(left, right).value_or("");
      INFO(left, " and ", right);
      REQUIRE(std::ranges::all_of(names, [&](const std::string& name) {
        const bool comes =
            std::ranges::any_of(there, [&](const auto& f) { return matches(f.first, name); });
        return comes == (matches("#", name) && (matches(left, name) || matches(right, name))) &&
               matches(both, name) == (matches(left, name) && matches(right, name));
      }));
    }
}

TEST_CASE("a filter that the other site might not accept is widened") {
  CHECK(demanded("# in 1 demand", {"a/\uFFFF", "b/\uFDD0", "c/\u00E4"}) == "a/# b/# c/\u00E4");
  CHECK(demanded("# in 1 demand", {"1/2/3/4/5/6/7/8/9", "a/" + std::string(300, 'x'), "b/\t/c"}) ==
        "1/2/3/4/5/6/7/# a/# b/#");
}

TEST_CASE("a filter is forgotten after three scans, and those that it covered take its place") {
  BridgeDemand demand(topics("# in 1 demand"));
  demand.want("a/#");
  for (std::uint64_t i = 0; i <= BridgeDemand::kScansKept; ++i) {
    demand.want("a/b");
    CHECK(listed(demand) == "a/#");
    demand.end_scan();
  }
  CHECK(listed(demand) == "a/b");
}

TEST_CASE("too many filters become the whole line, for as long as there are too many") {
  BridgeDemand demand(topics("a/# in 1 demand"));
  for (int scan = 0; scan < 6; ++scan) {
    for (std::size_t i = 0; i <= BridgeDemand::kFiltersMax; ++i)
      demand.want("a/" + std::to_string(i));
    demand.end_scan();
    CHECK(listed(demand) == "a/#");
  }
}

TEST_CASE("a bridge gives up a filter only when the one that replaces it is granted") {
  Talk talk(topics("# in 1 demand"));
  talk.begin();
  talk.protocol.set_demand({{"a/b", 1}});
  answer_subscribe(talk, "a/b");
  CHECK(talk.here<mqtt::Subscribe>().entries[0].filter == "$bridge/west/there/a/b");
  talk.protocol.set_demand({{"a/#", 1}});
  answer_subscribe(talk, "a/#", mqtt::ReasonCode::not_authorized);
  CHECK(talk.silent());
  talk.pass_time(300);
  answer_subscribe(talk, "a/#");
  CHECK(talk.there<mqtt::Unsubscribe>().filters == std::vector<std::string>{"a/b"});
  talk.here<mqtt::Subscribe>();
  CHECK(talk.here<mqtt::Unsubscribe>().filters[0] == "$bridge/west/there/a/b");
}

}  // namespace tandemq
