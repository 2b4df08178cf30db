#include "failover/witness/witness_protocol.hpp"

#include <utility>
#include <variant>

namespace tandemq::failover {
namespace {

constexpr Milliseconds kRenewInterval = 250ms;
constexpr Milliseconds kWatchInterval = 1s;
constexpr Milliseconds kUrgentWatchInterval = 100ms;
constexpr Milliseconds kAgain = 100ms;
constexpr Milliseconds kProveInterval = 10s;
constexpr std::uint64_t kNoRevision = UINT64_MAX;

const std::string kNoRecord =
    "The witness has no record of this cluster: 'tandemqctl witness init' on the node that is to "
    "lead writes the first one, 'tandemqctl witness repair' one that was lost";

const std::string kOld =
    "The record at the witness is older than what this node knows: the witness was restored from a "
    "backup. The primary writes it again. If there is no primary, run 'tandemqctl promote --force' "
    "on the node with the newest messages";

const std::string kFull =
    "The witness takes no writes: the database of etcd has reached its quota (alarm NOSPACE). The "
    "pair survives the loss of one node. Until etcd has room again, the node that is left must not "
    "be restarted, and the other one does not become in sync. 'etcdctl compact' and 'defrag' make "
    "room, then 'etcdctl alarm disarm' is needed";

}  // namespace

void WitnessProtocol::Request::send(Witness& witness, Witness::Callback callback) const {
  if (!expects) return witness.read(std::move(callback));
  if (struck) return witness.strike(*expects, *struck, std::move(callback));
  witness.swap(*expects, record, std::move(callback));
}

// ---------------------------------------------------------------- what is wanted

void WitnessProtocol::begin(Want want, Verdict verdict) {
  ++wishes_;
  want_ = want;
  verdict_ = verdict;
  why_.clear();
  wished_at_ = {};
  if (verdict == Verdict::pending) again_at_ = {};
}

void WitnessProtocol::watch() {
  begin(Want::watch, Verdict::done);
}

void WitnessProtocol::claim(const Claim& claim) {
  begin(Want::claim, Verdict::pending);
  claim_ = claim;
  ours_ = claim.term;
  if (claim.offered) knows_ = false;  // It may have been listed a moment ago.
}

void WitnessProtocol::hold() {
  begin(Want::hold, Verdict::done);
}

void WitnessProtocol::admit(const WitnessMember& standby, Instant now) {
  const bool alone = want_ != Want::admit && verdict_ == Verdict::done && held_.insync.size() == 1;
  if (alone) renewed_at_ = std::max(renewed_at_, now);
  begin(Want::admit, Verdict::pending);
  standby_ = standby;
}

void WitnessProtocol::alone() {
  begin(Want::alone, Verdict::pending);
}

void WitnessProtocol::release() {
  begin(Want::release, Verdict::pending);
}

void WitnessProtocol::establish(const WitnessRecord& record) {
  begin(Want::establish, Verdict::pending);
  record_ = record;
}

void WitnessProtocol::adopt(const WitnessRecord& record, const std::string& standby) {
  begin(Want::adopt, Verdict::pending);
  record_ = record;
  ours_ = record.term;
  standby_.node = standby;
}

void WitnessProtocol::refuse(std::string why) {
  verdict_ = Verdict::refused;
  why_ = std::move(why);
}

// ---------------------------------------------------------------- what is asked

Result<WitnessRecord> WitnessProtocol::claimed(const Claim& claim) const {
  if (!entry_.record) return failure(kNoRecord);
  const WitnessRecord& record = *entry_.record;
  if (claim.offered && record.term != *claim.offered)
    return failure("node '{}' has claimed a newer term meanwhile", record.primary);
  if (claim.offered && full_) return failure(kFull);  // The old primary could not follow.
  if (!claim.forced && record.term < asked_.seen) return failure(kOld);
  const bool inherits = claim.inherited && record.term <= *claim.inherited;
  if (!claim.forced && !inherits) return tandemq::claim(record, us_, claim.term, claim.pair_here);
  if (claim.term.counter <= record.term.counter)
    return failure("node '{}' has claimed a newer term meanwhile", record.primary);
  WitnessRecord next = first_record(us_, claim.term, mode_);
  next.renew = record.renew + 1;
  next.settled = false;
  return next;
}

Result<WitnessRecord> WitnessProtocol::wanted() const {
  if (want_ == Want::establish || want_ == Want::adopt) return record_;
  if (!entry_.record) return failure(kNoRecord);
  // Only a newer term changes the record of a leader, even if the witness shows an older one.
  const bool knows_better = held_.term == ours_ && !(ours_ < entry_.record->term);
  const WitnessRecord& record = knows_better ? held_ : *entry_.record;
  switch (want_) {
    case Want::claim:
      return claimed(claim_);
    case Want::admit:
      return tandemq::admit(record, ours_, standby_, mode_);
    case Want::alone:
      return go_alone(record, ours_);
    case Want::release:
      return tandemq::release(record, ours_);
    default:
      return renewed(record, ours_);
  }
}

std::optional<WitnessProtocol::Request> WitnessProtocol::due(Instant now) {
  if (asked_.waits || now < again_at_) return std::nullopt;
  if (!knows_ || looks_) return read(now);
  if (is_foreign()) return now - asked_.sent_at < kWatchInterval ? std::nullopt : read(now);
  if (verdict_ == Verdict::pending) return swap(now);
  if (want_ == Want::claim || want_ == Want::release) return std::nullopt;
  const bool watches = want_ == Want::watch;
  const Milliseconds interval = !watches  ? kRenewInterval
                                : urgent_ ? kUrgentWatchInterval
                                          : kWatchInterval;
  if (now - asked_.sent_at < interval) return std::nullopt;
  const bool has_news = urgent_ || !held_.settled || entry_.record != held_;
  if (!watches && has_news && (urgent_ || !full_)) return swap(now);
  if (now - proven_at_ < kProveInterval || !entry_.record) return read(now);
  // A swap that no revision allows: it reads, and is refused by a witness that takes no writes.
  read(now);
  asked_.writes = true;
  proven_at_ = now;
  return Request{kNoRevision, *entry_.record, std::nullopt};
}

std::optional<WitnessProtocol::Request> WitnessProtocol::read(Instant now) {
  asked_.waits = true;
  asked_.swaps = asked_.writes = looks_ = false;
  asked_.seen = std::max(seen_, held_.term);
  asked_.sent_at = now;
  return Request{};
}

std::optional<WitnessProtocol::Request> WitnessProtocol::swap(Instant now) {
  if (verdict_ != Verdict::pending) want_ = Want::hold;
  auto record = wanted();
  if (!record) {
    if (verdict_ == Verdict::pending) refuse(record.error().text);
    trouble_ = record.error().text;
    // Whether the record is back, or another node has written one.
    return want_ == Want::claim ? std::nullopt : read(now);
  }
  asked_.waits = asked_.swaps = true;
  asked_.seen = std::max(seen_, held_.term);
  asked_.wish = wishes_;
  asked_.sent_at = now;
  if (wished_at_.ms == 0) wished_at_ = now;
  const bool over_damage =
      (want_ == Want::establish || want_ == Want::adopt) && damaged_revision_ != 0;
  const bool strikes = full_ && entry_.record && verdict_ == Verdict::pending;
  const auto struck = strikes ? strike_for(*entry_.record, *record) : std::nullopt;
  asked_.writes = !struck;
  return Request{over_damage ? damaged_revision_ : entry_.revision, std::move(*record), struck};
}

// ---------------------------------------------------------------- what is answered

bool WitnessProtocol::is_ours() const {
  return entry_.record && entry_.record->term == ours_ && entry_.record->primary == us_.node;
}

bool WitnessProtocol::is_foreign() const {
  if (want_ != Want::adopt || verdict_ != Verdict::pending || !entry_.record) return false;
  const WitnessRecord& record = *entry_.record;
  return ours_ < record.term || (record.primary != us_.node && record.primary != standby_.node);
}

bool WitnessProtocol::superseded() const {
  return knows_ && entry_.record && ours_ < entry_.record->term;
}

const std::string& WitnessProtocol::concern() const {
  return trouble_.empty() && full_ ? kFull : trouble_;
}

void WitnessProtocol::know(const WitnessEntry& entry, Instant now) {
  if (!knows_) proven_at_ = now;
  if (!knows_ || entry.revision != entry_.revision) unmoved_since_ = now;
  knows_ = true;
  entry_ = entry;
  damaged_revision_ = 0;
  answered_at_ = now;
  if (needs_record_) {
    trouble_ = !entry.record ? kNoRecord : entry.record->term < asked_.seen ? kOld : std::string();
  } else {
    trouble_ = is_foreign() ? kForeignRecord : "";
  }
}

void WitnessProtocol::take(const WitnessOutcome& outcome, Instant now) {
  asked_.waits = false;
  if (const auto* unknown = std::get_if<WitnessUnknown>(&outcome)) {
    if (unknown->full) return take_full();
    trouble_ = unknown->why;
    damaged_revision_ = unknown->damaged_revision;
    if (damaged_revision_ != 0) knows_ = true;  // That there is none.
    again_at_ = now + kAgain;
    const bool offered = want_ == Want::claim && claim_.offered && wished_at_.ms == 0;
    if (offered && verdict_ == Verdict::pending) refuse("it does not answer: " + unknown->why);
    return;
  }
  if (asked_.writes) full_ = false;
  if (const auto* conflict = std::get_if<WitnessConflict>(&outcome)) {
    const bool in_vain = asked_.swaps && !asked_.writes && conflict->entry == entry_;
    know(conflict->entry, now);
    if (!in_vain || verdict_ != Verdict::pending) return take_conflict();
    full_ = false;  // There may be space by now. The next swap tries a write to find out.
    return refuse(kFull);
  }
  know(std::get<WitnessDone>(outcome).entry, now);
  if (is_ours() && full_ && !asked_.swaps) renewed_at_ = asked_.sent_at;
  if (!asked_.swaps) return;
  if (is_ours()) hold_since(asked_.sent_at);
  if (asked_.wish == wishes_) verdict_ = Verdict::done;
}

// If deleting a record achieves the goal, that is requested next. A standby whose only evidence is
// silence waits longer first: its primary cannot renew, but may be alive (see machine.cpp).
void WitnessProtocol::take_full() {
  full_ = looks_ = true;
  if (!asked_.swaps || verdict_ != Verdict::pending || asked_.wish != wishes_) return;
  const auto record = wanted();
  const bool can_strike = record && entry_.record && strike_for(*entry_.record, *record);
  const bool waits = want_ == Want::claim && !claim_.peer_dead && !claim_.forced;
  if (!can_strike || waits) refuse(kFull);
}

void WitnessProtocol::hold_since(Instant sent_at) {
  renewed_at_ = sent_at;
  held_ = *entry_.record;
}

// Of a wish of a leader the next swap finds out what it means; if the witness is full there may be
// none, for the heir is struck out but once.
void WitnessProtocol::take_conflict() {
  if (verdict_ != Verdict::pending || asked_.wish != wishes_) return;
  const bool is_alone =
      want_ == Want::alone && full_ && is_ours() && entry_.record->insync.size() == 1;
  if (want_ != Want::claim && !is_alone) return;
  if (is_ours()) {  // An answer of it was lost.
    verdict_ = Verdict::done;
    hold_since(wished_at_);
  } else if (!claim_.peer_dead && !claim_.forced) {
    refuse("the record has changed: the primary is running, or another node leads");
  }
}

}  // namespace tandemq::failover
