#include "replication/site_feed.hpp"

#include "base/fmt.hpp"
#include "replication/catch_up.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// Small enough to cross a slow link before the follower times out.
constexpr std::uint64_t kSitePieceBytes = 64U << 10U;
constexpr std::uint64_t kSiteWindowBytes = 4U << 20U;  // The limit of bytes in flight.
constexpr std::size_t kSitePieces = 64;                // The limit of snapshot pieces in flight.
constexpr Milliseconds kSitePingEvery = 200ms;
constexpr Milliseconds kSiteTimeout = 10s;
// The time that log and snapshot are kept for an absent follower.
constexpr Milliseconds kSiteRetention = 10min;

}  // namespace

SiteFeed::SiteFeed(const Store& store, Lead lead)
    : store_(store), lead_(std::move(lead)), source_(store) {
  snapshot_.snapshot = lead_.seed;
}

// ---------------------------------------------------------------- the link

void SiteFeed::connected(const Hello& hello, Lsn committed, Instant now) {
  frames_.clear();
  hang_up_.reset();
  sent_.clear();
  pieces_.clear();
  unreceived_bytes_ = 0;
  pings_ = 0;
  pinged_at_ = now;
  committed_ = in_sync_at_ = std::min(committed, store_.last_lsn());
  status_ = {true, false, false, hello.end.lsn, now, 0};
  begin(hello);
  advance(committed, now);
}

void SiteFeed::begin(const Hello& hello) {
  if (lead_.term < hello.term_seen) {
    status_.newer_term = hello.term_seen.counter;
    return refuse(
        Refused::Why::not_primary,
        "this node is also a primary, in an older term: one of the two sites has to stop");
  }
  if (auto refusal = hello_refusal(hello)) return refuse(refusal->why, std::move(refusal->text));
  const CatchUp catch_up =
      catch_up_of(hello, lead_.terms, Position{lead_.term, committed_, 0}, store_.first_lsn());
  if (catch_up.method == Welcome::Method::cut) return welcome(Welcome::Method::cut, catch_up.lsn);
  if (catch_up.method == Welcome::Method::snapshot) return begin_snapshot(hello, catch_up.lsn);
  const Result<bool> is_same_log = continues(hello);
  if (!is_same_log || catch_up.lsn <= unreadable_at_) return begin_snapshot(hello, hello.end.lsn);
  if (!*is_same_log) return begin_snapshot(hello, 0);
  welcome(Welcome::Method::stream, catch_up.lsn);
  next_ = catch_up.lsn;
  phase_ = Phase::streaming;
  holds_log_ = false;
  drop_snapshot();
}

// Returns whether our log equals the follower's up to its end. Each record names the chain before
// it.
Result<bool> SiteFeed::continues(const Hello& hello) const {
  // After a snapshot no record is needed for the comparison; it might be an unreadable one.
  if (hello.end.lsn > 0 && hello.end == snapshot_.at) return true;
  const Lsn end = hello.end.lsn;
  const bool has_next = end < store_.last_lsn();
  std::optional<std::uint64_t> chain;
  const auto read = store_.read(has_next ? end + 1 : end, [&](Lsn, ByteView bytes) {
    if (const auto record = open_record(bytes))
      chain = has_next ? record->previous_chain : record->position.chain;
    return false;
  });
  if (!read) return tl::unexpected(read.error());
  return chain == hello.end.chain;
}

void SiteFeed::welcome(Welcome::Method method, Lsn lsn) {
  frames_.emplace_back(Welcome{kFeatureLevel, lead_.term, method, lsn,
                               Position{lead_.term, committed_, 0}, committed_});
}

void SiteFeed::refuse(Refused::Why why, const std::string& text) {
  frames_.emplace_back(Refused{why, lead_.term, Position{lead_.term, committed_, 0}, text});
  hang_up("refused: " + text);
}

void SiteFeed::disconnected(Instant now) {
  phase_ = Phase::absent;
  status_.connected = status_.takes_snapshot = false;
  absent_since_ = now;
  if (std::exchange(asked_to_lead_, false)) updates_.push_back({{}, status_.received, false});
  frames_.clear();
}

void SiteFeed::on_frame(const Frame& frame, Instant now) {
  status_.last_frame_at = now;
  if (const auto* durable = std::get_if<Durable>(&frame)) {
    on(*durable);
  } else if (const auto* message = std::get_if<HandOver>(&frame)) {
    on(*message);
  } else if (const auto* taken = std::get_if<SnapshotTaken>(&frame)) {
    while (!pieces_.empty() && pieces_.front() <= taken->rows) pieces_.pop_front();
  } else if (const auto* differs = std::get_if<Differs>(&frame)) {
    hang_up(fmt::format("it differs at position {}: {}: it gets a full sync; please report this",
                        differs->lsn, differs->text));
  } else {
    hang_up("it has sent a frame that a follower does not send");
  }
}

void SiteFeed::on(const Durable& durable) {
  if (phase_ != Phase::streaming) return;
  status_.received = std::max(status_.received, std::min(durable.received, next_ - 1));
  while (!sent_.empty() && sent_.front().last <= status_.received) {
    unreceived_bytes_ -= sent_.front().bytes;
    sent_.pop_front();
  }
  if (asked_to_lead_) updates_.push_back({{}, status_.received});
  if (status_.in_sync || status_.received < in_sync_at_) return;
  status_.in_sync = true;
  pinged_at_ = Instant{};  // Tell the follower at once.
}

