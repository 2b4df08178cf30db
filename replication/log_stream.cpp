#include "replication/log_stream.hpp"

#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "replication/catch_up.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kNearBytes = 1U << 20U;

}  // namespace

LogStream::LogStream(Term term, std::uint64_t seed, std::uint64_t snapshot_bytes_per_s,
                     const Parts& parts, const StreamProfile& profile)
    : term_(term),
      profile_(profile),
      terms_(parts.terms),
      log_(parts.log),
      quorum_(parts.quorum),
      output_(parts.output),
      snapshot_(seed, snapshot_bytes_per_s, profile) {}

// ---------------------------------------------------------------- connecting

void LogStream::begin(const Hello& hello, Lsn first_lsn, Instant now) {
  ++link_;
  forget_requests();
  chain_ = hello.end.chain;
  progress_ = hello.snapshot;
  sent_.clear();
  unreceived_bytes_ = 0;
  acknowledged_ = {};
  has_acknowledged_ = false;
  phase_ = Phase::probing;
  const CatchUp catch_up = catch_up_of(hello, terms_, log_.end(), first_lsn);
  if (catch_up.method == Welcome::Method::cut) return welcome(catch_up.method, catch_up.lsn);
  if (catch_up.method == Welcome::Method::snapshot) return begin_snapshot(catch_up.lsn, now);
  if (catch_up.lsn <= unreadable_at_) return begin_snapshot(catch_up.lsn - 1, now);
  next_ = catch_up.lsn;
  if (next_ > log_.end().lsn) {
    if (quorum_) return stream_or_replace(log_.end().chain == chain_, now);
    // After a snapshot no record is needed for the comparison; it might be an unreadable one.
    if (hello.end == snapshot_.progress().snapshot.at) return stream_or_replace(true, now);
  }
  const std::vector<RecordBytes> records = log_.read(next_, 1);
  if (!records.empty()) return compare_chain(records.front().joined(), now);
  request(ReadLog{std::min(next_, log_.end().lsn), 1});
}

// `record` is the last one of the standby's log, or the next, which names the chain before it.
void LogStream::compare_chain(ByteView record, Instant now) {
  const auto opened = open_record(record);
  if (!opened) return stream_or_replace(false, now);
  const bool is_next = opened->position.lsn == next_;
  stream_or_replace((is_next ? opened->previous_chain : opened->position.chain) == chain_, now);
}

void LogStream::stream_or_replace(bool is_same_log, Instant now) {
  if (!is_same_log) {
    output_.alarms.push_back(
        fmt::format("the {}'s log differs at position {}, where it should be the same: it "
                    "gets a full sync; please report this",
                    profile_.receiver, next_ - 1));
    return begin_snapshot(0, now);
  }
  welcome(Welcome::Method::stream, next_);
  acknowledged_.received = next_ - 1;
  phase_ = Phase::catching_up;
  if (snapshot_.release()) request(DropSnapshot{});
  send_records();
}

void LogStream::begin_snapshot(Lsn fork, Instant now) {
  phase_ = Phase::snapshot;
  welcome(Welcome::Method::snapshot, fork);
  request(snapshot_.begin(progress_, now));
}

void LogStream::welcome(Welcome::Method method, Lsn lsn) {
  output_.frames.emplace_back(Welcome{kFeatureLevel, term_, method, lsn, log_.end(), committed()});
}

void LogStream::end(Instant now) {
  ++link_;
  forget_requests();
  if (is_followed()) resumes_at_ = acknowledged_.received + 1;
  phase_ = Phase::absent;
  snapshot_.disconnected(now);
}

// ---------------------------------------------------------------- records

void LogStream::send_records() {
  if (!sends_log()) return;
  while (next_ <= log_.end().lsn && unreceived_bytes_ < profile_.window_bytes) {
    std::vector<RecordBytes> records = log_.read(next_, profile_.piece_bytes);
    if (records.empty()) {
      phase_ = Phase::catching_up;
      // A record that is not written yet cannot be read back.
      if (!is_reading_ && (!quorum_ || next_ <= quorum_->written()))
        request(ReadLog{next_, profile_.piece_bytes});
      return;
    }
    send(std::move(records));
  }
  if (next_ <= log_.end().lsn) return;
  phase_ = Phase::streaming;
  snapshot_.caught_up();
}

void LogStream::send(std::vector<RecordBytes>&& records) {
  std::uint64_t bytes = 0;
  for (const RecordBytes& record : records) bytes += record.size();
  const Lsn first = next_;
  next_ += records.size();
  sent_.push_back({next_ - 1, bytes});
  unreceived_bytes_ += bytes;
  has_requested_flush_ = quorum_ && quorum_->needs_standby_flush();
  output_.frames.emplace_back(
      Records{first, committed(), has_requested_flush_, std::move(records)});
}

