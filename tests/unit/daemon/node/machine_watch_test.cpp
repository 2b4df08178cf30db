#include "daemon/node/machine_watch.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

struct WatchedMachine {
  // Polls once a second, and returns the findings of the open problems.
  std::string run(Seconds time, std::uint64_t loss_mb = 0, ByteView peer_report = {}) {
    for (; time > 0s; --time) {
      free_mb -= loss_mb;
      watch.poll(problems, {free_mb << 20U, fsync_ns, warnings, peer_report}, now += 1s);
    }
    std::string text;
    for (const Problem& problem : problems.list())
      if (problem.is_open()) text += finding_of(problem);
    return text;
  }

  Config config;
  MachineWatch watch{config};
  Problems problems;
  Histogram fsync_ns{std::vector<std::uint64_t>{1'000, 50'000'000}};
  std::map<std::string, std::string> warnings;
  std::uint64_t free_mb = 25'000;
  Instant now{1'700'000'000'000};
};

}  // namespace

TEST_CASE("a disk is a problem while it fills up, or is just above its limit") {
  WatchedMachine machine;
  CHECK(machine.run(1min).empty());
  CHECK(machine.run(5min, 10).ends_with("full in about 35 minutes."));
  CHECK(machine.run(10min).empty());
  machine.free_mb = 512 + 11;
  CHECK(machine.run(1s).find("11.0 MB left") != std::string::npos);
  machine.free_mb = 511;
  CHECK(machine.run(1s).empty());
}

TEST_CASE("the peer lists a slow disk and the doctor's warnings while they last") {
  WatchedMachine machine;
  WatchedMachine peer;
  machine.warnings["kernel"] = "a table is small";
  for (int i = 0; i < 10; ++i) machine.fsync_ns.observe(60'000'000);
  const std::string text = machine.run(11min);
  CHECK(text ==
        "Its disk is slow: 10 of 10 syncs took over 50 ms."
        "A check of its machine has found: a table is small.");
  CHECK(peer.run(1s, 0, machine.watch.report()) == text);
  machine.warnings.clear();
  CHECK(machine.run(10min).empty());
  CHECK(peer.run(1s, 0, R"({"node":"of an older version"})").empty());
}

}  // namespace tandemq
