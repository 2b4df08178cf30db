// ProblemLog: looks for problems about every half a second, and writes a line in the log when one
// begins and one when it is over; also when a limit is reached and when a queue fills up.
// Owned by node; core thread.
#pragma once

#include "base/time.hpp"
#include "broker/context.hpp"
#include "core/commit_timings.hpp"
#include "diagnostics/problem_watch.hpp"
#include "net/net_stats.hpp"
#include "node/backup_watch.hpp"
#include "node/limit_log.hpp"
#include "pair/node_status.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace tandemq {

class ProblemLog {
 public:
  using Write = std::function<void(const std::string&)>;

  ProblemLog(Write warn, Write inform)
      : warn_(std::move(warn)), inform_(std::move(inform)), limits_(warn_) {}

  void poll(BrokerContext& context, const CommitTimings& timings, Instant now);
  // Polled in either role.
  BackupWatch& backups() { return backups_; }
  [[nodiscard]] const BackupWatch& backups() const { return backups_; }

 private:
  void check_commit_times(BrokerContext& context, const CommitTimings& timings, Instant now);
  void log_sparkplug(const BrokerContext& context, Instant now);
  void report(const std::vector<Problems::Update>& news);

  const Write warn_;
  const Write inform_;
  LimitLog limits_;
  ProblemWatch watch_;
  BackupWatch backups_;
  struct Sums {
    std::uint64_t commits = 0;
    std::uint64_t commit_ns = 0;
    std::uint64_t fsyncs = 0;
    std::uint64_t fsync_ns = 0;
  };
  Sums before_;
  Instant commits_at_;          // Looked at last.
  Instant summarised_term_at_;  // Telemetry::started_at when log_sparkplug() wrote its line.
};

// The next functions are called about every half a second.
// The disk of data.dir is nearly full.
void note_disk(Problems& problems, const Config& config, Instant now);
// `damage` is the sentence of the store's DamageReport; an empty one ends the problem.
void note_damage(Problems& problems, const Config& config, const std::string& damage, Instant now);
// What a node waits for that does not lead; see failover::wait_reason().
void note_waiting(Problems& problems, const std::string& node, const std::string& waits,
                  Instant now);
// A problem of a node that lasts while `detail` is not empty.
void note_condition(Problems& problems, ProblemKind kind, const std::string& node,
                    const std::string& detail, Instant now);
// Whether a certificate has expired, or should have been renewed by now.
void note_certificates(Problems& problems, const std::vector<CertificateStats>& certificates,
                       Instant now);
// Whether bridge.file differs from the bridges in force.
void note_bridge_file(Problems& problems, const Config& config, bool differs, Instant now);
// Whether clients reach `node`, the other node could take over, and the followers are there.
void note_nodes(Problems& problems, const std::string& node, const PairStatus& pair, Instant now);
// Ends the problems of admin.http on a node that does not lead, where look() is not called.
void expire_http_problems(Problems& problems, Instant now);
// "old-laptop: Its queue is full: ... Connect it again, ..."
std::string line_of(const Problem& problem);

}  // namespace tandemq