void LogStream::request_flush() {
  if (!has_requested_flush_ && sends_log() && quorum_->flush_awaited() < next_ &&
      quorum_->needs_standby_flush())
    send({});
}

bool LogStream::acknowledge(const Durable& durable) {
  if (durable.received >= next_ || durable.written > durable.received ||
      durable.flushed > durable.written)
    return false;
  acknowledged_ = durable;
  has_acknowledged_ = true;
  while (!sent_.empty() && sent_.front().last <= durable.received) {
    unreceived_bytes_ -= sent_.front().bytes;
    sent_.pop_front();
  }
  return true;
}

bool LogStream::is_near() const {
  return phase_ == Phase::streaming && has_acknowledged_ && unreceived_bytes_ <= kNearBytes;
}

// ---------------------------------------------------------------- read requests

void LogStream::request(FeedRequest::What what) {
  ENSURE(!is_reading_, "one request at a time");
  is_reading_ = !std::holds_alternative<DropSnapshot>(what);
  output_.requests.push_back({link_, std::move(what)});
}

// Keeps a DropSnapshot, because the shell would otherwise hold the snapshot forever.
void LogStream::forget_requests() {
  is_reading_ = false;
  std::erase_if(output_.requests,
                [](const auto& one) { return !std::holds_alternative<DropSnapshot>(one.what); });
}

Result<void> LogStream::on_response(FeedResponse&& response, Instant now) {
  if (response.link != link_ || phase_ == Phase::absent) return {};
  is_reading_ = false;
  if (auto* piece = std::get_if<LogPiece>(&response.what)) {
    if (auto received = receive_piece(std::move(*piece), now); !received) return received;
  } else if (auto* begin = std::get_if<SnapshotBegin>(&response.what)) {
    snapshot_.opened(*begin, progress_ ? progress_->rows : 0);
    output_.frames.emplace_back(*begin);
  } else if (auto* rows = std::get_if<SnapshotRows>(&response.what)) {
    snapshot_.sent(*rows, now);
    output_.frames.emplace_back(std::move(*rows));
  } else if (auto* end = std::get_if<SnapshotEnd>(&response.what)) {
    snapshot_.sent_all();
    output_.frames.emplace_back(*end);
  } else {
    const std::string why = "it cannot be read: " + std::get<ReadFailed>(response.what).why;
    if (phase_ == Phase::snapshot) {
      output_.alarms.push_back("replication: " + why);
      return failure(why);
    }
    unreadable_at_ = std::min(next_, log_.end().lsn);
    output_.alarms.push_back(fmt::format("the {} gets a full sync in place of the log, because {}",
                                         profile_.receiver, why));
    // Only a new connection can change from records to a snapshot.
    if (phase_ != Phase::probing) return failure(why);
    begin_snapshot(next_ - 1, now);
  }
  request_rows(now);
  return {};
}

Result<void> LogStream::receive_piece(LogPiece&& piece, Instant now) {
  if (phase_ == Phase::probing) {
    if (piece.records.empty()) {
      begin_snapshot(next_ - 1, now);
    } else {
      compare_chain(piece.records.front().joined(), now);
    }
    return {};
  }
  if (piece.records.empty()) return failure("the log that the {} needs is gone", profile_.receiver);
  piece.records.resize(std::min<Lsn>(piece.records.size(), log_.end().lsn + 1 - piece.from));
  if (phase_ == Phase::catching_up && piece.from == next_) send(std::move(piece.records));
  send_records();
  return {};
}

// A snapshot replaces the standby's log, so it waits while that log is the only copy on a disk.
void LogStream::request_rows(Instant now) {
  if (phase_ != Phase::snapshot || is_reading_ || (quorum_ && quorum_->relies_on_lost_standby()))
    return;
  if (const auto rows = snapshot_.next_request(now)) request(*rows);
}

// ---------------------------------------------------------------- retention

void LogStream::expire(Instant now) {
  if (snapshot_.expire(now)) request(DropSnapshot{});
}

Instant LogStream::next_due(Instant now) const {
  if (phase_ == Phase::absent) return snapshot_.expires_at();
  const bool waits = phase_ == Phase::snapshot && snapshot_.next_rows_at() > now;
  return waits ? snapshot_.next_rows_at() : Instant::never();
}

Lsn LogStream::needed_from() const {
  switch (phase_) {
    case Phase::absent:
      return snapshot_.keeps_log() ? snapshot_.log_needed_from() : resumes_at_;
    case Phase::snapshot:
      return snapshot_.log_needed_from();
    case Phase::probing:
      return next_;
    case Phase::catching_up:
    case Phase::streaming:
      return acknowledged_.received + 1;
  }
  return UINT64_MAX;
}

}  // namespace tandemq
