#include "server/core/standby.hpp"

#include "base/fmt.hpp"
#include "config/config.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// A pause lasts replication.timeout_ms divided by this.
constexpr std::uint32_t kAckPauseDivisor = 8;
// A stream of records is steady after kSteadyTime without a gap of more than kSteadyGapMax.
constexpr Milliseconds kSteadyTime = 1s;
constexpr Milliseconds kSteadyGapMax = 50ms;
constexpr std::size_t kDeferredBytesMax = 32U << 10U;  // A batch takes less than a time slice.

}  // namespace

Standby::Standby(State& state, const Config& config, const Position& end, Lsn tables_at,
                 Term term_seen, SliceIsOver slice_is_over)
    : state_(state),
      buffers_(buffer_sizes(config.memory, config.store)),
      timeout_(config.replication.timeout),
      acks_on_receipt_(config.replication.mode < ReplicationMode::written),
      slice_is_over_(std::move(slice_is_over)),
      replay_(state, end),
      materialiser_(state, tables_at),
      tables_at_(tables_at),
      term_seen_(std::max(term_seen, end.term)) {
  materialiser_.set_unwritten_max(buffers_.unwritten_bytes);
}

// ---------------------------------------------------------------- the link

Hello Standby::connected(Hello hello, Instant now) {
  hello.term_seen = term_seen_;
  if (!hello.wants_snapshot) {
    hello.end = replay_.end();
    hello.tables_at = tables_at_;
    hello.history = state_.terms();
    hello.wants_snapshot = wants_snapshot_;
  }
  phase_ = Phase::greeting;
  ping_ = 0;
  last_frame_at_ = now_ = now;
  return hello;
}

void Standby::disconnected() {
  if (!replay_.apply_deferred()) wants_snapshot_ = true;
  if (replay_.is_applying() && !replay_.resume()) wants_snapshot_ = true;
  // In async mode, clients may have been promised the records that are still waiting.
  for (Frame& frame : std::exchange(waiting_, {})) {
    auto* const records = std::get_if<Records>(&frame);
    if (records == nullptr || phase_ != Phase::following || wants_snapshot_) continue;
    materialiser_.continue_collecting();
    wants_snapshot_ = !replay_.receive(std::move(*records));
  }
  phase_ = Phase::absent;
  frames_.clear();
}

void Standby::withdraw() {
  if (phase_ == Phase::following) in_sync_ = false;
  disconnected();
}

void Standby::on_frame(Frame&& frame, Instant now) {
  if (phase_ == Phase::absent) return;  // Ignore frames that were in transit at the hang-up.
  last_frame_at_ = now_ = now;
  const bool needs_state = std::holds_alternative<Records>(frame) ||
                           std::holds_alternative<StateDigest>(frame) ||
                           std::holds_alternative<HandOver>(frame);
  if (needs_state && is_busy()) return waiting_.push_back(std::move(frame));
  dispatch(std::move(frame));
}

void Standby::continue_pages() {
  materialiser_.continue_collecting(slice_is_over_);
  if (replay_.is_applying()) note_applied(replay_.resume(slice_is_over_));
  while (!is_between_pages() && !waiting_.empty()) {
    Frame frame = std::move(waiting_.front());
    waiting_.pop_front();
    if (phase_ != Phase::absent) dispatch(std::move(frame));
    if (slice_is_over_()) return;
  }
}

void Standby::dispatch(Frame&& frame) {
  if (auto* records = std::get_if<Records>(&frame)) return on(std::move(*records));
  if (!apply_deferred()) return;
  if (const auto* ping = std::get_if<Ping>(&frame)) {
    on(*ping);
  } else if (auto* welcome = std::get_if<Welcome>(&frame)) {
    on(std::move(*welcome));
  } else if (const auto* refused = std::get_if<Refused>(&frame)) {
    on(*refused);
  } else if (const auto* digest = std::get_if<StateDigest>(&frame)) {
    on(*digest);
  } else if (const auto* hand_over = std::get_if<HandOver>(&frame)) {
    on(*hand_over);
  } else if (std::holds_alternative<Outdated>(frame)) {
    in_sync_ = false;
    actions_.emplace_back(PersistOutdated{});
  } else if (const auto* begin = std::get_if<SnapshotBegin>(&frame);
             begin && phase_ == Phase::snapshot) {
    actions_.emplace_back(StartSnapshot{*begin});
  } else if (auto* rows = std::get_if<SnapshotRows>(&frame); rows && phase_ == Phase::snapshot) {
    actions_.emplace_back(std::move(*rows));
  } else if (const auto* end = std::get_if<SnapshotEnd>(&frame); end && phase_ == Phase::snapshot) {
    actions_.emplace_back(*end);
  } else {
    hang_up("the primary has sent an unexpected frame");
  }
}

