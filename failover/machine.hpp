// Machine: the failover state machine of one node: its current role and the action that is due.
// classify() turns the shell's observations into events. No other code evaluates the facts. The
// machine reads no clock and does no I/O.
// Owned by PairController; core thread.
#pragma once

#include "base/time.hpp"
#include "config/failover_config.hpp"
#include "failover/eligibility.hpp"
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
  bool witness = false;  // There is one, and it decides.
  // heartbeat.timeout_ms: a primary that is silent for this long is gone.
  Milliseconds heartbeat_timeout = 500ms;
  // replication.timeout_ms: without a proof a primary continues alone only this long after the last
  // contact; from then on a standby assumes that it has.
  Milliseconds replication_timeout = 2s;
};
Settings settings_of(const Config& config);

// The state of this node's own disk, the best first.
enum class Disk : std::uint8_t {
  sound,
  damaged,  // Stored data have turned out to be unreadable.
  stalled,  // A write does not return.
};

// What PairController makes of a PairView.
struct Facts {
  Eligibility eligibility;    // Of a node that does not lead.
  bool peer_dialled = false;  // It was dialled in vain, or has answered that it does not lead.
  Instant contact_at;         // The last contact in both directions; of a leader: when it was lost.
  // The last heartbeat or other input from the peer. It does not prove that the peer receives ours.
  Instant input_at;
  Instant awake_since;   // See Machine::wake().
  bool refused = false;  // Since then its port refuses connections, so its process is dead.
  // Of the gateways; see GatewayRecord.
  Instant gateway_at;
  Instant gateway_since = Instant::never();
  bool has_gateways = false;
  // Of the interface where the virtual address belongs; never: it has one.
  Instant carrier_gone_at = Instant::never();
  // Of a primary: the virtual address, which was here. Of a standby: keepalived, which would bring
  // it. Never: it is there.
  Instant address_gone_at = Instant::never();
  Disk disk = Disk::sound;
  // Of a node that leads.
  bool may_offer = false;          // The lead; see Event::clients_lost and disk_failed.
  bool serves = false;             // The listeners are open.
  bool wants_pair = false;         // The standby has all; see QuorumChange.
  bool wants_alone = false;        // The standby is lost.
  bool standby_follows = false;    // It follows, knowing that it is not in sync.
  bool standby_outdated = false;   // It has written down that it is outdated, after this loss.
  bool superseded = false;         // A newer term has been seen.
  Instant promised_at;             // See Feed::Status.
  WitnessFacts witness;            // If there is one.
  Switchover::Phase switchover{};  // To the standby, as an operator wants it.
  // The process was paused while its standby was in sync, and no later ping has been answered.
  bool paused = false;
  // The standby's last report was that no gateway responds to it, so it cannot take over.
  bool standby_lacks_gateway = false;
  // During a change of the rules; see rule_change.hpp.
  bool rules_differ = false;    // This standby does not take over by itself.
  bool adopts_witness = false;  // This primary admits no standby yet.
};

// What follows from the facts in this role; nothing: all is as it was.
std::optional<Event> classify(Role role, const Facts& facts, const Settings& settings, Instant now);
// Whether it is time to ask what the policy asks for: a leader waits until a standby that claims
// would have done so.
bool may_prove(Role role, const Facts& facts, const Settings& settings, Instant now);

// Returns whether a gateway has responded within heartbeat.timeout_ms.
bool gateway_responds(const Facts& facts, const Settings& settings, Instant now);

// Whether the standby may have taken over during a pause of this primary. Its silence or its death
// then proves nothing: it may have acknowledged messages first.
bool may_be_replaced(const Facts& facts, const Settings& settings);

// Why an operator must not have this node lead without force: what it knows of its own data, and
// what the witness or the time since the last contact say.
PromotionBlocker operator_promotion_blocker(const Facts& facts, const Settings& settings,
                                            Instant now);

// Whether the proof is the fence: not for a standby that cannot take over, and says so.
bool needs_fence(Role role, const Facts& facts, const Settings& settings);

// Whether this node must renew its record at the witness, or read the peer's: they do not hear each
// other. Never of a node that leads alone.
bool misses_peer(Role role, const Facts& facts, const Settings& settings, Instant now);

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

  // Before the facts are looked at, many times a second. After a pause this process has received
  // nothing, so it must listen again before it counts the silence of the peer. Returns true after
  // a pause.
  bool wake(Instant now);
  [[nodiscard]] Instant awake_since() const { return awake_since_; }
  void use_witness(bool uses) { settings_.witness = uses; }
  // What has happened; says what has to be done.
  Action on_event(Event event, Instant now);
  [[nodiscard]] std::optional<Event> classify(const Facts& facts, Instant now) const {
    return failover::classify(role_, facts, settings_, now);
  }

  [[nodiscard]] Role role() const { return role_; }
  [[nodiscard]] const Settings& settings() const { return settings_; }
  // How often this node, as a leader, has lost its standby.
  [[nodiscard]] std::uint64_t losses() const { return losses_; }
  // It has just stepped down because its peer has seen a newer term.
  [[nodiscard]] bool is_superseded() const {
    return !changes_.empty() && changes_.back().event == Event::superseded;
  }
  // The other node leads, or takes over when this one stops.
  [[nodiscard]] bool has_heir() const;
  // Of the role, the newest last.
  [[nodiscard]] const std::deque<Change>& changes() const { return changes_; }

 private:
  Settings settings_;
  Role role_ = Role::reconciling;
  std::uint64_t losses_ = 0;
  Instant woken_at_;  // Last.
  Instant awake_since_;
  std::deque<Change> changes_;
};

std::string_view name_of(FailoverPolicy policy);

}  // namespace tandemq::failover
