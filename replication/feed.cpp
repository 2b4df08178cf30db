#include "replication/feed.hpp"

#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "replication/catch_up.hpp"
#include "storage/journal/acknowledgements.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// The lag limit for the modes whose commits wait for the standby. That wait does not slow down a
// client that sends without reading its responses, so such a client would outrun the standby until
// it counts as lost.
constexpr std::uint64_t kLagBytesMax = 4U << 20U;
// A standby that is busy with pages may keep a commit waiting for this many timeouts, and for
// longer if there are many sessions. A round of the tables takes about 10 µs for each of them.
constexpr int kBusyTimeouts = 5;
constexpr std::size_t kBusySessionsPerMs = 20;
// The confirmed records that stay in memory for a standby that keeps up.
constexpr std::uint64_t kInSyncRecentBytes = 64U << 10U;

std::uint64_t records_between(Lsn from, Lsn to) {
  return to - std::min(from, to);
}

// Returns the last record that the standby has as the mode requires.
Lsn acknowledged_as(ReplicationMode mode, const Durable& standby) {
  if (mode == ReplicationMode::flushed) return standby.flushed;
  return mode == ReplicationMode::written ? standby.written : standby.received;
}

}  // namespace

Feed::Feed(const State& state, const ReplicationConfig& config, Term term, const Position& end,
           bool relaxed, std::uint64_t seed)
    : state_(state),
      config_(config),
      term_(term),
      log_(end, !config.peer.empty()),
      quorum_(config_, relaxed, log_),
      stream_(term, seed, config.full_sync_bytes_per_s, {state.terms(), log_, &quorum_, output_}),
      link_(config),
      digests_(state) {}

void Feed::append(const Record& record, Instant now) {
  ENSURE(record.position.lsn == log_.end().lsn + 1, "the log has no gaps");
  log_.append(record, now);
  if (!has_acknowledged_)
    has_acknowledged_ = open_record(record.bytes.joined()).map(acknowledges).value_or(true);
  const Lsn unconfirmed = quorum_.first_unconfirmed();
  // Memory that is freed soon is still in the processor's cache when the next record gets it.
  const bool keeps_up = quorum_.in_sync() && stream_.phase() == Phase::streaming;
  log_.shrink(keeps_up ? std::min(kInSyncRecentBytes, recent_bytes_) : recent_bytes_, unconfirmed);
  next_message_ids_.emplace_back(record.position.lsn, state_.next_message_id());
  while (next_message_ids_.size() > 1 && next_message_ids_[1].first < unconfirmed)
    next_message_ids_.pop_front();
  if (!stream_.sends_log()) return;
  quorum_.limit_lag(stream_.acknowledged());
  stream_.send_records();
  if (stream_.has_sent_all()) {  // A digest must directly follow its record.
    if (const auto digest = digests_.next_due(log_.end().lsn, now))
      output_.frames.emplace_back(*digest);
  }
  set_due(now);
}

void Feed::set_disk_late(bool late, Instant now) {
  disk_prompt_since_ = late ? Instant::never() : std::min(disk_prompt_since_, now);
}

// ---------------------------------------------------------------- the connection

void Feed::connected(const Hello& hello, Lsn first_lsn, Instant now) {
  if (stream_.phase() != Phase::absent) lose("it has connected again", now);
  output_.frames.clear();
  output_.hang_up.reset();
  link_.begin(hello, now);
  standby_leaves_ = false;
  digests_.postpone(now);
  if (hello.term_seen > term_) {
    superseded_by_ = hello.term_seen;
    quorum_.supersede();
  }
  auto refusal = hello_refusal(hello);
  if (superseded_by_)
    refusal = {Refused::Why::not_primary, "a newer term has begun: this node steps down"};
  if (refusal) {
    output_.frames.emplace_back(Refused{refusal->why, term_, log_.end(), refusal->text});
    output_.hang_up = "refused: " + refusal->text;
  } else {
    stream_.begin(hello, first_lsn, now);
  }
  set_due(now);
}

