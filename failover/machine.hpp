// Machine: the failover state machine of one node: its current role and the action that is due.
// classify() turns the shell's observations into events. No other code evaluates the facts. The
// machine reads no clock and does no I/O.
// Owned by PairController; core thread.
#pragma once

#include "base/time.hpp"
#include "config/failover_config.hpp"
#include "failover/eligibility.hpp"
#include "failover/pair_start.hpp"
#include "failover/rules.hpp"
#include "failover/witness/witness_facts.hpp"
#include "replication/feed.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

namespace tandemq {
struct Config;
}

namespace tandemq::failover {

struct Settings {
  FailoverPolicy policy = FailoverPolicy::heartbeat;
  bool witness = false;  // A witness is configured and in use.
  // heartbeat.timeout_ms: a primary that is silent for this long counts as dead.
  Milliseconds heartbeat_timeout = 500ms;
  // replication.timeout_ms: without other proof, a primary continues alone this long after the last
  // contact. From then on, its standby assumes that it has.
  Milliseconds replication_timeout = 2s;
  // This node's place in replication.nodes; `none` without that list, or with the policy `manual`.
  StartRank start_rank = StartRank::none;
  // A primary writes its record again if the witness has lost it. This holds for a Lease and a
  // built-in witness. In etcd, only the operator knows that no other pair has the same key.
  bool restores_record = false;
  Milliseconds heartbeat_interval = 100ms;  // heartbeat.interval_ms
  Milliseconds start_alone_after{};         // failover.start_alone_after_s. Zero: never.

  // Returns the shortest pause or loss of the network during which a standby can take over from
  // its primary, whose last heartbeat may be one interval old already.
  [[nodiscard]] Milliseconds takeover_gap() const { return heartbeat_timeout - heartbeat_interval; }
};
// Returns the failover settings of `config`, with the policy `auto` resolved.
Settings settings_of(const Config& config);

// The state of this node's own disk, ordered from best to worst.
enum class Disk : std::uint8_t {
  sound,
  low,      // Less than store.low_bytes is free.
  damaged,  // Stored data have turned out to be unreadable.
  stalled,  // A write has not returned.
};

// The input of classify(), which PairController derives from a PairView.
struct Facts {
  Eligibility eligibility;  // Valid only while this node does not lead.
  StartFacts start;         // The same.
  // Dialling the peer has failed, or the peer has reported that it does not lead.
  bool peer_dialled = false;
  // The time of the last two-way contact. On a leader: the time since which the lost standby is
  // silent.
  Instant contact_at;
  // The time of the last input from the peer. It does not prove that the peer receives ours.
  Instant input_at;
  // Only while this node does not lead: a primary's heartbeats arrive on the second path.
  bool hears_primary = false;
  // The time since which this node has had a network, no primary, and no sign of its peer.
  Instant alone_since = Instant::never();
  Instant awake_since;  // See Machine::wake().
  // The peer's port has refused a connection since the last input, so its process is dead.
  bool refused = false;
  // GatewayRecord::responded_at() and since().
  Instant gateway_at;
  Instant gateway_since = Instant::never();
  bool has_gateways = false;
  // The time at which the virtual IP's interface lost its carrier. Never: it has a carrier.
  Instant carrier_gone_at = Instant::never();
  Instant carrier_missed_at;  // The last time at which it had none. Zero: it always had one.
  // The time at which a primary lost the virtual IP, or keepalived stopped on a standby. Never:
  // neither has happened.
  Instant address_gone_at = Instant::never();
  Disk disk = Disk::sound;
  // ---- Only while this node leads.
  // This node may offer the lead now; see Event::clients_lost and disk_failed.
  bool may_offer = false;
  bool serves = false;           // The listeners are open.
  bool wants_pair = false;       // The standby has caught up; see QuorumChange.
  bool wants_alone = false;      // The standby is lost.
  bool standby_follows = false;  // The standby follows, and knows that it is not in sync.
  // The standby has recorded that it is outdated, after the latest loss.
  bool standby_outdated = false;
  bool superseded = false;         // A newer term has been seen.
  Lsn committed = 0;               // The last committed record.
  Instant promised_at;             // See Feed::Status.
  Instant frame_at;                // The time of the last frame on the link.
  WitnessFacts witness;            // Valid only while a witness is in use.
  Switchover::Phase switchover{};  // The phase of a planned switchover to the standby.
  // The process was paused for Settings::takeover_gap() or longer while its standby was in sync,
  // `promised_at` was a whole timeout old by then, and no later ping has been answered.
  bool paused = false;
  // The standby's last report was that it lacks a carrier or a gateway.
  bool standby_is_offline = false;
  // ---- While the failover rules change; see rule_change.hpp.
  bool rules_differ = false;    // This standby does not take over by itself.
  bool adopts_witness = false;  // This primary admits no standby yet.
};

// Returns the event that the facts imply for a node in `role`, or nothing if there is none.
std::optional<Event> classify(Role role, const Facts& facts, const Settings& settings, Instant now);
// Returns whether a standby that claims the lead, or a primary that has lost its standby, may now
// start the check that the failover policy requires before it leads alone (witness, fence command
// or none). The primary first waits until a live standby would have taken over.
bool may_prove(Role role, const Facts& facts, const Settings& settings, Instant now);

// Returns whether this node is the one to start the pair, according to its peer's last response.
bool starts_pair(const Facts& facts, const Settings& settings);

// Returns whether a gateway has responded within heartbeat.timeout_ms.
bool gateway_responds(const Facts& facts, const Settings& settings, Instant now);

// Returns whether this node has a network now, as far as its policy can tell.
bool is_online(const Facts& facts, const Settings& settings, Instant now);

// Returns when a waiting node starts without its peer, if nothing changes. Never if it knows that
// it lacks messages, or if a witness, a fence or the operator is to decide.
Instant lone_start_at(const Facts& facts, const Settings& settings, Instant now);

// Returns why this primary would offer the lead to a standby in sync (Event::disk_failed or
// clients_lost), or nothing if it has no reason to.
std::optional<Event> reason_to_offer(const Facts& facts, const Settings& settings, Instant now);

// Returns whether this node has been running for long enough since its last pause to have heard a
// live peer, and to have read the input that had waited for it.
bool has_listened(Instant awake_since, const Settings& settings, Instant now);

// Returns whether the standby may have taken over while this primary was paused. The standby's
// silence or death then proves nothing, because it may have acknowledged messages first.
bool may_be_replaced(const Facts& facts, const Settings& settings);

// Returns why an operator must not promote this node without --force, or `none`. Extends
// promotion_blocker() with the witness's record and the time since the last contact.
PromotionBlocker operator_promotion_blocker(const Facts& facts, const Settings& settings,
                                            Instant now);

// Returns whether failover.fence_command must succeed before this node takes over or continues
// alone. True for the policy `fence`, unless the peer is known to be unable to take over.
bool needs_fence(Role role, const Facts& facts, const Settings& settings);

// Returns whether the nodes have been out of contact for so long that this node must renew the
// witness's record (a leader) or read it often (a standby). Always false while it leads alone.
bool misses_peer(Role role, const Facts& facts, const Settings& settings, Instant now);
// Returns whether the pair is healthy, and no timeout can be half over by `until`, even if nothing
// more arrives. A witness has deadlines of its own, so a pair with a witness is never calm.
bool stays_calm(Role role, const Facts& facts, const Settings& settings, Instant until);

class Machine {
 public:
  struct Change {
    Instant at;
    Role from{};
    Event event{};
    Role to{};
    std::string_view why;
  };
  static constexpr std::size_t kChangesKept = 100;

