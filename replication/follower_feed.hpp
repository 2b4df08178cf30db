// FollowerFeed: sends the log to one follower at another site. It reads records and snapshots from
// the Store, on a thread that the core never waits for. Only committed records are sent, so a
// follower never has a record that the pair later discards. No commit waits for a follower.
//
// Like Feed, it sends with a LogStream, and server/core/standby is on the other side. It passes a
// request for the lead to SiteHandover. It outlives the link by ten minutes, so that an interrupted
// full sync can resume. It reads no clock. Owned by SiteLogSender; one thread.
#pragma once

#include "base/time.hpp"
#include "replication/feed_source.hpp"
#include "replication/log_stream.hpp"
#include "replication/site_handover.hpp"
#include "storage/store/store.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

class FollowerFeed {
 public:
  // The term in which this node leads, and the earlier terms.
  struct Lead {
    Term term;
    TermHistory terms;
    std::uint64_t seed = 0;                   // The base for the numbers of snapshots.
    std::uint64_t full_sync_bytes_per_s = 0;  // 0: no limit.
  };
  struct Status {
    bool connected = false;
    // The follower has received everything that was committed when it connected, so it may be
    // promoted.
    bool in_sync = false;
    bool takes_snapshot = false;
    Lsn received = 0;       // The end of the follower's log, as last reported.
    Instant last_frame_at;  // Zero: never.
    // The newer term in which the follower leads after a promotion. 0: none.
    std::uint64_t newer_term = 0;
  };

  struct Lag {  // The committed records that the follower has not received.
    std::uint64_t records = 0;
    std::uint64_t bytes = 0;  // An estimate.
    Milliseconds age{};       // The age of the oldest such record.
  };

  FollowerFeed(const Store& store, Lead lead);
  FollowerFeed& operator=(FollowerFeed&&) = delete;  // The members refer to each other.

  void connected(const Hello& hello, Lsn committed, Instant now);
  void on_frame(const Frame& frame, Instant now);
  void disconnected(Instant now);
  // Sends the follower as much as it can accept of the snapshot, or of the log up to `committed`,
  // and handles pings and timeouts. Call it periodically, and when more is committed.
  void advance(Lsn committed, Instant now);

  // Queues a handover message for the follower. Does nothing unless the follower has asked for the
  // lead on the current link.
  void send(const HandOver& message);

  [[nodiscard]] std::vector<HandoverUpdate> take_updates() { return std::exchange(updates_, {}); }
  [[nodiscard]] std::vector<Frame> take_frames() { return std::exchange(output_.frames, {}); }
  [[nodiscard]] std::vector<std::string> take_alarms() { return std::exchange(output_.alarms, {}); }
  // Returns the reason to close the link after sending the frames, if there is one.
  [[nodiscard]] std::optional<std::string> take_hang_up() {
    return std::exchange(output_.hang_up, std::nullopt);
  }

  [[nodiscard]] const Status& status() const { return status_; }
  // Returns the follower's lag. Reads one record from the Store.
  [[nodiscard]] Lag lag(Instant now) const;
  // Returns the first record that the follower still needs. The log is kept for it up to
  // replication.log_keep_bytes plus log_allowance().
  [[nodiscard]] Lsn needed_from() const;
  [[nodiscard]] std::uint64_t log_allowance() const { return stream_.snapshot().log_allowance(); }
  // Returns whether the follower has been away for so long that nothing is kept for it.
  [[nodiscard]] bool is_forgotten(Instant now) const;

 private:
  void commit(Lsn lsn);
  void refuse(Refused::Why why, const std::string& text);
  // Executes the stream's read requests, and those that their responses cause.
  void read(Instant now);
  void on(const Durable& durable);
  void on(const HandOver& message);
  void hang_up(std::string why) { output_.hang_up = std::move(why); }

  const Store& store_;
  const Lead lead_;
  FeedSource source_;
  RecentLog log_;  // Holds no records, and ends at the commit point.
  FeedOutput output_;
  LogStream stream_;
  Status status_;
  Lsn in_sync_at_ = 0;  // The commit position when the follower connected.
  Instant pinged_at_;
  std::uint64_t pings_ = 0;
  Instant absent_since_;
  bool asked_to_lead_ = false;  // The follower has asked for the lead on the current link.
  std::vector<HandoverUpdate> updates_;
};

}  // namespace tandemq