void Feed::receive(Frame&& frame, Instant now) {
  if (stream_.phase() == Phase::absent) return;  // The frame was in transit when we hung up.
  link_.received_frame(now);
  if (const auto* durable = std::get_if<Durable>(&frame)) {
    if (!stream_.sends_log()) return set_due(now);
    if (!link_.has_sent(durable->ping) || !stream_.acknowledge(*durable))
      return hang_up("the standby acknowledges what was not sent", now);
    link_.on_ping_response(durable->ping);
    quorum_.standby(*durable);
    if (durable->received < quorum_.first_awaited()) busy_at_ = link_.promised_at();
    stream_.send_records();
    quorum_.admit(*durable, may_admit(), now);
  } else if (const auto* taken = std::get_if<SnapshotTaken>(&frame)) {
    stream_.acknowledge(*taken);
    stream_.request_rows(now);
  } else if (const auto* digest = std::get_if<StateDigest>(&frame)) {
    comparison_.receive(*digest);
  } else if (const auto* message = std::get_if<HandOver>(&frame)) {
    if (!switchover_.receive(*message))
      hang_up("the standby responded to an offer that was not made", now);
  } else if (const auto* differs = std::get_if<Differs>(&frame)) {
    comparison_.end("the standby differs: " + differs->text, true);
    output_.alarms.push_back(fmt::format(
        "the standby differs at position {}: {}: it gets a full sync; please report this",
        differs->lsn, differs->text));
  } else {
    hang_up("the standby has sent a frame that only a primary may send", now);
  }
  set_due(now);
}

void Feed::on_response(FeedResponse&& response, Instant now) {
  const auto taken = stream_.on_response(std::move(response), now);
  if (!taken) return hang_up(taken.error().text, now);
  set_due(now);
}

void Feed::disconnected(Instant now) {
  if (stream_.phase() != Phase::absent) lose("the connection was lost", now);
}

void Feed::hang_up(const std::string& why, Instant now) {
  output_.hang_up = why;
  lose(why, now);
}

void Feed::lose(const std::string& why, Instant now) {
  lost_since_ = silent_since();
  stream_.end(now);
  comparison_.end("the standby was lost meanwhile: " + why, false);
  // A standby that has taken over closes the link.
  const bool is_expected = switchover_.phase() == Switchover::Phase::accepted;
  if (quorum_.lose_standby(now) && !is_expected) {
    output_.frames.emplace_back(Outdated{term_, quorum_.committed()});  // Best effort.
    output_.alarms.push_back("the standby is lost: " + why);
  }
  switchover_.fail(why);
  set_due(now);
}

// ---------------------------------------------------------------- time

void Feed::tick(Instant now) {
  if (stream_.phase() == Phase::absent) {
    stream_.expire(now);
    return set_due(now);
  }
  const Milliseconds timeout = config_.timeout;
  const std::string limit = fmt::format("{} ms", timeout.count());
  if (now - silent_since() >= timeout) return hang_up("it has not responded for " + limit, now);
  if (switchover_.phase() == Switchover::Phase::draining && now - switchover_.began_at() >= timeout)
    switchover_.fail("not everything was acknowledged within " + limit);
  // Pings continue while records flow: each reply is a promise not to take over, counted from now.
  if (now >= link_.next_ping_at())
    output_.frames.emplace_back(link_.ping(quorum_.committed(), quorum_.in_sync(), now));
  stream_.send_records();
  quorum_.admit(stream_.acknowledged(), may_admit(), now);
  stream_.request_rows(now);
  set_due(now);
}

void Feed::set_due(Instant now) {
  due_ = stream_.next_due(now);
  if (stream_.phase() == Phase::absent) return;
  due_ = std::min(
      {due_, silent_since() + config_.timeout, link_.next_ping_at(), quorum_.admission_at()});
  due_ = std::max(due_, now + 1ms);
}

// A Ping travels behind the records. So a standby that responds to one without having taken them is
// applying a large record or collecting a round of its tables, and neither link nor disk is stuck.
Instant Feed::silent_since() const {
  const Instant waiting_since = std::max(quorum_.waiting_since(), disk_prompt_since_);
  const Instant excused_until = waiting_since + (kBusyTimeouts - 1) * config_.timeout +
                                Milliseconds(state_.session_count() / kBusySessionsPerMs);
  return std::min(link_.last_frame_at(), std::clamp(busy_at_, waiting_since, excused_until));
}

// ---------------------------------------------------------------- a comparison

Result<void> Feed::begin_comparison(Instant now) {
  if (stream_.phase() == Phase::absent) return failure("no standby is connected");
  if (stream_.phase() != Phase::streaming)
    return failure("the standby is catching up: ask again later");
  comparison_.request(now);
  return {};
}

