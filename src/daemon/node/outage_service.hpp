// OutageService writes this node's role changes and outages to the timeline, and stores what the
// OutageWatch needs after a restart. Both files consist of blocks with a checksum:
//
//   data.dir/probe    the ServiceMark. DiskGuard writes this file at each tick and syncs it every
//                     five seconds anyway. Only a mark that jumps causes a further sync.
//   data.dir/roster   the changes of the Roster, without a sync.
//
// Owned by serve(), because it outlives each Node; core thread.
#pragma once

#include "base/time.hpp"
#include "daemon/node/outage_watch.hpp"
#include "failover/role_event.hpp"
#include "server/core/disk_guard.hpp"
#include "server/core/log.hpp"
#include "storage/timeline/service.hpp"

#include <atomic>
#include <cstddef>
#include <string>

namespace tandemq {

class OutageService {
 public:
  // Reads the files, and moves the role.events of an earlier version into the timeline. Call it
  // after record_membership(), which needs that file. `exit` is how the previous process has ended.
  OutageService(const Config& config, OutageCause exit, timeline::Service& entries, Logger& log);

  [[nodiscard]] OutageWatch& watch() { return watch_; }
  [[nodiscard]] failover::RoleHistory& history() { return history_; }
  // Passes the entries of the watch to the timeline.
  void flush();
  // Queues the changes of the roster for the disk, and returns the content of data.dir/probe.
  std::string save(DiskGuard& disk);
  // Returns a sentence if data.dir/roster cannot be written, and otherwise "".
  [[nodiscard]] std::string problem() const;
  // Records whether the network interface of the virtual IP has a carrier; never() if it has.
  void note_carrier(Instant gone_at, Instant now);
  // Records an orderly exit, and waits for the disk. No DiskGuard may exist any more.
  void close(Instant now);

 private:
  void import_role_events();
  void add(timeline::Entry entry);
  DiskGuard::Job take_roster_write();

  const std::string directory_;
  const std::string node_;
  timeline::Service& timeline_;
  Logger& log_;
  OutageWatch watch_;
  failover::RoleHistory history_;
  ServiceMark saved_mark_;  // As of the last save().
  bool has_carrier_ = true;
  std::size_t listed_bytes_ = 0;         // The size of data.dir/roster when it was complete.
  std::size_t appended_bytes_ = 0;       // The growth of that file since.
  std::atomic<bool> has_failed_{false};  // Whether a failed write has left that file stale.
};

}  // namespace tandemq
