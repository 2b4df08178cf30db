#include "daemon/node/crash_record.hpp"

#include "tests/unit/storage/store/samples.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr Instant kStartedAt{1'000'000};

enum class Ending : std::uint8_t { reboot, process_crash, power_cut };

struct CrashFixture {
  explicit CrashFixture(const std::string& name, ReplicationMode mode = ReplicationMode::written) {
    config.node_id = name;
    config.data_dir = directory.path();
    config.replication.peer = "peer:7400";
    config.replication.mode = mode;
    start();
  }
  void start(std::string_view exit = "") {
    record.emplace(config, role, boot, exit);
    REQUIRE(record->save().has_value());
  }
  void restart(Ending ending) {
    if (ending == Ending::reboot) REQUIRE(record->close(true).has_value());
    if (ending != Ending::process_crash) boot += "+";
    start();
  }
  void poll(const CrashFixture& other, bool leads, Instant now = kStartedAt) {
    const CrashRecord::Peer peer{other.config.node_id, other.record->report(), true};
    if (record->poll(problems, leads, peer, now)) REQUIRE(record->save().has_value());
  }

  tests::TempDirectory directory;
  Config config;
  NodeState::Role role = NodeState::Role::standby;
  std::string boot = "boot";
  std::optional<CrashRecord> record;
  Problems problems;
};

bool reports_loss(CrashFixture& primary, CrashFixture& standby) {
  primary.problems = Problems();
  standby.poll(primary, false);
  primary.poll(standby, true);
  standby.poll(primary, false);
  return !primary.problems.open(ProblemKind::possible_loss).empty();
}

}  // namespace

TEST_CASE("a loss is reported once, and only if both nodes may have lost the end of their log") {
  constexpr Ending kEndings[] = {Ending::reboot, Ending::process_crash, Ending::power_cut};
  for (const ReplicationMode mode :
       {ReplicationMode::received, ReplicationMode::written, ReplicationMode::flushed}) {
    const auto loses = [mode](Ending ending) {
      return (mode == ReplicationMode::received && ending != Ending::reboot) ||
             (mode == ReplicationMode::written && ending == Ending::power_cut);
    };
    for (const Ending first : kEndings) {
      for (const Ending second : kEndings) {
        CrashFixture a("a", mode);
        CrashFixture b("b", mode);
        a.restart(first);
        b.restart(second);
        CHECK(reports_loss(a, b) == (loses(first) && loses(second)));
        CHECK(a.problems.is_open(ProblemKind::unclean_start, "a") == (first != Ending::reboot));
        CHECK(a.problems.is_open(ProblemKind::unclean_start, "b") == (second != Ending::reboot));
        a.restart(Ending::power_cut);
        CHECK_FALSE(reports_loss(b, a));
      }
    }
  }
}

TEST_CASE("a possible loss outlasts restarts before the nodes meet, unless one of them ran alone") {
  for (const auto role : {NodeState::Role::primary, NodeState::Role::solo}) {
    CrashFixture a("a");
    CrashFixture b("b");
    a.role = role;
    a.restart(Ending::power_cut);
    CHECK_FALSE(a.record->poll(a.problems, true, std::nullopt, kStartedAt));
    a.restart(Ending::reboot);
    b.restart(Ending::power_cut);
    CHECK(reports_loss(a, b) == (role == NodeState::Role::primary));
  }
}

TEST_CASE("a node whose log may be cut reports a possible loss once it leads without its peer") {
  for (const bool leads : {false, true}) {
    CrashFixture a("a");
    a.restart(Ending::power_cut);
    for (const Instant now : {kStartedAt, kStartedAt + CrashRecord::kPeerAwaitedFor})
      a.record->poll(a.problems, leads, std::nullopt, now);
    CHECK(a.problems.is_open(ProblemKind::possible_loss, "a") == leads);
  }
}

TEST_CASE("a single broker reports a possible loss unless it syncs each commit") {
  for (const std::string sync : {"commit", "never"}) {
    CrashFixture single("a");
    single.config.replication.peer.clear();
    single.config.store.sync = sync;
    single.restart(Ending::power_cut);
    single.record->poll(single.problems, true, std::nullopt, kStartedAt);
    CHECK(single.problems.is_open(ProblemKind::possible_loss, "a") == (sync == "never"));
  }
}

TEST_CASE("the cause of a crash outlasts a failed start, and is reported for a limited time") {
  for (const auto& row :
       {std::pair("oom-kill KILL", "OOM killer"), std::pair("watchdog ABRT", "watchdog"),
        std::pair("core-dump SEGV", "SIGSEGV"), std::pair("exit-code 74", "deleted"),
        std::pair("", "crashed")}) {
    CrashFixture a("a");
    const CrashFixture b("b");
    a.start(row.first);
    REQUIRE(a.record->close(false).has_value());
    a.start("exit-code 1");
    CHECK(a.record->cause().find(row.second) != std::string::npos);
    a.poll(b, true);
    CHECK(a.problems.is_open(ProblemKind::unclean_start, "a"));
    a.poll(b, true, kStartedAt + CrashRecord::kReportedFor);
    CHECK_FALSE(a.problems.is_open(ProblemKind::unclean_start, "a"));
  }
}

}  // namespace tandemq
