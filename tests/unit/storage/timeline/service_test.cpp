#include "storage/timeline/service.hpp"

#include "storage/timeline/recorder.hpp"
#include "storage/timeline/samples.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::timeline;

namespace {

Entry event(Kind kind, std::string subject) {
  return {.at = to_instant(std::chrono::system_clock::now()),
          .kind = kind,
          .subject = std::move(subject),
          .text = std::string(1'000, 't')};
}

std::size_t count_of(const Service& service, Kind kind) {
  return service.query({.kinds = {kind}, .limit = 100'000}).value().entries.size();
}

template <class Condition>
void repeat_until(Condition condition) {
  const auto deadline = std::chrono::steady_clock::now() + 60s;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) FAIL("The condition was not met in time.");
    std::this_thread::yield();
  }
}

// Links two services, and passes their reports on until both have `count` role changes.
void converge(Service& left, Service& right, std::size_t count) {
  left.begin_link();
  right.begin_link();
  repeat_until([&] {
    left.on_report(right.take_report());
    right.on_report(left.take_report());
    return count_of(left, Kind::role) == count && count_of(right, Kind::role) == count;
  });
}

}  // namespace

TEST_CASE("the timeline shows each entry at once, and stores all of them when it stops") {
  const tests::TempDirectory directory;
  for (std::size_t run = 0; run < 2; ++run) {
    Service service(directory.path(), "a");
    for (std::size_t i = 1; i <= 10; ++i) {
      service.add(event(Kind::connected, "press"));
      CHECK(count_of(service, Kind::connected) == 10 * run + i);
    }
    CHECK(service.query({.limit = 3}).value().entries.size() == 3);
    CHECK(service.query({.newest_of_each = true}).value().entries.size() == 1);
    service.add_sample({event(Kind::sample, "").at, 10s, {}});
    CHECK(count_of(service, Kind::sample) == run + 1);
  }
}

TEST_CASE("the timeline shows a recorder's entries with wall times and the name of its node") {
  const tests::TempDirectory directory;
  Service service(directory.path(), "a");
  const Instant wall = event(Kind::dropped, "").at;
  Recorder recorder;
  recorder.add({.at = wall + 1h, .kind = Kind::connected, .subject = "pump"});
  for (const Milliseconds later : {1ms, 2ms})
    recorder.add({.at = wall + 1h + later, .kind = Kind::dropped, .subject = "pump"});
  service.add_all(recorder, -1h);
  CHECK(recorder.empty());
  const std::vector<Entry> entries = service.query({}).value().entries;
  REQUIRE(entries.size() == 2);
  CHECK(entries[0] == Entry{wall, Instant{}, Kind::connected, "a", "pump"});
  CHECK(entries[1] == Entry{wall + 1ms, wall + 2ms, Kind::dropped, "a", "pump", "", "", "", 2});
}

TEST_CASE("two timelines converge over a link that broke, and refill an empty one") {
  const tests::TempDirectory directory;
  Service left(directory.path() + "/a", "a");
  Service right(directory.path() + "/b", "b");
  for (int i = 0; i < 40; ++i) (i % 2 == 0 ? left : right).add(event(Kind::role, "node"));
  left.begin_link();
  repeat_until([&] { return !left.take_report().empty(); });
  converge(left, right, 40);
  Service replacement(directory.path() + "/c", "a");
  converge(replacement, right, 40);
}

TEST_CASE("a standby keeps the samples that its primary has not stored") {
  const tests::TempDirectory directory;
  Service primary(directory.path() + "/a", "a");
  primary.add_sample({event(Kind::sample, "").at, 10s, {}});
  Service(directory.path() + "/b", "b").on_report(primary.take_report());
  CHECK(count_of(Service(directory.path() + "/b", "b"), Kind::sample) == 1);
}

TEST_CASE("a timeline without its disk answers from memory, and stores that later") {
  const tests::TempDirectory directory;
  const std::string path = directory.path() + "/timeline";
  std::ofstream(path) << "not a directory";
  {
    Service service(path, "a");
    service.add(event(Kind::role, "a"));
    CHECK(count_of(service, Kind::role) == 1);
    CHECK(service.query({}).value().complete_since.ms > 0);
    CHECK_FALSE(service.query({.until = Instant{1}}).has_value());
    CHECK_FALSE(service.problem().empty());
    std::filesystem::remove(path);
    repeat_until([&] { return service.problem().empty(); });
  }
  CHECK(count_of(Service(path, "a"), Kind::role) == 1);
}

TEST_CASE("a flood that waits for the disk displaces only its own oldest entries") {
  Service service("/dev/null/timeline", "a");
  service.add(event(Kind::role, "a"));
  for (int i = 0; i < 20'000; ++i) service.add(event(Kind::refused, std::to_string(i)));
  CHECK(count_of(service, Kind::role) == 1);
  CHECK(service.query({.subject = "0"}).value().entries.empty());
  CHECK(service.query({.subject = "19999"}).value().entries.size() == 1);
}