void Standby::outdated() {
  in_sync_ = false;
  actions_.emplace_back(PersistOutdated{});
  if (phase_ != Phase::absent) hang_up("the primary continues alone");
}

void Standby::on(Welcome&& welcome) {
  if (phase_ != Phase::greeting) return hang_up("a second welcome");
  primary_end_ = welcome.end;
  if (welcome.feature_level > kFeatureLevel)
    return hang_up(
        fmt::format(
            "the primary is at feature level {}, this node can follow {}: upgrade this node",
            welcome.feature_level, kFeatureLevel),
        true);
  if (welcome.term < term_seen_)
    return hang_up("the primary's term is outdated: this node knows a newer one", true);
  // Persist it every time, because the last attempt may have failed.
  term_seen_ = welcome.term;
  actions_.emplace_back(PersistTerm{welcome.term});
  in_sync_ = false;  // The primary may have continued alone. A later Ping says otherwise.
  switch (welcome.method) {
    case Welcome::Method::stream:
      if (welcome.lsn != replay_.end().lsn + 1)
        return hang_up("the primary wants to stream from a position where this log does not end");
      replay_.begin(welcome.term);
      phase_ = Phase::following;
      ack_pending_ = true;
      break;
    case Welcome::Method::cut:
      if (welcome.lsn >= replay_.end().lsn || welcome.lsn < tables_at_)
        return hang_up("the primary wants to truncate this log at an invalid position");
      actions_.emplace_back(CutTail{welcome.lsn});
      phase_ = Phase::absent;
      break;
    case Welcome::Method::snapshot:
      snapshot_fork_ = welcome.lsn;
      phase_ = Phase::snapshot;
      break;
  }
}

void Standby::on(const Refused& refused) {
  primary_end_ = refused.end;
  // The peer may need the end of this log in order to lead. A start checks what is readable here.
  if (damaged_ && wants_snapshot_ && refused.why == Refused::Why::not_primary) {
    phase_ = Phase::absent;
    actions_.emplace_back(HangUp{"no primary can refill the damaged store", false, true});
    return;
  }
  // It is normal for two standbys to refuse each other.
  hang_up("refused: " + refused.text, refused.why == Refused::Why::feature_level);
}

void Standby::on(Records&& records) {
  if (phase_ != Phase::following) return hang_up("records without a welcome");
  primary_end_.lsn = std::max(primary_end_.lsn, records.committed);
  if (now_ - std::exchange(last_records_at_, now_) > kSteadyGapMax) steady_since_ = now_;
  if (may_defer(records)) {
    note_applied(replay_.defer(std::move(records)));
  } else if (apply_deferred()) {
    note_applied(replay_.receive(std::move(records), slice_is_over_));
  }
}

bool Standby::may_defer(const Records& records) const {
  if (!in_sync_ || now_ - steady_since_ < kSteadyTime) return false;
  std::size_t bytes = replay_.deferred_bytes();
  for (const RecordBytes& record : records.records) bytes += record.size();
  return bytes <= kDeferredBytesMax;
}

bool Standby::apply_deferred() {
  const Result<void> applied = replay_.apply_deferred();
  if (!applied) report_mismatch(applied.error().text);
  return applied.has_value();
}

void Standby::note_applied(const Result<void>& applied) {
  primary_end_.lsn = std::max(primary_end_.lsn, replay_.end().lsn);
  ack_pending_ = ack_pending_ || acks_on_receipt_;
  if (!applied) report_mismatch(applied.error().text);
}

void Standby::on(const Ping& ping) {
  if (disk_low_) {
    awaits_space_ = true;
    actions_.emplace_back(PersistOutdated{});
    return hang_up("the disk is nearly full");
  }
  ping_ = ping.number;
  if (phase_ == Phase::snapshot) return send_progress();
  if (phase_ != Phase::following) return;
  if (damaged_) {
    wants_snapshot_ = true;
    return hang_up("the store is damaged, so this node asks for a full sync");
  }
  replay_.receive(ping);
  primary_end_.lsn = std::max(primary_end_.lsn, ping.committed);
  ack_pending_ = true;
  // The Ping may have overtaken records that this node needs in order to be in sync.
  const bool has_all = ping.committed <= replay_.end().lsn || !is_busy();
  const bool in_sync = ping.in_sync && (in_sync_ || has_all);
  if (in_sync && !in_sync_) actions_.emplace_back(PersistInSync{});
  in_sync_ = in_sync;
}

void Standby::on(const StateDigest& digest) {
  if (phase_ != Phase::following) return hang_up("a digest without a welcome");
  const auto ours = replay_.matching_digest(digest);
  if (!ours) return report_mismatch(ours.error().text);
  frames_.emplace_back(*ours);
  if (*ours != digest)
    report_mismatch(fmt::format("the digest of the sessions from {} to {} differs",
                                digest.first_session, digest.last_session));
}

