// LogReceiver: performs the I/O for a Standby, which makes all the decisions. It passes records and
// table changes to the Committer, sends frames to the primary, and executes the Standby's actions.
//
// Two changes cannot be applied to a State in memory: truncating a diverged log tail, and
// installing a snapshot. After either, the node restarts and recovers from the disk.
// Owned by PairLinks; core thread, until this node becomes the primary.
#pragma once

#include "base/os/worker_thread.hpp"
#include "base/time.hpp"
#include "failover/pair_controller.hpp"
#include "replication/client_tuples.hpp"
#include "replication/node_file.hpp"
#include "server/core/clock.hpp"
#include "server/core/committer.hpp"
#include "server/core/data.hpp"
#include "server/core/log.hpp"
#include "server/core/standby.hpp"
#include "server/core/time_slice.hpp"
#include "server/pair/node_parts.hpp"
#include "server/pair/peer_connector.hpp"
#include "server/pair/snapshot_receiver.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <asio/steady_timer.hpp>

namespace tandemq {

class PairService;

class LogReceiver {
 public:
  LogReceiver(const NodeParts& node, failover::PairController& controller, PairService& pair);
  ~LogReceiver();

  // Returns whether this node has no link, and is ready to follow over a new one.
  [[nodiscard]] bool wants_link() const;
  // Starts to follow the primary over `link`, by sending `hello` (PairController::make_hello()).
  void attach_link(PeerConnector::Link link, Hello&& hello);
  // Sets whether the disk is slow to respond. While it is, this node opens no link, and records
  // only in memory that it is outdated.
  void set_disk_late(bool late);
  // Brings the State up to the end of the log. See Standby::apply_deferred().
  bool apply_deferred();
  // Asks the store to free disk space, in the background.
  void reclaim() {
    if (!stopped_) committer_.reclaim();
  }
  // Marks this standby as outdated, because the primary's heartbeats say that it continues alone.
  // Returns false if this node has stopped following.
  bool mark_outdated();
  // Asks the primary to hand over to this node. Fails if this node is not following a primary.
  Result<void> request_switchover();
  // Declines the primary's offer to hand over, if the link of that offer is still open.
  void decline(const std::string& reason);
  // Sends this node's status to the primary if it is due, but no acknowledgement.
  void send_status();
  // Stops following, and returns the link without closing it; null if there is none.
  [[nodiscard]] PeerConnector::Link release_link();
  // Closes the link, and writes all received records to disk. The State is then at the Standby's
  // end(). Called before a promotion and at shutdown.
  void stop();

  [[nodiscard]] Standby& standby() { return standby_; }
  [[nodiscard]] const Standby& standby() const { return standby_; }
  [[nodiscard]] bool has_link() const { return link_ != nullptr; }
  // Returns the link once the primary has welcomed this node, and otherwise null.
  [[nodiscard]] PeerLink* welcomed_link() const {
    return standby_.phase() == Standby::Phase::greeting ? nullptr : link_.get();
  }
  struct Contact {
    Instant at{};             // Zero if this run has followed no primary.
    bool was_closed = false;  // The primary's end closed then, as it does when the process dies.
  };
  // Returns the last sign of a primary. The frames of a peer that does not lead are none.
  [[nodiscard]] Contact last_contact() const {
    return is_welcome_ ? Contact{standby_.last_frame_at()} : earlier_contact_;
  }
  // Returns the time since the last bytes from the primary, or 0 while some are unread. Requires a
  // link.
  [[nodiscard]] Milliseconds silence() const { return link_->silence(); }
  // Returns why this node cannot sync with the primary; empty if it can.
  [[nodiscard]] const std::string& sync_error() const { return sync_error_; }
  // Returns true while this node stays disconnected from its primary because of sync_error(), or
  // saves the data that the primary lacks.
  [[nodiscard]] bool is_paused() const { return clock_.now() < retry_sync_at_; }
  [[nodiscard]] const std::string& peer() const { return peer_; }
  // Returns the client connections of the current or the last primary.
  [[nodiscard]] const ClientMirror& clients() const { return clients_; }
  struct Snapshot {
    SnapshotBegin begin;
    SnapshotProgress progress;
    Instant began_at;
  };
  // Returns the full sync that is under way, if any.
  [[nodiscard]] const std::optional<Snapshot>& snapshot() const { return snapshot_; }

 private:
  using CommitReport = std::pair<Term, std::string>;

  void append_records();
  void drain();
  void send_frames();
  void execute(StandbyAction&& demand);
  Result<void> export_tail(Lsn fork, Term term_seen);
  void forget_export();
  void save_then(const std::function<Result<void>()>& save, const std::function<void()>& discard);
  [[nodiscard]] std::function<Result<void>()> store_saver() const;
  Result<void> save_damaged_tail(const NodeState& state);
  bool has_room(const SnapshotBegin& snapshot);
  void execute(const CutTail& cut);
  void execute(const StartSnapshot& start);
  void execute(const HangUp& hang_up);
  void require(const Result<void>& written);
  void note_outdated();
  void note_in_sync();
  void note_commit_report();
  void on_sync_failed(const std::string& reason);
  void on_installed(const Position& at);
  void drop_link(const std::string& reason);
  void set_timer();
  // Runs `work` on the core thread and then drain(), unless stop() has been called.
  void post(std::function<void()> work);

  const NodeParts& node_;
  const Clock& clock_;
  const Config config_;
  Data& data_;
  NodeFile& file_;
  failover::PairController& controller_;
  std::shared_ptr<Logger> log_;
  PairService& pair_;
  TimeSlice slice_;
  Standby standby_;
  PeerConnector::Link link_;
  std::string peer_;
  std::string exported_;  // The name of the last export_tail(). Written by the thread `saver_`.
  ClientMirror clients_;
  std::string last_close_reason_;  // The reason why the last link was closed.
  std::string sync_error_;
  // The arguments of the last note_following(). Only the DiskGuard's thread uses them.
  const std::shared_ptr<CommitReport> noted_report_ = std::make_shared<CommitReport>();
  Contact earlier_contact_;
  bool is_welcome_ = false;  // Whether the last frame of standby_ came from a primary.
  Instant retry_sync_at_;    // The earliest retry of a full sync that lacked space or failed.
  bool sync_failed_ = false;
  bool stopped_ = false;
  bool disk_late_ = false;
  bool outdated_unwritten_ = false;  // Whether node.state must be updated when that is possible.
  bool offered_ = false;             // Whether the primary has offered a handover on this link.
  std::optional<Snapshot> snapshot_;
  asio::steady_timer timer_;
  Instant timer_at_ = Instant::never();
  // Declared last, because their threads use the members above.
  std::optional<SnapshotReceiver> receiver_;
  Committer committer_;
  WorkerThread saver_;  // See save_then().
};

}  // namespace tandemq
