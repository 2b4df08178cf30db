// Trials of the timeline's size, with simulated time. They run at a hundredth of their size and
// limits. With TANDEMQ_SIM_FULL_TIMELINE, they run in full, print their figures and time queries.
#include "base/os/files.hpp"
#include "storage/timeline/database.hpp"
#include "storage/timeline/recorder.hpp"
#include "tests/unit/storage/timeline/scratch_directory.hpp"
#include "tests/unit/storage/timeline/take_entries.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::timeline;

namespace {

constexpr Instant kStart{1'800'000'000'000};

struct Trial {
  void record(Kind kind, std::int64_t device) {
    recorder.add({.at = now,
                  .kind = kind,
                  .subject = fmt::format("plant-device-{}", device),
                  .topic = kind == Kind::dropped ? fmt::format("plant/line/{}/value", device) : "",
                  .code = "a_typical_code",
                  .text = std::string(80, 't'),
                  .data = std::string(40, 'd')});
  }

  // Writes like the Service, which stores the samples of 30 seconds as one entry.
  void pass(Milliseconds time) {
    now += time;
    std::vector<Entry> entries = take_entries(recorder);
    if ((now - kStart) % 30s == 0ms)
      entries.push_back({.at = now, .kind = Kind::sample, .data = std::string(170, 's')});
    for (Entry& entry : entries) entry.node = "broker-a";
    REQUIRE(database.append(entries, now).has_value());
    peak_bytes = std::max(peak_bytes, directory_bytes(directory.path()));
    REQUIRE(peak_bytes <= limits.bytes);
  }

  Page query(std::string_view title, const Query& selection) {
    const auto began = std::chrono::steady_clock::now();
    Page page = database.query(selection).value();
    const auto took_ms = (std::chrono::steady_clock::now() - began) / 1ms;
    if (!is_full) return page;
    fmt::print("{}: {} entries in {} ms; at most {} bytes on disk\n", title, page.entries.size(),
               took_ms, peak_bytes);
    if (selection.subject) CHECK(took_ms < 1'000);
    return page;
  }

  bool is_full = std::getenv("TANDEMQ_SIM_FULL_TIMELINE") != nullptr;
  unsigned scale = is_full ? 1 : 100;
  Limits limits{Limits().age / scale, Limits().bytes / scale};
  tests::ScratchDirectory directory{is_full};
  timeline::Database database{directory.path(), limits};
  Recorder recorder;
  Instant now = kStart;
  std::uint64_t peak_bytes = 0;
};

// Returns the bytes that this thread has passed to write() and its relatives.
std::uint64_t written_bytes() {
  const std::string counters = read_file("/proc/thread-self/io").value();
  return std::stoull(counters.substr(counters.find("wchar:") + 6));
}

}  // namespace

// A delivered message leaves no entry. Here, one of each minute's 1,800 messages is dropped, and
// each device reconnects every five hours.
TEST_CASE("the timeline holds all of a month with 300 devices and 30 messages a second") {
  Trial trial;
  std::size_t of_device = 0;
  for (std::int64_t minute = 0; minute < trial.limits.age / 1min; ++minute) {
    for (const Kind kind : {Kind::disconnected, Kind::dropped, Kind::connected})
      trial.record(kind, minute % 300);
    if (minute % 300 == 7) of_device += 3;
    trial.pass(30s);
    trial.pass(30s);
  }
  const Page page = trial.query("Month, one device", {.subject = "plant-device-7"});
  CHECK(page.entries.size() == of_device);
  CHECK(page.complete_since == kStart);
  CHECK(trial.query("Month, one topic", {.topic = "plant/+/7/#"}).entries.size() == of_device / 3);
  CHECK(trial.query("Month, all devices", {.newest_of_each = true}).entries.size() == 900);
  CHECK(
      trial.query("Month, samples", {.kinds = {Kind::sample}, .limit = SIZE_MAX}).complete_since ==
      kStart);
}

TEST_CASE("the timeline keeps a failover while 19,000 devices reconnect every 45 s for an hour") {
  Trial trial;
  const std::int64_t devices = 19'000 / trial.scale;
  for (const Kind kind : {Kind::role, Kind::outage, Kind::disconnected})
    trial.record(kind, devices);
  for (int second = 0; second < (trial.is_full ? 3'600 : 600); ++second) {
    for (std::int64_t device = second % 45; device < devices; device += 45)
      for (const Kind kind : {Kind::disconnected, Kind::connected}) trial.record(kind, device);
    trial.pass(1s);
  }
  CHECK(trial.query("Flood, failover", {.kinds = {Kind::role, Kind::outage}}).entries.size() == 2);
  CHECK(trial.query("Flood, quiet device", {.subject = fmt::format("plant-device-{}", devices)})
            .entries.size() == 3);
  const Page page = trial.query("Flood, one device", {.subject = "plant-device-7"});
  REQUIRE_FALSE(page.entries.empty());
  CHECK(page.entries.back().at >= trial.now - 45s);
  CHECK(page.complete_since > kStart);
  CHECK(trial
            .query("Flood, all devices",
                   {.kinds = {Kind::connected}, .limit = SIZE_MAX, .newest_of_each = true})
            .entries.size() == 19'000 / trial.scale);
}

TEST_CASE("the timeline of an idle node writes less than 50 MB a day") {
  Trial trial;
  trial.database.set_limits({.age = trial.limits.age});
  trial.limits.bytes = Limits().bytes;
  while (trial.now < kStart + trial.limits.age) trial.pass(30s);
  const std::uint64_t before = written_bytes();
  const unsigned minutes = trial.is_full ? 1'440 : 60;
  for (unsigned half = 0; half < 2 * minutes; ++half) trial.pass(30s);
  // The kernel writes whole pages, which adds one to each of a minute's two commits.
  const std::uint64_t daily = ((written_bytes() - before) / minutes + 8'192) * 1'440;
  if (trial.is_full) fmt::print("Idle: {} bytes written in a day\n", daily);
  CHECK(daily < 50'000'000);
}
