#include "tests/bench/stats.hpp"

#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

struct NamedValue {
  std::string_view name;  // With the unit.
  double value;
};

std::string number(double value) {
  char text[32];
  const bool whole = value == static_cast<double>(static_cast<std::int64_t>(value));
  std::snprintf(text, sizeof text, whole ? "%.0f" : "%.3f", value);
  return text;
}

std::string print(const Settings& settings, const std::vector<NamedValue>& entries) {
  std::string text = settings.json ? "{\"scenario\": \"" + settings.scenario + "\""
                                   : "scenario: " + settings.scenario + "\n";
  for (const NamedValue& entry : entries) {
    const std::string name(entry.name);
    text += settings.json ? ", \"" + name + "\": " + number(entry.value)
                          : name + ": " + number(entry.value) + "\n";
  }
  return settings.json ? text + "}\n" : text;
}

double percentile_us(const std::vector<std::int64_t>& sorted_ns, double share) {
  if (sorted_ns.empty()) {
    return 0;
  }
  const auto last = static_cast<double>(sorted_ns.size() - 1);
  return static_cast<double>(sorted_ns[static_cast<std::size_t>(last * share)]) / 1000;
}

std::string proc_file(std::uint32_t pid, const char* name) {
  std::ifstream file("/proc/" + std::to_string(pid) + "/" + name);
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

// The kB behind `label`, in bytes; 0 when the label is not there.
std::int64_t labelled_bytes(const std::string& text, std::string_view label) {
  const std::size_t at = text.find(label);
  if (at == std::string::npos) {
    return 0;
  }
  std::istringstream words(text.substr(at + label.size()));
  std::int64_t size_kb = 0;
  words >> size_kb;
  return size_kb * 1024;
}

double seconds_of(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

}  // namespace

std::int64_t monotonic_ns() {
  timespec now = {};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

Result<CpuTime> cpu_time_of(std::uint32_t pid) {
  if (pid == 0) {
    return CpuTime{};
  }
  const std::string text = proc_file(pid, "stat");
  // Field 2, the name, ends at the last ')'; utime is field 14.
  const std::size_t name_end = text.rfind(')');
  if (name_end == std::string::npos) {
    return failure("There is no process " + std::to_string(pid) + " to measure.");
  }
  std::istringstream words(text.substr(name_end + 1));
  std::string skipped;
  for (int field = 3; field < 14; ++field) {
    words >> skipped;
  }
  double user_ticks = 0;
  words >> user_ticks;
  const auto ticks_per_s = static_cast<double>(::sysconf(_SC_CLK_TCK));
  // A tick is a seventh of what a slow load uses in a second. The sum comes from a finer clock.
  clockid_t clock{};
  timespec all{};
  if (::clock_getcpuclockid(static_cast<pid_t>(pid), &clock) != 0 ||
      ::clock_gettime(clock, &all) != 0)
    return failure("The CPU time of process " + std::to_string(pid) + " cannot be read.");
  const double user_s = user_ticks / ticks_per_s;
  return CpuTime{user_s,
                 static_cast<double>(all.tv_sec) + static_cast<double>(all.tv_nsec) / 1e9 - user_s};
}

CpuTime cpu_time_of_load() {
  rusage usage = {};
  ::getrusage(RUSAGE_SELF, &usage);
  return {seconds_of(usage.ru_utime), seconds_of(usage.ru_stime)};
}

Result<DiskUse> disk_use(const Settings& settings) {
  DiskUse use;
  if (settings.syncs.empty()) return use;
  std::ifstream counter(settings.syncs, std::ios::binary);
  if (!counter.read(reinterpret_cast<char*>(&use.syncs), sizeof use.syncs))
    return failure("--syncs is '" + settings.syncs + "'; it must be a file of 8 bytes.");
  struct stat directory = {};
  ::stat(settings.dir.c_str(), &directory);
  std::ifstream device("/sys/dev/block/" + std::to_string(major(directory.st_dev)) + ":" +
                       std::to_string(minor(directory.st_dev)) + "/stat");
  std::uint64_t sectors = 0;  // The seventh field counts the sectors written.
  for (int field = 0; field < 7; ++field) device >> sectors;
  if (!device) return failure("--dir is '" + settings.dir + "'; it must be on a block device.");
  use.written_bytes = sectors * 512;
  return use;
}

Result<Memory> memory_of(std::uint32_t pid) {
  const std::string text = proc_file(pid, "smaps_rollup");
  if (text.empty()) {
    return failure("The memory of process " + std::to_string(pid) + " cannot be read.");
  }
  return Memory{labelled_bytes(text, "\nRss:"), labelled_bytes(text, "\nPss:"),
                labelled_bytes(text, "\nPrivate_Dirty:")};
}

CpuTime operator-(const CpuTime& after, const CpuTime& before) {
  return {after.user_s - before.user_s, after.system_s - before.system_s};
}

std::string report(const Settings& settings, TrafficStats stats) {
  std::vector<std::int64_t>& latencies = stats.latencies_ns;
  std::sort(latencies.begin(), latencies.end());
  const auto sent = static_cast<double>(stats.sent_count);
  const auto delivered = static_cast<double>(stats.delivered_count);
  const double elapsed_s = std::max(stats.elapsed_s, 1e-9);  // 0: nothing ever moved.
  const double us_per_message = delivered > 0 ? 1e6 / delivered : 0;
  const double broker_s = stats.broker.user_s + stats.broker.system_s;
  const double load_s = stats.load.user_s + stats.load.system_s;
  std::vector<NamedValue> lines = {
      {"elapsed_s", elapsed_s},
      {"sent_per_s", sent / elapsed_s},
      {"delivered_per_s", delivered / elapsed_s},
      {"delivered", delivered},
      {"broker_user_us_per_message", stats.broker.user_s * us_per_message},
      {"broker_system_us_per_message", stats.broker.system_s * us_per_message},
      {"broker_cpu_us_per_message", broker_s * us_per_message},
      {"broker_busy_percent", 100 * broker_s / elapsed_s},
      {"load_busy_percent", 100 * load_s / elapsed_s},
      {"lost", static_cast<double>(stats.lost_count)},
      {"repeated", static_cast<double>(stats.repeated_count)},
      {"unacknowledged", static_cast<double>(stats.unacknowledged_count)},
  };
  if (sent > 0) lines.push_back({"broker_cpu_us_per_sent", broker_s * 1e6 / sent});
  if (sent > 0 && !settings.syncs.empty()) {
    lines.push_back({"syncs_per_sent", static_cast<double>(stats.disk.syncs) / sent});
    lines.push_back({"disk_bytes_per_sent", static_cast<double>(stats.disk.written_bytes) / sent});
  }
  if (!stats.pubacks_ns.empty()) {
    std::sort(stats.pubacks_ns.begin(), stats.pubacks_ns.end());
    lines.push_back({"puback_p50_us", percentile_us(stats.pubacks_ns, 0.5)});
    lines.push_back({"puback_p90_us", percentile_us(stats.pubacks_ns, 0.9)});
    lines.push_back({"puback_p99_us", percentile_us(stats.pubacks_ns, 0.99)});
  }
  if (!latencies.empty()) {
    lines.push_back({"latency_p50_us", percentile_us(latencies, 0.5)});
    lines.push_back({"latency_p99_us", percentile_us(latencies, 0.99)});
    lines.push_back({"latency_p999_us", percentile_us(latencies, 0.999)});
    lines.push_back({"latency_max_us", percentile_us(latencies, 1)});
  }
  return print(settings, lines);
}

std::string report(const Settings& settings, const IdleStats& stats) {
  const auto each = [&](auto field) {
    return static_cast<double>(stats.after.*field - stats.before.*field) / stats.connections;
  };
  return print(settings, {
                             {"connections", static_cast<double>(stats.connections)},
                             {"connected_per_s", stats.connections / stats.elapsed_s},
                             {"rss_bytes_per_connection", each(&Memory::rss_bytes)},
                             {"pss_bytes_per_connection", each(&Memory::pss_bytes)},
                             {"dirty_bytes_per_connection", each(&Memory::private_dirty_bytes)},
                         });
}

std::string report(const Settings& settings, const RecoveryStats& stats) {
  return print(settings, {
                             {"make_s", stats.make_s},
                             {"open_s", stats.open_s},
                             {"recover_s", stats.recover_s},
                             {"start_s", stats.open_s + stats.recover_s},
                             {"disk_bytes", static_cast<double>(stats.disk_bytes)},
                             {"memory_bytes", static_cast<double>(stats.memory_bytes)},
                             {"rows", static_cast<double>(stats.rows)},
                             {"records", static_cast<double>(stats.records)},
                         });
}

std::string report(const Settings& settings, const CrowdStats& stats) {
  return print(settings, {
                             {"clients", static_cast<double>(stats.clients)},
                             {"lost", static_cast<double>(stats.lost)},
                             {"not_back", static_cast<double>(stats.not_back)},
                             {"first_back_s", stats.first_back_s},
                             {"half_back_s", stats.half_back_s},
                             {"back_s", stats.back_s},
                             {"dashboards_s", stats.dashboards_s},
                             {"tries", static_cast<double>(stats.tries)},
                             {"thrown_out", static_cast<double>(stats.thrown_out)},
                             {"wills", static_cast<double>(stats.wills)},
                             {"wills_false", static_cast<double>(stats.wills_false)},
                             {"wills_repeated", static_cast<double>(stats.wills_repeated)},
                         });
}

std::string report(const Settings& settings, const BacklogStats& stats) {
  return print(settings, {
                             {"publish_s", stats.publish_s},
                             {"fetch_s", stats.fetch_s},
                             {"rss_queued_max", static_cast<double>(stats.rss_queued_max)},
                             {"rss_drained_max", static_cast<double>(stats.rss_drained_max)},
                             {"received", static_cast<double>(stats.received)},
                             {"lost", static_cast<double>(stats.lost)},
                             {"repeated", static_cast<double>(stats.repeated)},
                         });
}

std::string report(const Settings& settings, CommitStats stats) {
  std::sort(stats.sync_ns.begin(), stats.sync_ns.end());
  std::sort(stats.puback_ns.begin(), stats.puback_ns.end());
  const double sync_us = percentile_us(stats.sync_ns, 0.5);
  const double puback_us = percentile_us(stats.puback_ns, 0.5);
  return print(settings, {
                             {"fdatasync_p50_us", sync_us},
                             {"fdatasync_p99_us", percentile_us(stats.sync_ns, 0.99)},
                             {"puback_p50_us", puback_us},
                             {"puback_p99_us", percentile_us(stats.puback_ns, 0.99)},
                             {"p50_ratio", sync_us > 0 ? puback_us / sync_us : 0},
                         });
}

}  // namespace tandemq
