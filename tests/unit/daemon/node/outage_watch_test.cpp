#include "daemon/node/outage_watch.hpp"

#include "daemon/node/role_entry.hpp"
#include "failover/rules.hpp"

#include <random>
#include <set>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

// A primary with its standby and its files, in simulated time.
struct WatchedPair {
  WatchedPair() {
    standby.begin_run(now);
    primary.begin_lead({}, now);
  }

  void copy_roster() {
    Roster& roster = primary.roster();
    while (roster.has_changes(Roster::Copy::peer))
      standby.apply_roster(roster.take_changes(Roster::Copy::peer), now);
    while (roster.has_changes(Roster::Copy::file)) file += roster.take_changes(Roster::Copy::file);
  }
  void run(Milliseconds time) {
    for (const Instant end = now + time; now < end;) {
      now += OutageWatch::kTick;
      primary.tick(now);
      copy_roster();
      standby.hear_primary(now, OutageCause::unknown);
    }
  }
  void connect(const std::string& id) {
    primary.roster().note_accepted(now);
    primary.roster().enter(id, client_family(id, "192.0.2.1", ""), now);
  }
  void lead(OutageWatch next) {
    primary = std::move(next);
    standby = OutageWatch({}, OutageCause::crash);
    primary.roster().restart(Roster::Copy::peer);
    primary.begin_lead({.has_peer = has_peer, .node = "a", .peer = peer}, now);
  }
  void fail_over(Milliseconds gap) {
    standby.hear_primary(now, OutageCause::crash);
    now += gap;
    lead(standby);
  }
  void restart(const ServiceMark& mark, OutageCause exit, Milliseconds gap) {
    OutageWatch next(mark, exit);
    next.roster().apply(file);
    now += gap;
    lead(next);
  }

  Instant now{1'800'000'000'000};
  OutageWatch primary{{}, OutageCause::crash};
  OutageWatch standby{{}, OutageCause::crash};
  std::string file;
  bool has_peer = false;
  std::string peer = "b";
};

// Causes one of six kinds of outage, and returns the code that its report must have.
std::string cause_outage(WatchedPair& nodes, std::uint64_t kind, Milliseconds gap) {
  const bool stops = kind == 1 || kind == 2;
  if (stops) nodes.primary.end_lead(OutageCause::stop, nodes.now);
  nodes.copy_roster();
  if (kind < 2) {
    nodes.fail_over(gap);
  } else {
    nodes.restart((kind == 5 ? nodes.standby : nodes.primary).mark(),
                  kind == 4 ? OutageCause::reboot : OutageCause::crash, gap);
  }
  return stops ? "stop" : kind == 4 ? "reboot" : kind == 5 ? "unknown" : "crash";
}

}  // namespace