  explicit Machine(const Settings& settings) : settings_(settings) {}

  // Records that this process is running at `now`, and returns the time since the last call. Half
  // of heartbeat.timeout_ms or more is a pause. Call it many times a second, before classify():
  // after a pause, the peer's silence proves nothing for a while.
  Milliseconds wake(Instant now);
  [[nodiscard]] Instant awake_since() const { return awake_since_; }
  void use_witness(bool uses) { settings_.witness = uses; }
  // Applies the rule for `event`, which may change the role, and returns the action to execute.
  Action on_event(Event event, Instant now);
  [[nodiscard]] std::optional<Event> classify(const Facts& facts, Instant now) const {
    return failover::classify(role_, facts, settings_, now);
  }

  [[nodiscard]] Role role() const { return role_; }
  [[nodiscard]] const Settings& settings() const { return settings_; }
  // Returns how often this node has lost its standby while it led.
  [[nodiscard]] std::uint64_t losses() const { return losses_; }
  // Returns whether the last role change was a step-down because of a newer term.
  [[nodiscard]] bool is_superseded() const {
    return !changes_.empty() && changes_.back().event == Event::superseded;
  }
  // Returns whether the other node leads, or will take over when this one stops.
  [[nodiscard]] bool has_heir() const;
  // Returns the most recent role changes, oldest first.
  [[nodiscard]] const std::deque<Change>& changes() const { return changes_; }

 private:
  Settings settings_;
  Role role_ = Role::reconciling;
  std::uint64_t losses_ = 0;
  Instant woken_at_;  // The time of the last wake().
  Instant awake_since_;
  std::deque<Change> changes_;
};

std::string_view name_of(FailoverPolicy policy);

}  // namespace tandemq::failover