void Feed::send_comparison() {
  if (!comparison_.wants_part() || !stream_.has_sent_all()) return;
  const StateDigest part = digests_.part(log_.end().lsn, comparison_.next_session());
  output_.frames.emplace_back(part);
  comparison_.sent(part, digests_.is_last(part));
}

// ---------------------------------------------------------------- a switchover

Result<void> Feed::begin_switchover(Instant now) {
  if (switchover_.is_under_way()) return failure("A switchover is already in progress.");
  if (stream_.phase() == Phase::absent || stream_.phase() == Phase::probing)
    return failure("No standby is connected.");
  if (!quorum_.in_sync() || stream_.phase() != Phase::streaming)
    return failure("The standby is not in sync: it is {} records behind.",
                   records_between(stream_.acknowledged().received, log_.end().lsn));
  switchover_.begin(now);
  // An offer that gets no response ends this node's lead, so the link must first prove to be alive.
  output_.frames.emplace_back(link_.ping(quorum_.committed(), quorum_.in_sync(), now));
  return {};
}

// The standby forces all that it has received to its disk before it leads. So records that this
// node cannot write are safe, and their clients repeat the requests as they do after a crash.
Switchover::Phase Feed::switchover_phase() const {
  const bool is_settled = quorum_.is_settled() || disk_prompt_since_.is_never();
  const bool is_drained = switchover_.phase() == Switchover::Phase::draining &&
                          stream_.phase() == Phase::streaming && quorum_.in_sync() &&
                          stream_.acknowledged().received == log_.end().lsn && is_settled &&
                          !is_record_open_ && link_.promised_at() >= switchover_.began_at();
  return is_drained ? Switchover::Phase::drained : switchover_.phase();
}

void Feed::offer_lead(std::string reach) {
  ENSURE(switchover_phase() == Switchover::Phase::drained,
         "a standby that is asked to take over has the whole log");
  switchover_.offer();
  output_.frames.emplace_back(HandOver{HandOver::Kind::offered, log_.end(), std::move(reach)});
}

void Feed::refuse_switchover(const std::string& why) {
  if (stream_.phase() == Phase::absent) return;
  output_.frames.emplace_back(HandOver{HandOver::Kind::refused, log_.end(), why});
}

// ---------------------------------------------------------------- the quorum

void Feed::confirm_change(Instant now) {
  if (quorum_.confirm_change(now))
    output_.frames.emplace_back(link_.ping(quorum_.committed(), quorum_.in_sync(), now));
  set_due(now);
}

// ---------------------------------------------------------------- state

bool Feed::is_lagging() const {
  const bool is_async = config_.mode == ReplicationMode::async;
  const std::uint64_t lag_max =
      is_async ? config_.max_lag_bytes : std::min(kLagBytesMax, recent_bytes_);
  return quorum_.phase() != CommitPoint::Phase::solo && stream_.lag_bytes() > lag_max;
}

Feed::Status Feed::status(Instant now) const {
  Status status;
  status.phase = stream_.phase();
  status.commit = quorum_.phase();
  status.standby = stream_.acknowledged();
  status.silent_since = lost_since_;
  status.promised_at = link_.promised_at();
  status.last_frame_at = link_.last_frame_at();
  // A standby that needs a full sync or is exiting cannot take over, so commits need not wait.
  status.follows = stream_.is_followed() || standby_hello().wants_snapshot || standby_leaves_;
  if (status.phase != Phase::absent && status.phase != Phase::probing) {
    status.lag_records = records_between(status.standby.received, log_.end().lsn);
    status.lag_bytes = stream_.lag_bytes();
    const Lsn oldest = std::max(acknowledged_as(config_.mode, status.standby) + 1, log_.first());
    if (oldest <= log_.end().lsn) status.lag_time = now - log_.appended_at(oldest);
  }
  if (const Instant at = quorum_.admission_at(); !at.is_never() && at > now)
    status.hold_down_left = at - now;
  if (status.phase == Phase::snapshot) {
    const SnapshotSender::Sent& sent = stream_.snapshot().progress();
    status.snapshot = sent.snapshot;
    status.snapshot_rows = sent.rows;
    status.snapshot_time = now - sent.began_at;
  }
  return status;
}

}  // namespace tandemq
