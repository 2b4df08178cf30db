// CrashRecord: finds out at startup whether the previous process ended in order, and reports it if
// not. The file data.dir/running exists while the broker runs, and afterwards only if something is
// left to report. It has three lines, each of which may be empty:
//
//   the boot id of the running process | cause() | the time of a crash that may have cut the log
//
// The last line stays until the nodes are in sync again. Acknowledged messages are in doubt only if
// both have one by then, or if a node that has one leads without its peer. Owned by serve(),
// because it outlives each Node; core thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "broker/telemetry/problems.hpp"
#include "config/config.hpp"
#include "daemon/node/outage_watch.hpp"
#include "replication/node_state.hpp"

#include <optional>
#include <string>

namespace tandemq {

class CrashRecord {
 public:
  static constexpr Milliseconds kReportedFor = 1h;
  static constexpr Milliseconds kPeerAwaitedFor = 5s;  // A running peer connects much sooner.

  // The peer's node.id and its report().
  struct Peer {
    std::string node;
    std::string report;
    bool in_sync = false;
  };

  // Reads the file. `role` is the one in node.state, and `boot` the current boot id. `exit` is
  // "$SERVICE_RESULT $EXIT_STATUS" of the service's last process in this boot, or empty.
  CrashRecord(const Config& config, NodeState::Role role, std::string boot, std::string_view exit);

  // Writes or removes the file, durably. A copy of the record may do so on another thread.
  Result<void> save() const;
  // Records an orderly exit. After a start that has failed, the next one reports the crash.
  Result<void> close(bool has_run);

  // Returns when and how the previous process ended, or "" if that is no longer a problem.
  [[nodiscard]] const std::string& cause() const { return cause_; }
  [[nodiscard]] OutageCause exit_cause() const { return exit_cause_; }
  [[nodiscard]] std::string report() const { return cause_ + "\n" + log_cut_at_; }
  // Records or ends the problems unclean_start and possible_loss. `peer` is empty while none is
  // connected. Returns whether save() is due.
  bool poll(Problems& problems, bool leads, const std::optional<Peer>& peer, Instant now);

 private:
  const Config& config_;
  std::string path_;
  std::string boot_;
  std::string cause_;
  OutageCause exit_cause_ = OutageCause::crash;  // Applies only if that process left no cause.
  std::string log_cut_at_;
  Instant first_poll_at_ = Instant::never();
  Instant alone_since_ = Instant::never();  // Never: this node does not lead, or has its peer.
};

}  // namespace tandemq