void Standby::on(const HandOver& hand_over) {
  if (phase_ != Phase::following) return hang_up("an offer without a welcome");
  if (hand_over.kind == HandOver::Kind::refused) {
    actions_.emplace_back(SwitchoverRefused{hand_over.text});
  } else if (hand_over.kind != HandOver::Kind::offered) {
    hang_up("the primary has sent a switchover frame that only a standby sends");
  } else if (!in_sync_ || hand_over.end != replay_.end()) {
    decline(fmt::format("its log ends at {}, not at {}, or it is not in sync", replay_.end().lsn,
                        hand_over.end.lsn));
  } else {
    actions_.emplace_back(TakeOver{hand_over.text});
  }
}

void Standby::ask_to_lead() {
  frames_.emplace_back(HandOver{HandOver::Kind::asked, replay_.end(), {}});
}

void Standby::decline(const std::string& reason) {
  frames_.emplace_back(HandOver{HandOver::Kind::declined, replay_.end(), reason});
}

// The local data do not match the log, so a full sync is needed.
void Standby::report_mismatch(const std::string& reason) {
  wants_snapshot_ = true;
  frames_.emplace_back(Differs{replay_.end().lsn, reason});
  hang_up("this node differs from the primary: " + reason, true);
}

void Standby::hang_up(std::string reason, bool alarm) {
  if (phase_ == Phase::following) in_sync_ = false;  // See withdraw().
  phase_ = Phase::absent;
  actions_.emplace_back(HangUp{std::move(reason), alarm});
}

void Standby::tick(Instant now) {
  now_ = now;
  continue_pages();
  if (phase_ == Phase::absent || now - last_frame_at_ < timeout_) return;
  phase_ = Phase::absent;
  actions_.emplace_back(
      HangUp{fmt::format("the primary has been silent for {} ms", timeout_.count())});
}

Instant Standby::next_due() const {
  if (is_busy()) return {};
  // take_tables() begins no round while a full sync is wanted.
  const Instant round =
      wants_snapshot_ ? Instant::never() : materialiser_.next_due(replay_.settled());
  return phase_ == Phase::absent ? round : std::min(round, last_frame_at_ + timeout_);
}

// ---------------------------------------------------------------- the store

void Standby::on_log_progress(Lsn written, Lsn flushed) {
  replay_.local(written, flushed);
  ack_pending_ = phase_ == Phase::following;
}

void Standby::tables_written() {
  materialiser_.written();
  state_.keep_bodies_within(buffers_.bodies_bytes);
}

void Standby::set_disk_low(bool low) {
  disk_low_ = low;
  awaits_space_ = awaits_space_ && low;
}

void Standby::snapshot_taken(std::uint64_t rows) {
  if (phase_ == Phase::snapshot) frames_.emplace_back(SnapshotTaken{rows});
}

void Standby::send_progress() {
  Durable progress = replay_.progress();
  progress.ping = ping_;
  frames_.emplace_back(progress);
}

std::vector<Record> Standby::take_records() {
  return replay_.take_records();
}

std::optional<TableChanges> Standby::take_tables() {
  // The State is at the end of the log, so a round must wait until that is committed.
  if (!wants_snapshot_ && !replay_.is_applying() && materialiser_.due(replay_.end().lsn, now_) &&
      apply_deferred())
    materialiser_.collect(replay_.end(), now_, slice_is_over_);
  auto changes = materialiser_.take(replay_.settled());
  if (changes) tables_at_ = changes->at.lsn;
  return changes;
}

std::optional<TableChanges> Standby::finish_tables() {
  if (!materialiser_.under_way()) return std::nullopt;
  materialiser_.continue_collecting();
  auto changes = materialiser_.take(UINT64_MAX);
  if (changes) {
    tables_at_ = changes->at.lsn;
  } else {
    tables_written();
  }
  return changes;
}

std::vector<Frame> Standby::take_frames() {
  // While the tables are behind, withhold acknowledgements so that the primary slows its clients.
  // The pause is limited, because the primary must not time this node out.
  if (ack_pending_ && materialiser_.is_out_of_memory()) {
    acks_paused_until_ = std::min(acks_paused_until_, now_ + timeout_ / kAckPauseDivisor);
    if (now_ < acks_paused_until_) return std::exchange(frames_, {});
  }
  acks_paused_until_ = Instant::never();
  if (std::exchange(ack_pending_, false) && phase_ == Phase::following) send_progress();
  return std::exchange(frames_, {});
}

std::vector<StandbyAction> Standby::take_actions() {
  return std::exchange(actions_, {});
}

}  // namespace tandemq