TEST_CASE("each of a random series of outages has its cause, length and missing clients") {
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    WatchedPair nodes;
    std::set<std::string> connected;
    for (int round = 0; round < 6; ++round) {
      for (std::size_t i = 0; i < (seed + connected.size() == 0 ? 3 * Roster::kPage : 20); ++i) {
        const std::string id = "plc-" + std::to_string(seed == 0 ? i : random() % 40);
        nodes.connect(*connected.insert(id).first);
        if (random() % 4 != 0) continue;
        nodes.primary.roster().leave(id, random() % 2 == 0, nodes.now);
        connected.erase(id);
      }
      nodes.run(1s);
      const std::uint64_t kind = random() % 6;
      const Milliseconds gap(static_cast<std::int64_t>(200 + random() % 60'000));
      const std::string code = cause_outage(nodes, kind, gap);
      std::set<std::string> gone;
      for (const std::string& id : connected)
        random() % 8 == 0 ? static_cast<void>(gone.insert(id)) : nodes.connect(id);
      nodes.run(OutageWatch::kReturnWait + 2s);

      const std::vector<timeline::Entry> entries = nodes.primary.take_entries();
      REQUIRE(entries.size() == gone.size() + 2);
      CHECK(entries.front().code == code);
      CHECK(std::chrono::abs(nodes.primary.last()->length - gap).count() <= 100);
      CHECK((entries.front().text.find("at most") != std::string::npos) == (kind >= 4));
      if (kind != 2) CHECK(nodes.primary.take_alert().empty() == (kind < 2));
      const Json report = parse_json(entries.back().data).value();
      CHECK(report.value("clients_before", std::size_t{0}) == connected.size());
      for (std::size_t i = 1; i + 1 < entries.size(); ++i) {
        CHECK(gone.contains(entries[i].subject));
        connected.erase(entries[i].subject);
      }
      CHECK(report.value("clients_back", std::size_t{0}) == connected.size());
    }
  }
}

TEST_CASE("the report of an outage names the failed node only in a pair") {
  for (const bool has_peer : {false, true}) {
    for (std::uint64_t kind = 0; kind < 6; ++kind) {
      WatchedPair nodes;
      nodes.has_peer = has_peer;
      nodes.run(1s);
      cause_outage(nodes, kind, 1s);
      nodes.run(OutageWatch::kFirstClientWait);
      const std::string report = nodes.primary.take_entries().at(0).text;
      CAPTURE(report);
      const auto mentions = [&](const char* part) {
        return report.find(part) != std::string::npos;
      };
      const bool is_own = has_peer && kind >= 2 && kind <= 4;
      CHECK(mentions("on node b,") == (has_peer && !is_own));
      CHECK(mentions("Node a took over.") == (has_peer && !is_own));
      CHECK(mentions("on node a,") == is_own);
      CHECK(mentions("could not take over") == is_own);
    }
  }
}

TEST_CASE("the report of a takeover names both nodes, whatever the standby has seen") {
  using enum OutageCause;
  for (const OutageCause loss : {unknown, silence, closed, crash}) {
    for (const std::string peer : {"b", ""}) {
      WatchedPair nodes;
      nodes.has_peer = true;
      nodes.peer = peer;
      nodes.run(1s);
      nodes.standby.hear_primary(nodes.now, loss);
      nodes.lead(nodes.standby);
      nodes.run(OutageWatch::kFirstClientWait);
      const std::string report = nodes.primary.take_entries().at(0).text;
      CAPTURE(report);
      CHECK(report.find(peer.empty() ? "on the peer of node a," : "on node b,") != report.npos);
      CHECK(report.find("Node a took over.") != report.npos);
    }
  }
}

TEST_CASE("a client is missing, also after a restart, until it returns or is forgotten") {
  WatchedPair nodes;
  for (const char* id : {"late", "retired", "gone", "auto-0123abcd"}) nodes.connect(id);
  nodes.run(1s);
  nodes.fail_over(1s);
  nodes.run(OutageWatch::kReturnWait - 1s);
  CHECK(nodes.primary.problem().empty());
  nodes.run(2s);
  nodes.restart(nodes.primary.mark(), OutageCause::crash, 1s);
  CHECK(nodes.primary.problem().starts_with("4 clients"));
  nodes.connect("late");
  CHECK(nodes.primary.roster().forget("retired"));
  nodes.primary.roster().sweep(false, nodes.now + Roster::kGeneratedMissingFor);
  CHECK(nodes.primary.problem() == "1 client (gone)");
  nodes.primary.roster().sweep(false, nodes.now + Roster::kMissingFor);
  CHECK(nodes.primary.problem().empty());
}

TEST_CASE("the report of an outage mentions the clients that an earlier one left missing") {
  WatchedPair nodes;
  for (const char* id : {"gone", "loyal"}) nodes.connect(id);
  nodes.run(1s);
  for (int round = 0; round < 2; ++round) {
    nodes.fail_over(1s);
    nodes.connect("loyal");
    nodes.run(OutageWatch::kReturnWait + 2s);
  }
  const std::string report = nodes.primary.take_entries().back().text;
  CHECK(report.ends_with("Still missing from an earlier outage: 1 client (gone)."));
  CHECK(nodes.primary.last()->text.ends_with("1 client still missing, counting earlier outages"));
}

TEST_CASE("a new generated id stands in for one old id of its own family") {
  WatchedPair nodes;
  for (const char* id : {"mqttjs_3fa9c01e", "mqttjs_77777777", "paho1712345678901", "conveyor12",
                         "mosq-AbCdEfGhIjKlMnOpQr", "esp-a1b2c3d4e5f6"})
    nodes.connect(id);
  nodes.run(1s);
  nodes.fail_over(1s);
  for (const char* id : {"mqttjs_00c0ffee", "paho1712345679999", "conveyor13",
                         "mosq-ZyXwVuTsRqPoNmLkJi", "probe-a1b2c3d4e5f6"})
    nodes.connect(id);
  nodes.run(OutageWatch::kReturnWait);
  CHECK(nodes.primary.problem() == "3 clients (conveyor12, esp-a1b2c3d4e5f6, mqttjs_77777777)");
}

TEST_CASE("an id with a MAC address has no stand-in") {
  std::mt19937_64 random(1);
  for (const char* prefix :
       {"", "esp-", "ESP32", "device", "shellyplus1pm-", "temperaturesensor01_"}) {
    for (const char* separator : {"", ":", "-", "_"}) {
      std::string id = std::string(prefix) + "a4";
      for (int digit = 0; digit < 10; ++digit) {
        if (digit % 2 == 0) id += separator;
        id += "0123456789abcdefABCDEF"[random() % 22];
      }
      CAPTURE(id);
      CHECK(client_family(id, "192.0.2.1", "") == 0);
      CHECK(client_family(id + "-out", "192.0.2.1", "") == 0);
    }
  }
  CHECK(client_family("esp-246028123456", "192.0.2.1", "") == 0);
  for (const char* id : {"5f0c1a2b-1234-4abc-8def-a1b2c3d4e5f6", "paho171234567890",
                         "app-1712345678901", "nodered_0123456789abcdef"})
    CHECK(client_family(id, "192.0.2.1", "") != 0);
}

TEST_CASE("a pause of the primary is an outage, unless its standby has taken over") {
  for (const bool is_deposed : {false, true}) {
    WatchedPair nodes;
    nodes.connect("patient");
    nodes.connect("impatient");
    nodes.run(1s);
    nodes.now += 20s;
    nodes.primary.roster().leave("impatient", false, nodes.now);
    nodes.run(OutageWatch::kTick);
    if (is_deposed) nodes.primary.end_lead(OutageCause::step_down, nodes.now);
    CHECK((nodes.now - nodes.primary.roster().served_until(nodes.now)).count() >= 20'000);
    nodes.run(OutageWatch::kReturnWait);
    CHECK(nodes.primary.take_entries().at(0).code == "frozen");
    CHECK(nodes.primary.take_alert().empty() == is_deposed);
    CHECK(nodes.primary.problem() == std::string(is_deposed ? "" : "1 client (impatient)"));
  }
}

TEST_CASE("a primary that sends no roster leaves the clients and the kind of its exit unknown") {
  WatchedPair nodes;
  nodes.fail_over(1s);
  nodes.run(OutageWatch::kFirstClientWait);
  const timeline::Entry entry = nodes.primary.take_entries().at(0);
  CHECK(entry.code == "closed");
  CHECK(entry.text.ends_with("not known."));
}

TEST_CASE("no step of the failover rules is shown with the name of a state") {
  for (std::size_t i = 0; i < failover::kRoles * failover::kEvents; ++i) {
    const auto& rule = failover::rule_for(static_cast<failover::Role>(i % failover::kRoles),
                                          static_cast<failover::Event>(i / failover::kRoles));
    if (rule.from == rule.to) continue;
    const failover::RoleEvent step{{},
                                   1,
                                   std::string(name_of(rule.from)),
                                   std::string(name_of(rule.event)),
                                   std::string(name_of(rule.to)),
                                   std::string(rule.why)};
    const auto entry = role_entry_of({step});
    if (traits_of(rule.from).may_hold_vip != traits_of(rule.to).may_hold_vip) REQUIRE(entry);
    if (!entry) continue;
    for (std::size_t role = 0; role < failover::kRoles; ++role)
      CHECK(entry->text.find(name_of(static_cast<failover::Role>(role))) == std::string::npos);
  }
}
