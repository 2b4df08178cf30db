// WitnessProtocol: turns this node's goal into requests to the witness, and evaluates the answers.
// One request is in flight at a time. A swap with an unknown outcome is retried until one
// completes, because a read cannot settle it (see WitnessUnknown). Deadlines count from the sending
// of a request, so they never end earlier at the witness than on this node.
// etcd keeps every revision, so a leader writes only in three cases: the record has changed, a
// witness restored from a backup has lost it, or the standby is missing and a renewal is due.
// It sends nothing and reads no clock. Owned by WitnessRequests; core thread.
#pragma once

#include "base/time.hpp"
#include "failover/witness/witness.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

namespace tandemq::failover {

// A primary may serve for this long after it has sent its last renewal.
inline constexpr Milliseconds kRenewalValidity = 800ms;
// A standby must see the record unchanged for this long before it claims: longer than that.
inline constexpr Milliseconds kClaimDelay = 900ms;

inline constexpr const char* kForeignRecord =
    "The witness has the record of another pair, or of an earlier one, with the same cluster.id. "
    "Use another etcd. If no pair uses the record any more, delete the keys /tandemq/CLUSTER and "
    "/tandemq/CLUSTER/heir with 'etcdctl del'";

class WitnessProtocol {
 public:
  enum class Goal : std::uint8_t {
    watch,      // To know what stands there.
    claim,      // To lead, in a new term.
    hold,       // The record of its leadership, as it is.
    admit,      // Its standby in sync.
    alone,      // Only this node listed.
    release,    // To be waited for no more.
    establish,  // A record where there is none that is of use.
    adopt,      // The first record of a primary that has led without the witness.
  };
  enum class Verdict : std::uint8_t { pending, done, refused };
  // Nothing expected: a read.
  struct Request {
    std::optional<std::uint64_t> expects;
    WitnessRecord record;
    std::optional<WitnessKey> removed;  // Instead of a record.

    void send(Witness& witness, Witness::Callback callback) const;
  };
  struct Claim {
    Term term;
    bool forced = false;     // The operator answers for what may be missing.
    bool pair_here = false;  // See claim() of witness_record.hpp.
    bool peer_dead = false;  // A renewal that is seen now is older than its end.
    // The primary of this term has offered the lead. It is alive, and serves no clients in this
    // term until it learns that no claim was made. So the record is read first. If that read gets
    // no answer, no claim is made.
    std::optional<Term> offered = std::nullopt;
    // The peer is damaged, and this node has all that was acknowledged up to this term. So a record
    // that is no newer need not list this node.
    std::optional<Term> inherited = std::nullopt;
    bool operator==(const Claim&) const = default;
  };

  WitnessProtocol(WitnessMember us, ReplicationMode mode) : us_(std::move(us)), mode_(mode) {}

  // ---- What is wanted. A new wish ends the last one; a request under way is waited for.
  void watch();
  void claim(const Claim& claim);
  void hold();  // What was claimed.
  // A leader that is listed alone cannot be cut off before it asks for this.
  void admit(const WitnessMember& standby, Instant now);
  void alone();
  void release();
  // Whatever stands there: of a leader the record of its term, otherwise the first one of a
  // cluster.
  void establish(const WitnessRecord& record);
  // Replaces only an older record that names this node or `standby` as the primary. Any other one
  // is reported as error() until it is gone.
  void adopt(const WitnessRecord& record, const std::string& standby);
  // While the witness is not in use, a missing or old record is no trouble.
  void set_needs_record(bool needs) { needs_record_ = needs; }
  // See misses_peer(): a leader renews, another node asks often.
  void set_urgent(bool urgent) { urgent_ = urgent; }
  // The highest term that this node has seen. An older record is not what stood there last.
  void set_seen(Term term) { seen_ = std::max(seen_, term); }

  // ---- The shell: sends this, if there is something, and brings its outcome.
  std::optional<Request> due(Instant now);
  void on_outcome(const WitnessOutcome& outcome, Instant now);

  // ---- What follows.
  [[nodiscard]] const WitnessMember& us() const { return us_; }
  [[nodiscard]] Term ours() const { return ours_; }  // Of the last claim.
  [[nodiscard]] Goal goal() const { return goal_; }
  [[nodiscard]] Verdict verdict() const { return verdict_; }     // Of the wish.
  [[nodiscard]] const std::string& why() const { return why_; }  // It was refused.
  // The last that was seen; nothing is known before the first answer.
  [[nodiscard]] bool knows_entry() const { return knows_entry_; }
  [[nodiscard]] const WitnessEntry& entry() const { return entry_; }
  [[nodiscard]] Instant unchanged_since() const { return unchanged_since_; }
  [[nodiscard]] Instant responded_at() const { return responded_at_; }  // Zero: never.
  // When the last swap of this term that was done was sent. Zero: none.
  [[nodiscard]] Instant renewed_at() const { return renewed_at_; }
  // Another node leads there, in a newer term.
  [[nodiscard]] bool superseded() const;
  // It takes no writes, as far as is known. A renewal is then an answer that shows this node
  // leading.
  [[nodiscard]] bool full() const { return full_; }
  // Why it does not answer, or what stands there is of no use; empty: all is well.
  [[nodiscard]] const std::string& error() const { return error_; }
  // The same; or, if it answers, that it takes no writes.
  [[nodiscard]] const std::string& warning() const;
  // The record by which this node would lead; the error says why it may not.
  [[nodiscard]] Result<WitnessRecord> claimed(const Claim& claim) const;

 private:
  void begin(Goal goal, Verdict verdict);
  std::optional<Request> read(Instant now);
  std::optional<Request> swap(Instant now);
  void remember(const WitnessEntry& entry, Instant now);
  void on_full();
  void on_conflict();
  void hold_since(Instant sent_at);
  void refuse(std::string why);
  [[nodiscard]] Result<WitnessRecord> wanted() const;
  [[nodiscard]] bool is_ours() const;
  [[nodiscard]] bool is_foreign() const;

  const WitnessMember us_;
  const ReplicationMode mode_;
  Goal goal_ = Goal::watch;
  Verdict verdict_ = Verdict::done;
  std::string why_;
  Claim claim_;
  Term ours_;  // Of the last claim, done or not.
  WitnessMember standby_;
  WitnessRecord record_;  // To establish.
  WitnessRecord
      held_;  // Of a leader: what it has written last, which no other node can have changed.
  Term seen_;
  struct SentRequest {  // The last one.
    Instant sent_at;
    bool waits = false;  // For its answer.
    bool swaps = false;
    bool writes = false;  // The same, and not to strike out.
    Term seen;            // seen_ was this.
    std::uint64_t goal_number = 0;
  };
  SentRequest last_request_;

  bool knows_entry_ = false;
  WitnessEntry entry_;
  std::uint64_t damaged_revision_ = 0;  // Revision of a value that is not a valid record.
  Instant unchanged_since_ = Instant::never();
  Instant responded_at_;
  Instant renewed_at_;
  std::string error_;

  bool needs_record_ = true;
  bool urgent_ = false;
  bool full_ = false;
  bool reads_next_ = false;  // A read is next.
  Instant proven_at_;        // Whether it takes writes was asked.
  std::uint64_t goal_number_ = 0;
  Instant first_swap_at_;  // The first swap for it was sent. Zero: none was.
  Instant again_at_;       // Not sooner.
};

}  // namespace tandemq::failover
