// SiteFeed: sends the log to a follower at another site. It reads records and snapshots from the
// store, on a thread that the core never waits for. Only committed records are sent, so a follower
// never has a record that the pair takes back. No commit waits for a follower.
//
// It speaks the protocol of a standby, and core/standby is the other side. A request for the lead
// is passed on to SiteHandover. There is one for each follower. It outlives the link for ten
// minutes, so that a full sync goes on where the link broke. Never reads a clock. Pure over the
// Store; one thread.
#pragma once

#include "base/time.hpp"
#include "replication/feed_source.hpp"
#include "replication/protocol.hpp"
#include "replication/site_handover.hpp"
#include "store/store.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

class SiteFeed {
 public:
  // The term that this node leads in, and those before it.
  struct Lead {
    Term term;
    TermHistory terms;
    std::uint64_t seed = 0;                   // Of the numbers of snapshots.
    std::uint64_t full_sync_bytes_per_s = 0;  // 0: no limit.
  };
  struct Status {
    bool connected = false;
    // It has received everything that was committed when it connected, so it may be promoted.
    bool in_sync = false;
    bool takes_snapshot = false;
    Lsn received = 0;              // The end of its log, as far as it has said.
    Instant last_frame_at;         // Zero: never.
    std::uint64_t newer_term = 0;  // It leads in this one: an operator has promoted it. 0: no.
  };

  struct Lag {  // What is committed and not there.
    std::uint64_t records = 0;
    std::uint64_t bytes = 0;  // About.
    Milliseconds age{};       // The age of the oldest of them.
  };

  SiteFeed(const Store& store, Lead lead);

  void connected(const Hello& hello, Lsn committed, Instant now);
  void on_frame(const Frame& frame, Instant now);
  void disconnected(Instant now);
  // Now and then, and when more is committed: sends what the follower can take.
  void advance(Lsn committed, Instant now);

  // Sends a message of SiteHandover, unless the link on which the follower has asked is gone.
  void send(const HandOver& message);

  [[nodiscard]] std::vector<HandoverUpdate> take_updates() { return std::exchange(updates_, {}); }
  [[nodiscard]] std::vector<Frame> take_frames() { return std::exchange(frames_, {}); }
  // The link is to be closed, after the frames: why, for the log.
  [[nodiscard]] std::optional<std::string> take_hang_up() {
    return std::exchange(hang_up_, std::nullopt);
  }

  [[nodiscard]] const Status& status() const { return status_; }
  [[nodiscard]] Lag lag(Instant now) const;  // Reads a record.
  // The first record that is needed. The log is kept up to replication.log_keep_bytes plus an
  // allowance.
  [[nodiscard]] Lsn needed_from() const;
  [[nodiscard]] std::uint64_t log_allowance() const { return holds_log_ ? snapshot_.bytes : 0; }
  // Nothing is kept for it any more.
  [[nodiscard]] bool is_forgotten(Instant now) const;

 private:
  enum class Phase : std::uint8_t { absent, snapshot, streaming };
  struct Sent {
    Lsn last = 0;
    std::uint64_t bytes = 0;
  };

  void begin(const Hello& hello);
  [[nodiscard]] Result<bool> continues(const Hello& hello) const;
  void welcome(Welcome::Method method, Lsn lsn);
  void refuse(Refused::Why why, const std::string& text);
  void begin_snapshot(const Hello& hello, Lsn fork);
  void send_snapshot(Instant now);
  void send_records();
  void on(const Durable& durable);
  void on(const HandOver& message);
  void hang_up(std::string why) { hang_up_ = std::move(why); }
  void drop_snapshot();

  const Store& store_;
  const Lead lead_;
  FeedSource source_;
  Status status_;
  Phase phase_ = Phase::absent;
  Lsn committed_ = 0;
  Lsn in_sync_at_ = 0;  // What was committed when it connected.

  Lsn next_ = 0;           // The next record to send.
  Lsn unreadable_at_ = 0;  // A follower that needs this record gets a snapshot. 0: none.
  std::deque<Sent> sent_;  // And not received, frame by frame.
  std::uint64_t unreceived_bytes_ = 0;
  Instant pinged_at_;
  std::uint64_t pings_ = 0;
  Instant absent_since_;

  SnapshotBegin snapshot_;      // The last one.
  bool snapshot_open_ = false;  // A snapshot is held for it.
  bool snapshot_sent_ = false;
  bool holds_log_ = false;            // What is behind the snapshot is still needed.
  std::deque<std::uint64_t> pieces_;  // Rows up to the end of each piece that is not taken.
  std::uint64_t snapshot_rows_ = 0;
  Instant snapshot_next_at_;

  bool asked_to_lead_ = false;  // On the present link.
  std::vector<HandoverUpdate> updates_;
  std::vector<Frame> frames_;
  std::optional<std::string> hang_up_;
};

}  // namespace tandemq
