#include "broker/diagnostics/sparkplug_report.hpp"

#include "broker/diagnostics/problem_watch.hpp"
#include "tests/unit/broker/sparkplug_clients.hpp"

using namespace tandemq;
using namespace tandemq::sparkplug_clients;

namespace {

Lines listed(Fixture& fixture) {
  Lines lines;
  for (SparkplugCursor cursor; !cursor.done;)
    for (const SparkplugReport& report : list_sparkplug(fixture.context(), cursor))
      lines.push_back(report.name + " " + std::string(report.state));
  return lines;
}

// Lets six seconds pass, and returns the open problems as "KIND SUBJECT".
Lines problems_of(Fixture& fixture) {
  ProblemWatch watch;
  Problems& problems = fixture.context().telemetry.notes.problems;
  for (int i = 0; i < 12; ++i) {
    watch.poll(fixture.context(), fixture.now);
    problems.poll(fixture.now);
    fixture.advance(500ms);
  }
  Lines lines;
  for (const Problem& problem : problems.list())
    if (!problem.resolved)
      lines.push_back(std::string(rule_of(problem.kind).name) + " " + problem.subject);
  return lines;
}

}  // namespace

TEST_CASE("the list follows hosts, nodes and devices, and a sound plant has no problems") {
  Fixture fixture;
  Client& host = join_host(fixture);
  Client& node = join_node(fixture, "n", 1);
  CHECK(listed(fixture) == Lines{"scada online", "g/n connected"});
  node.publish(topic_of("NBIRTH", "n"), birth(1));
  node.publish(topic_of("DBIRTH", "n/a"), data(1));
  node.publish(topic_of("DBIRTH", "n/b"), data(2));
  node.publish(topic_of("DDEATH", "n/b"), data(3));
  node.publish(topic_of("NDATA", "n"), data(4));
  CHECK(listed(fixture) == Lines{"scada online", "g/n online", "g/n/a online", "g/n/b offline"});
  node.publish(topic_of("NBIRTH", "n"), birth(1));
  node.publish(topic_of("DBIRTH", "n/b"), data(1));
  CHECK(listed(fixture) == Lines{"scada online", "g/n online", "g/n/a old", "g/n/b online"});
  CHECK(problems_of(fixture).empty());
  node.lose();
  host.lose();
  CHECK(listed(fixture) == Lines{"scada offline", "g/n offline", "g/n/a offline", "g/n/b offline"});
}

TEST_CASE("the list is complete across pages that end among the devices of a node") {
  Fixture fixture;
  for (const std::string name : {"m", "n"}) {
    Client& node = born_node(fixture, name, 1);
    fixture.batch([&] {
      for (int i = 0; i < 600; ++i)
        node.send(message(topic_of("DDATA", name + "/" + std::to_string(i)), ""));
    });
  }
  CHECK(listed(fixture).size() == 1'202);
}

TEST_CASE("after a takeover one line names the nodes that the host does not know yet") {
  Fixture fixture;
  join_host(fixture);
  for (const char* name : {"oven", "press", "saw"}) born_node(fixture, name, 1);
  CHECK(takeover_summary(fixture.context().sparkplug).empty());
  fixture.restart();
  born_node(fixture, "oven", 2);
  join_host(fixture);
  born_node(fixture, "saw", 2);
  CHECK(takeover_summary(fixture.context().sparkplug) ==
        "1 of 3 nodes are back and known to scada; missing: g/oven, g/press.");
  CHECK(listed(fixture) ==
        Lines{"scada online", "g/oven online", "g/press awaited", "g/saw online"});
}

TEST_CASE("a birth that no host has received is a problem until the next birth") {
  Fixture fixture;
  Client& node = born_node(fixture, "n", 1);
  join_host(fixture);
  CHECK(problems_of(fixture) == Lines{"sparkplug_birth_unseen g/n"});
  node.publish(topic_of("NBIRTH", "n"), birth(1));
  CHECK(problems_of(fixture).empty());
}

TEST_CASE("each fault of a node is named") {
  Fixture fixture;
  join_host(fixture);
  std::string kind;
  SUBCASE("data without a birth") {
    join_node(fixture, "n", 1).publish(topic_of("NDATA", "n"), data(5));
    kind = "no_birth";
  }
  SUBCASE("a number left out") {
    born_node(fixture, "n", 1).publish(topic_of("NDATA", "n"), data(2));
    kind = "gap";
  }
  SUBCASE("the host has another name") {
    join_node(fixture, "n", 1).subscribe("spBv1.0/STATE/ignition");
    kind = "waiting";
  }
  SUBCASE("no will") {
    fixture.join(v5("n")).publish(topic_of("NBIRTH", "n"), birth(1));
    kind = "will";
  }
  SUBCASE("another bdSeq in the will") {
    join_node(fixture, "n", 1).publish(topic_of("NBIRTH", "n"), birth(2));
    kind = "will";
  }
  SUBCASE("a retained birth") {
    join_node(fixture, "n", 1).publish(retained(topic_of("NBIRTH", "n"), birth(1)));
    kind = "will";
  }
  SUBCASE("two connections") {
    born_node(fixture, "n", 1);
    Client& twin = join_node(fixture, "n", 2);
    for (int i = 1; i <= 3; ++i) twin.publish(topic_of("NDATA", "n"), data(i));
    kind = "duplicate";
  }
  SUBCASE("births again and again") {
    Client& node = join_node(fixture, "n", 1);
    for (int i = 0; i < 12; ++i) node.publish(topic_of("NBIRTH", "n"), birth(1));
    kind = "rebirths";
  }
  CHECK(problems_of(fixture) == Lines{"sparkplug_" + kind + " g/n"});
}

TEST_CASE("a host that says online without a subscription or a connection is a problem") {
  Fixture fixture;
  join_node(fixture, "n", 1);
  Client& host = fixture.join(host_connect());
  host.publish(retained(kState, kOnline));
  CHECK(problems_of(fixture) == Lines{"sparkplug_host_absent scada"});
  host.subscribe("spBv1.0/#");
  CHECK(problems_of(fixture).empty());
  host.disconnect();
  CHECK(problems_of(fixture) == Lines{"sparkplug_host_absent scada"});
  CHECK(listed(fixture).front() == "scada vanished");
}

TEST_CASE("a refused birth is a problem of its node") {
  Fixture fixture(quiet(), with_rules("topic readwrite spBv1.0/g/NCMD/#\n"));
  fixture.join(v311("n")).publish(topic_of("NBIRTH", "n"), birth(1));
  CHECK(problems_of(fixture) == Lines{"denied n", "sparkplug_birth_refused g/n"});
}

TEST_CASE("a gap that the broker has caused is not blamed on the node") {
  Fixture fixture;
  fixture.join(with(v5("historian"), mqtt::PropertyId::maximum_packet_size, 100U)).subscribe("#");
  Client& node = born_node(fixture, "n", 1);
  node.publish(topic_of("NDATA", "n"), "\x12\x64" + std::string(100, 'x') + data(1));
  node.publish(topic_of("NDATA", "n"), data(2));
  CHECK(problems_of(fixture) == Lines{"sparkplug_dropped g/n", "too_large historian"});
}

TEST_CASE("a payload that cannot be read is delivered and counted") {
  Fixture fixture;
  Client& host = join_host(fixture);
  born_node(fixture, "n", 1).publish(topic_of("NDATA", "n"), "{}");
  CHECK(payloads_at(host, topic_of("NDATA", "n")) == Lines{"{}"});
  CHECK(fixture.context().sparkplug.nodes.at("g/n").unreadable == 1);
}