void SiteFeed::on(const HandOver& message) {
  const bool asks = message.kind == HandOver::Kind::asked;
  if (!asks && !asked_to_lead_) return hang_up("it responds to an offer that was not made");
  if (!status_.in_sync) {
    frames_.emplace_back(HandOver{HandOver::Kind::refused, {}, "This node has not caught up yet."});
    return;
  }
  asked_to_lead_ = true;
  updates_.push_back({message, status_.received});
}

void SiteFeed::send(const HandOver& message) {
  if (asked_to_lead_) frames_.emplace_back(message);
}

// ---------------------------------------------------------------- sending

void SiteFeed::advance(Lsn committed, Instant now) {
  // A record that is not written yet cannot be read back.
  committed_ = std::max(committed_, std::min(committed, store_.last_lsn()));
  if (status_.connected && now - status_.last_frame_at >= kSiteTimeout)
    return hang_up(fmt::format("it has not responded for {} s", kSiteTimeout / 1s));
  if (is_forgotten(now)) {
    holds_log_ = false;
    drop_snapshot();
  }
  if (phase_ == Phase::absent) return;
  phase_ == Phase::snapshot ? send_snapshot(now) : send_records();
  if (now - pinged_at_ < kSitePingEvery) return;
  pinged_at_ = now;
  frames_.emplace_back(Ping{committed_, status_.in_sync, ++pings_});
}

void SiteFeed::send_records() {
  while (next_ <= committed_ && unreceived_bytes_ < kSiteWindowBytes) {
    const auto response = source_.read({0, ReadLog{next_, kSitePieceBytes}});
    const auto* const piece = std::get_if<LogPiece>(&response->what);
    if (piece == nullptr) {
      unreadable_at_ = next_;
      return hang_up("it gets a full sync, because the log cannot be read: " +
                     std::get<ReadFailed>(response->what).why);
    }
    if (piece->records.empty()) return hang_up("the log that it needs is gone");
    Records records{next_, committed_, false, piece->records};
    records.records.resize(std::min<std::size_t>(records.records.size(), committed_ - next_ + 1));
    std::uint64_t bytes = 0;
    for (const SharedText& record : records.records) bytes += record.size();
    next_ += records.records.size();
    sent_.push_back({next_ - 1, bytes});
    unreceived_bytes_ += bytes;
    frames_.emplace_back(std::move(records));
  }
}

void SiteFeed::begin_snapshot(const Hello& hello, Lsn fork) {
  welcome(Welcome::Method::snapshot, fork);
  const bool resumes =
      snapshot_open_ && hello.snapshot && hello.snapshot->snapshot == snapshot_.snapshot;
  const std::uint64_t number = resumes ? snapshot_.snapshot : snapshot_.snapshot + 1;
  auto response = source_.read(
      {0, OpenSnapshot{number, resumes ? hello.snapshot : std::optional<SnapshotProgress>()}});
  const auto* const begun = std::get_if<SnapshotBegin>(&response->what);
  if (begun == nullptr)
    return hang_up("no snapshot can be made: " + std::get<ReadFailed>(response->what).why);
  snapshot_ = *begun;
  snapshot_rows_ = snapshot_.resumed ? hello.snapshot->rows : 0;
  snapshot_open_ = holds_log_ = status_.takes_snapshot = true;
  snapshot_sent_ = false;
  phase_ = Phase::snapshot;
  frames_.emplace_back(snapshot_);
}

void SiteFeed::send_snapshot(Instant now) {
  while (!snapshot_sent_ && pieces_.size() < kSitePieces && now >= snapshot_next_at_) {
    auto response = source_.read({0, ReadSnapshot{kSitePieceBytes}});
    if (const auto* end = std::get_if<SnapshotEnd>(&response->what)) {
      frames_.emplace_back(*end);
      snapshot_sent_ = true;
    } else if (auto* rows = std::get_if<SnapshotRows>(&response->what)) {
      std::uint64_t bytes = 0;
      for (const auto& row : rows->rows) bytes += row.first.size() + row.second.size();
      if (lead_.full_sync_bytes_per_s > 0)
        snapshot_next_at_ = std::max(snapshot_next_at_, now) +
                            Milliseconds(bytes * 1'000 / lead_.full_sync_bytes_per_s);
      snapshot_rows_ += rows->rows.size();
      pieces_.push_back(snapshot_rows_);
      frames_.emplace_back(std::move(*rows));
    } else {
      return hang_up("the snapshot cannot be read");
    }
  }
}

void SiteFeed::drop_snapshot() {
  if (std::exchange(snapshot_open_, false)) source_.read({0, DropSnapshot{}});
}

// ---------------------------------------------------------------- retention and lag

Lsn SiteFeed::needed_from() const {
  if (status_.newer_term != 0) return UINT64_MAX;
  return holds_log_ ? snapshot_.at.lsn + 1 : status_.received + 1;
}

SiteFeed::Lag SiteFeed::lag(Instant now) const {
  if (status_.received >= committed_) return {};
  Lag lag;
  lag.records = committed_ - status_.received;
  const Lsn first = store_.first_lsn();
  const Lsn count = std::max<Lsn>(store_.last_lsn() + 1 - first, 1);
  lag.bytes = store_.log_bytes() / count * lag.records;
  static_cast<void>(store_.read(std::max(first, status_.received + 1), [&](Lsn, ByteView bytes) {
    if (const auto record = open_record(bytes)) lag.age = now - record->at;
    return false;
  }));
  return lag;
}

bool SiteFeed::is_forgotten(Instant now) const {
  return !status_.connected && now - absent_since_ >= kSiteRetention;
}

}  // namespace tandemq
