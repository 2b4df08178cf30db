#include "broker/telemetry/sys.hpp"

#include "tests/tidy/source.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>

using namespace tandemq;

TEST_CASE("$SYS topics come at once as retained, then when they change, and never for #") {
  Fixture fixture(Config{});
  Client& client = fixture.join(v5("c"));
  client.subscribe("#");
  client.subscribe("$SYS/broker/clients/connected");
  CHECK(client.next() == "$SYS/broker/clients/connected 1 retain");
  fixture.join(v5("d"));
  fixture.advance(10s);
  CHECK(client.next() == "$SYS/broker/clients/connected 2");
  fixture.advance(10s);
  CHECK(client.next().empty());
}

TEST_CASE("$SYS has the topics that dashboards for Mosquitto read, each with a number or a text") {
  Fixture fixture(Config{});
  fixture.context().telemetry.sys.traffic = [] { return Traffic{1'000, 2'000, 30}; };
  Client& watch = fixture.join(v5("watch"));
  watch.subscribe("t", 1);
  fixture.join(v311("away", false)).disconnect();
  fixture.join(v5("c")).publish(retained("t", "hello", 1));
  fixture.advance(30s);
  watch.drain();
  watch.subscribe("$SYS/#");
  std::map<std::string, std::string> values;
  for (const mqtt::Packet& packet : watch.drain())
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet))
      values[publish->topic.substr(12)] = publish->payload;
  CHECK(values["version"].starts_with("tandemq "));
  CHECK(values["uptime"] == "30 seconds");
  const std::map<std::string, std::string> expected = {
      {"bytes/received", "1000"},       {"bytes/sent", "2000"},
      {"clients/connected", "2"},       {"clients/disconnected", "1"},
      {"clients/total", "3"},           {"clients/maximum", "2"},
      {"messages/sent", "30"},          {"publish/messages/received", "1"},
      {"publish/messages/sent", "1"},   {"publish/messages/dropped", "0"},
      {"publish/bytes/received", "5"},  {"publish/bytes/sent", "5"},
      {"retained messages/count", "1"}, {"store/messages/count", "1"},
      {"messages/stored", "1"},         {"subscriptions/count", "2"},
  };
  for (const auto& metric : expected) {
    INFO(metric.first);
    CHECK(values[metric.first] == metric.second);
  }
  CHECK(std::stoi(values["store/messages/bytes"]) > 0);
  // 1,000 bytes in the first 10 s are 6,000 a minute; an average of 1 minute is on its way there.
  const double one_minute = std::stod(values["load/bytes/received/1min"]);
  const double fifteen = std::stod(values["load/bytes/received/15min"]);
  CHECK((one_minute > fifteen && fifteen > 0 && one_minute < 1'000));
}

TEST_CASE("a load is the number a minute") {
  Fixture fixture(Config{});
  std::uint64_t total = 0;
  fixture.context().telemetry.sys.traffic = [&] { return Traffic{total, 0, 0}; };
  for (int i = 0; i < 360; ++i) {  // An hour.
    total += 100;
    fixture.advance(10s);
  }
  Client& client = fixture.join(v5("c"));
  client.subscribe("$SYS/broker/load/bytes/received/1min");
  CHECK(client.next() == "$SYS/broker/load/bytes/received/1min 600.00 retain");
}

TEST_SUITE("generated") {
  TEST_CASE("docs/reference/metrics.md has the table of the $SYS topics") {
    constexpr const char* kPage = "docs/reference/metrics.md";
    constexpr std::string_view kBegin =
        "| Topic below `$SYS/broker/` | Value | Metric |\n| --- | --- | --- |\n";
    std::string table(kBegin);
    const std::string page = tidy::read_file(kPage);
    for (const SysTopic& topic : sys_topics()) {
      const bool load = topic.form == SysTopic::Form::per_minute;
      const std::string metric =
          topic.metric.empty() ? "" : "`tandemq_" + std::string(topic.metric) + "`";
      table += "| `" + std::string(topic.name) + (load ? "/1min`, `/5min`, `/15min" : "") + "` | " +
               std::string(topic.meaning) + (load ? ", averaged per minute" : "") + " | " + metric +
               " |\n";
      if (!metric.empty())
        CHECK(page.find("\n| " + metric.substr(0, metric.size() - 1)) != std::string::npos);
    }
    const std::size_t from = page.find(kBegin);
    REQUIRE(from != std::string::npos);
    const std::size_t end = std::min(page.find("\n\n", from), page.size() - 1) + 1;
    if (std::getenv("TANDEMQ_WRITE_DOCS") != nullptr)
      std::ofstream(std::filesystem::path(tidy::root()) / kPage)
          << page.substr(0, from) << table << page.substr(end);
    CHECK_MESSAGE(tidy::read_file(kPage).find(table) != std::string::npos,
                  "docs/reference/metrics.md is old: run make docs");
  }
}
