// LogReceiver: what a Standby wants, carried out: its records and table changes to the writer, its
// frames over the link to the primary, its demands on the disk. It decides nothing.
//
// A change that cannot be made to a State in memory restarts the node: a tail that is cut off, an
// snapshot that was taken. The next one recovers from what is on the disk then.
// Owned by PairLinks; core thread, as long as this node follows.
#pragma once

#include "base/time.hpp"
#include "core/clock.hpp"
#include "core/committer.hpp"
#include "core/data.hpp"
#include "core/log.hpp"
#include "core/standby.hpp"
#include "failover/pair_controller.hpp"
#include "pair/node_parts.hpp"
#include "pair/peer_connector.hpp"
#include "pair/snapshot_receiver.hpp"
#include "replication/client_tuples.hpp"
#include "replication/node_file.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <asio/steady_timer.hpp>

namespace tandemq {

class PairService;

class LogReceiver {
 public:
  LogReceiver(const NodeParts& node, failover::PairController& controller, PairService& pair);
  ~LogReceiver();

  [[nodiscard]] bool wants_link() const;
  void attach_link(PeerConnector::Link link, Hello&& hello);  // See PairController::make_hello().
  void set_disk_low(bool low);
  // While the disk is late, this node opens no link, and notes only in memory that it is outdated.
  void set_disk_late(bool late);
  // The primary has said on another path that it goes on alone. True: this node has noted that.
  bool mark_outdated();
  // The operator wants this node to lead: the primary is asked. The error says why it cannot be.
  Result<void> request_switchover();
  void decline(const std::string& reason);  // Declines the offer of the lead, if its link is open.
  // The link stays open, and is the caller's: nothing is followed any more.
  [[nodiscard]] PeerConnector::Link release_link();
  // Before a promotion or the end: the link is closed, all that was received is on the disk, and
  // the State stands at the Standby's end().
  void stop();

  [[nodiscard]] Standby& standby() { return standby_; }
  [[nodiscard]] const Standby& standby() const { return standby_; }
  [[nodiscard]] bool has_link() const { return link_ != nullptr; }
  // When the primary was noticed last: by what it has sent, or by the end of its connection, which
  // its kernel reports when the process dies. Zero: never.
  [[nodiscard]] Instant last_contact() const {
    return std::max(standby_.last_frame_at(), closed_at_);
  }
  // See PeerLink::silence(). Only with a link.
  [[nodiscard]] Milliseconds silence() const { return link_->silence(); }
  // Why it does not take what the primary has; empty: it does.
  [[nodiscard]] const std::string& sync_error() const { return sync_error_; }
  // Returns true while this node stays away from its primary because of trouble().
  [[nodiscard]] bool is_paused() const { return clock_.now() < retry_sync_at_; }
  [[nodiscard]] const std::string& peer() const { return peer_; }
  // Of the primary that is followed, or was.
  [[nodiscard]] const ClientMirror& clients() const { return clients_; }
  struct Snapshot {
    SnapshotBegin begin;
    SnapshotProgress progress;
    Instant began_at;
  };
  [[nodiscard]] const std::optional<Snapshot>& snapshot() const { return snapshot_; }

 private:
  void drain();
  void execute(StandbyAction&& demand);
  Result<void> export_tail(Lsn from, const Position& end);
  void save_then(const std::function<Result<void>()>& save, const std::function<void()>& discard);
  [[nodiscard]] std::function<Result<void>()> store_saver() const;
  Result<void> save_damaged_tail();
  bool has_room(const SnapshotBegin& snapshot);
  void execute(const CutTail& cut);
  void execute(const StartSnapshot& start);
  void execute(const HangUp& hang_up);
  void require(const Result<void>& written);
  void note_outdated();
  void note_in_sync();
  void on_sync_failed(const std::string& reason);
  void on_installed(const Position& at);
  void send_frames();
  void drop_link(const std::string& reason);
  void set_timer();
  // To the core thread, as long as this object works.
  void post(std::function<void()> work);

  const NodeParts& node_;
  const Clock& clock_;
  const Config config_;
  Data& data_;
  NodeFile& file_;
  failover::PairController& controller_;
  std::shared_ptr<spdlog::logger> log_;
  PairService& pair_;
  Standby standby_;
  PeerConnector::Link link_;
  std::string peer_;
  ClientMirror clients_;
  std::string last_close_reason_;  // Why the last link was closed.
  std::string sync_error_;
  Instant closed_at_;      // The last link, by the primary.
  Instant retry_sync_at_;  // The earliest retry of a full sync that had no room or has failed.
  bool sync_failed_ = false;
  bool stopped_ = false;
  bool disk_low_ = false;
  bool disk_late_ = false;
  bool outdated_unwritten_ = false;  // To node.state, when the disk responds again.
  bool offered_ = false;             // On this link, that this node leads.
  std::optional<Snapshot> snapshot_;
  asio::steady_timer timer_;
  Instant timer_at_ = Instant::never();
  // The last ones: their threads call what stands above.
  std::optional<SnapshotReceiver> receiver_;
  Committer committer_;
};

}  // namespace tandemq
