#include "failover/machine.hpp"

#include "config/config.hpp"
#include "config/nodes/pair_nodes.hpp"
#include "failover/probes/reach.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace tandemq::failover {
namespace {

constexpr std::array<std::string_view, 5> kPolicies = {"auto", "heartbeat", "gateway", "fence",
                                                       "manual"};

// Gateway policy: a share of the timeout is a margin in which neither node claims. A standby
// therefore never claims at the same time as its primary continues alone.
constexpr std::uint32_t kMarginDivisor = 2;

// The witness is asked often, and the record renewed, once this part of heartbeat.timeout_ms has
// passed without the other node.
constexpr std::uint32_t kMissedDivisor = 2;

// A gap between two polls of at least this fraction of heartbeat.timeout_ms counts as a pause.
constexpr std::uint32_t kPauseDivisor = 2;

bool is_silent(const Facts& facts, Milliseconds limit, Instant now) {
  return now - std::max(facts.contact_at, facts.input_at) >= limit;
}

bool is_out_of_touch(const Facts& facts, Milliseconds limit, Instant now) {
  return now - facts.contact_at >= limit;
}

bool starts_pair_now(const Facts& facts, const Settings& settings) {
  return facts.start.has_just_responded && starts_pair(facts, settings);
}

// Returns whether the peer may be the better primary. The last primary may have no gateway, and a
// machine that has rebooted may have done so from an older copy of its disk.
bool lets_peer_claim_first(const Facts& facts, const Settings& settings, Instant now) {
  const Eligibility& own = facts.eligibility;
  const bool misses_gateway = facts.has_gateways && !gateway_responds(facts, settings, now);
  const bool may_have_less = !own.peer_end || is_ahead(*own.peer_end, own.end);
  return !facts.carrier_gone_at.is_never() || (facts.witness.own && misses_gateway) ||
         (facts.witness.has_rebooted && may_have_less);
}

// The record names the nodes that may lead; this function only decides when to claim. A dead
// process is proof enough. Otherwise the standby's promise and the primary's renewals must have
// expired. A primary renews only while it misses its standby, so the record must stay unchanged
// from then on. At a full witness the primary cannot renew, and removes its standby after
// replication.timeout_ms instead.
bool may_ask_witness(const Facts& facts, const Settings& settings, Instant now) {
  const WitnessFacts& witness = facts.witness;
  if (starts_pair_now(facts, settings) && (witness.empty || witness.may_claim)) return true;
  if (!witness.may_claim) return false;
  if (lets_peer_claim_first(facts, settings, now) &&
      (witness.unchanged_since.is_never() ||
       now - witness.unchanged_since < settings.replication_timeout + kClaimDelay))
    return false;
  if (witness.own) return true;
  if (settings.policy == FailoverPolicy::manual) return false;
  if (facts.refused || witness.released) return true;
  const Milliseconds silence = witness.full ? settings.replication_timeout + kClaimDelay
                                            : std::max(settings.heartbeat_timeout, kClaimDelay);
  const Eligibility& own = facts.eligibility;
  const bool peer_has_less = own.peer_end && is_ahead(own.end, *own.peer_end);
  return (peer_has_less || is_silent(facts, silence, now)) && !witness.unchanged_since.is_never() &&
         now - witness.unchanged_since >= kClaimDelay;
}

std::optional<Event> classify_witnessed(Role role, const Facts& facts, const Settings& settings,
                                        Instant now) {
  if (role != Role::reconciling && facts.witness.left_out) return Event::outdated;
  if (role == Role::claiming || !may_ask_witness(facts, settings, now)) return std::nullopt;
  return role == Role::insync ? Event::primary_gone : Event::witness_allows;
}

// Returns whether nothing but the nodes' own observations keeps both from leading. A witness knows
// whether the standby has taken over. With `manual` the standby never does so by itself, and with
// `fence` it ends the primary first.
bool is_unguarded(const Settings& settings) {
  return !settings.witness && settings.policy != FailoverPolicy::manual &&
         settings.policy != FailoverPolicy::fence;
}

// Returns whether this node has not lost and regained its network since the last contact with the
// peer. A carrier that has returned proves nothing: a switch port may not forward for another 30 s.
bool has_no_gap(const Facts& facts, const Settings& settings) {
  return settings.policy == FailoverPolicy::gateway ? facts.gateway_since < facts.contact_at
                                                    : facts.carrier_missed_at <= facts.contact_at;
}

// Returns whether this standby has had a network for a whole timeout in which the primary was
// silent. If so, it is the primary that is dead or cut off.
bool has_outlasted_primary(const Facts& facts, const Settings& settings, Instant now) {
  if (!has_listened(facts.awake_since, settings, now)) return false;
  if (!is_unguarded(settings)) return true;
  const Instant silent_since = std::max(facts.contact_at, facts.input_at);
  return has_no_gap(facts, settings) &&
         (settings.policy != FailoverPolicy::gateway ||
          facts.gateway_at >= silent_since + settings.heartbeat_timeout);
}

// Returns whether this primary was never offline for long enough to be replaced. A standby that has
// answered a ping waits for a whole timeout, so a gap that ends early in that time is harmless.
bool has_stayed_online(const Facts& facts, const Settings& settings) {
  return has_no_gap(facts, settings) ||
         (settings.policy == FailoverPolicy::gateway &&
          facts.gateway_since <= facts.promised_at + settings.takeover_gap());
}

// Returns whether this primary has had a network for as long as its standby could have taken over.
bool has_outlasted_standby(const Facts& facts, const Settings& settings) {
  return has_stayed_online(facts, settings) &&
         (settings.policy != FailoverPolicy::gateway ||
          facts.gateway_at >= facts.contact_at + settings.replication_timeout);
}

// Returns whether the primary may have continued without this node.
bool may_be_alone(const Facts& facts, const Settings& settings, Instant now) {
  const bool by_gateway = settings.policy == FailoverPolicy::gateway;
  const Milliseconds margin = by_gateway ? settings.heartbeat_timeout / kMarginDivisor : 0ms;
  return is_out_of_touch(
      facts, settings.replication_timeout - std::min(settings.replication_timeout, margin), now);
}

// Classifies for an in-sync or claiming standby that no longer receives anything.
std::optional<Event> classify_orphan(Role role, const Facts& facts, const Settings& settings,
                                     Instant now) {
  const bool may_lack = facts.eligibility.outdated || !facts.eligibility.in_sync;
  if (may_lack || may_be_alone(facts, settings, now)) return Event::outdated;
  const bool gone = facts.refused || is_silent(facts, settings.heartbeat_timeout, now);
  if (role == Role::claiming)
    return gone && facts.eligibility.can_serve ? std::nullopt : std::optional(Event::denied);
  if (!gone || settings.policy == FailoverPolicy::manual || facts.rules_differ) return std::nullopt;
  Eligibility eligibility = facts.eligibility;
  eligibility.follows = false;  // Connections to a lost host are not closed.
  if (promotion_blocker(eligibility) != PromotionBlocker::none) return std::nullopt;
  return Event::primary_gone;
}

std::optional<Event> classify_standby(Role role, const Facts& facts, const Settings& settings,
                                      Instant now) {
  const Eligibility& eligibility = facts.eligibility;
  // Unless the policy is manual, a connection to a silent primary counts as lost.
  const bool has_contact = settings.policy == FailoverPolicy::manual ||
                           !is_silent(facts, settings.heartbeat_timeout, now);
  if (eligibility.follows && has_contact) {
    if (role == Role::reconciling || role == Role::claiming) return Event::following;
    if (role == Role::insync && !eligibility.in_sync) return Event::outdated;
    if (role == Role::syncing && eligibility.in_sync) return Event::in_sync;
    return std::nullopt;
  }
  if (role == Role::syncing) return Event::link_lost;
  if (settings.witness) return classify_witnessed(role, facts, settings, now);
  if (role != Role::reconciling) return classify_orphan(role, facts, settings, now);
  if (facts.peer_dialled && leads_again(eligibility)) return Event::was_primary;
  if (starts_pair_now(facts, settings)) return Event::both_wait;
  if (lone_start_at(facts, settings, now) <= now) return Event::waited;
  return std::nullopt;
}

// Neither the standby nor the witness has answered in time. Both deadlines count from the sending
// of the last answered request. They end shortly before a standby without contact may claim.
bool is_cut_off(const Facts& facts, const Settings& settings, Instant now) {
  constexpr Milliseconds kBefore = kClaimDelay - kRenewalValidity;
  const auto promised = std::max(settings.heartbeat_timeout, kClaimDelay) - kBefore;
  return settings.witness && now - facts.promised_at >= promised &&
         now - facts.witness.renewed_at >= kRenewalValidity;
}

// One cable may carry both the clients and the link, so that no handover is possible. A primary
// that still has the witness or the second path would continue alone, and keep the standby from
// serving anyone. Without either, the standby may be dead, and this node could not lead again.
bool blocks_standby(const Facts& facts, const Settings& settings, Instant now) {
  // With `fence`, a brief loss of carrier would get a healthy machine switched off.
  if (settings.policy == FailoverPolicy::manual || settings.policy == FailoverPolicy::fence)
    return false;
  const bool has_lost_link = now - facts.frame_at >= settings.heartbeat_timeout;
  if (!has_lost_link || !lacks_network(facts, settings, now)) return false;
  // A gateway may have failed together with the standby, so only a lost carrier speaks for itself.
  return !is_silent(facts, settings.heartbeat_timeout / kMissedDivisor, now) ||
         (settings.witness && reach_of(facts, settings, now) == Reach::none);
}

// A node that is cut off from everything cannot rule out that its standby takes over. The same
// applies if it was cut off for a while since its last contact with the standby, or paused.
bool is_isolated(Role role, const Facts& facts, const Settings& settings, Instant now) {
  if (role == Role::stalled && may_be_replaced(facts, settings) &&
      (facts.refused || now - facts.awake_since >= settings.replication_timeout))
    return true;
  if (role == Role::promoting || role == Role::solo) return false;
  if (facts.refused || facts.standby_is_offline || !has_listened(facts.awake_since, settings, now))
    return false;
  if (role != Role::stalled && blocks_standby(facts, settings, now)) return true;
  if (role == Role::handover || !is_unguarded(settings)) return false;
  if (role == Role::stalled && (facts.standby_follows || facts.standby_outdated)) return false;
  if (is_silent(facts, settings.heartbeat_timeout, now) && !is_online(facts, settings, now))
    return true;
  return role == Role::stalled && is_out_of_touch(facts, settings.replication_timeout, now) &&
         !has_stayed_online(facts, settings);
}

std::optional<Event> classify_leader(Role role, const Facts& facts, const Settings& settings,
                                     Instant now) {
  // The claim of a standby that was offered the lead may be seen before its response.
  const bool claimed = facts.witness.superseded && role != Role::handover;
  if (facts.superseded || claimed) return Event::superseded;
  if (role == Role::handover) {
    if (facts.switchover == Switchover::Phase::accepted) return Event::taken_over;
    if (facts.switchover == Switchover::Phase::none) return Event::declined;
  }
  if (is_isolated(role, facts, settings, now)) return Event::isolated;
  if (role == Role::promoting) return facts.serves ? std::optional(Event::serving) : std::nullopt;
  if (role != Role::solo && is_cut_off(facts, settings, now)) return Event::cut_off;
  if (role != Role::stalled && facts.wants_alone) return Event::standby_lost;
  const bool may_pair =
      settings.witness ? facts.witness.responds && !facts.witness.full : !facts.adopts_witness;
  if (role == Role::solo && facts.wants_pair && may_pair) return Event::standby_caught_up;
  if (role != Role::paired) return std::nullopt;
  if (facts.switchover == Switchover::Phase::drained) return Event::drained;
  const bool offers = facts.may_offer && facts.switchover == Switchover::Phase::none;
  return offers ? reason_to_offer(facts, settings, now) : std::nullopt;
}

}  // namespace

Settings settings_of(const Config& config) {
  FailoverPolicy policy = config.failover.policy;
  if (policy == FailoverPolicy::automatic)
    policy = config.failover.gateways.empty() ? FailoverPolicy::heartbeat : FailoverPolicy::gateway;
  const bool witness = has_witness(config);
  if (witness && policy == FailoverPolicy::gateway) policy = FailoverPolicy::heartbeat;
  Settings settings{policy, witness, config.failover.heartbeat_timeout, config.replication.timeout};
  if (!config.replication.nodes.empty() && policy != FailoverPolicy::manual)
    settings.start_rank = is_first_node(config.replication) ? StartRank::first : StartRank::second;
  settings.restores_record = witness && config.witness.etcd.empty();
  settings.heartbeat_interval = config.replication.heartbeat_interval;
  settings.start_alone_after = config.failover.start_alone_after;
  return settings;
}

bool starts_pair(const Facts& facts, const Settings& settings) {
  return starts_pair(facts.eligibility, facts.start, settings.start_rank);
}

bool gateway_responds(const Facts& facts, const Settings& settings, Instant now) {
  return !facts.gateway_since.is_never() && now - facts.gateway_at < settings.heartbeat_timeout;
}

std::optional<Event> classify(Role role, const Facts& facts, const Settings& settings,
                              Instant now) {
  if (role == Role::demoting) return std::nullopt;
  return traits_of(role).leads ? classify_leader(role, facts, settings, now)
                               : classify_standby(role, facts, settings, now);
}

bool may_prove(Role role, const Facts& facts, const Settings& settings, Instant now) {
  if (role == Role::claiming)
    return settings.witness || (is_online(facts, settings, now) &&
                                (facts.refused || has_outlasted_primary(facts, settings, now)));
  if (role != Role::stalled || may_be_replaced(facts, settings)) return false;
  if (settings.witness || settings.policy == FailoverPolicy::manual || facts.refused) return true;
  if (facts.standby_follows || facts.standby_outdated) return true;
  // After a pause of this process the peer may lead, so wait a full timeout for it to respond.
  return is_out_of_touch(facts, settings.replication_timeout, now) &&
         now - facts.awake_since >= settings.replication_timeout &&
         (!is_unguarded(settings) || facts.standby_is_offline ||
          has_outlasted_standby(facts, settings));
}

bool is_online(const Facts& facts, const Settings& settings, Instant now) {
  return facts.carrier_gone_at.is_never() &&
         (settings.policy != FailoverPolicy::gateway || gateway_responds(facts, settings, now));
}

Instant lone_start_at(const Facts& facts, const Settings& settings, Instant now) {
  if (settings.start_alone_after == 0ms || !is_unguarded(settings)) return Instant::never();
  const Eligibility& eligibility = facts.eligibility;
  const PromotionBlocker blocker = operator_promotion_blocker(facts, settings, now);
  const bool is_in_doubt = blocker == PromotionBlocker::none ||
                           blocker == PromotionBlocker::alone ||
                           blocker == PromotionBlocker::unknown;
  const bool lacks_records =
      eligibility.end.lsn == 0 || eligibility.refilled ||
      (eligibility.was == NodeState::Role::standby && eligibility.end.term < eligibility.term_seen);
  if (!is_in_doubt || lacks_records || facts.disk > Disk::low) return Instant::never();
  return facts.alone_since + settings.start_alone_after;
}

std::optional<Event> reason_to_offer(const Facts& facts, const Settings& settings, Instant now) {
  if (facts.disk > Disk::low) return Event::disk_failed;
  const bool is_unreachable = lacks_reach(facts, settings, now);
  // A primary with a low disk still delivers, so it keeps the clients that only it can serve.
  if (facts.disk == Disk::low && (is_unreachable || !facts.standby_is_offline))
    return Event::disk_failed;
  // The standby would decline. If it died instead, the unanswered offer would stop this node.
  if (facts.standby_is_offline && reach_of(facts, settings, now) == Reach::carrier)
    return std::nullopt;
  return is_unreachable ? std::optional(Event::clients_lost) : std::nullopt;
}

bool has_listened(Instant awake_since, const Settings& settings, Instant now) {
  return now - awake_since >= settings.heartbeat_timeout / kPauseDivisor;
}

bool may_be_replaced(const Facts& facts, const Settings& settings) {
  return is_unguarded(settings) && facts.paused && !facts.standby_follows &&
         !facts.standby_outdated;
}

PromotionBlocker operator_promotion_blocker(const Facts& facts, const Settings& settings,
                                            Instant now) {
  const Eligibility& eligibility = facts.eligibility;
  const PromotionBlocker blocker = promotion_blocker(eligibility);
  if (blocker == PromotionBlocker::follows || blocker == PromotionBlocker::incomplete ||
      blocker == PromotionBlocker::restored || blocker == PromotionBlocker::damaged)
    return blocker;
  // The witness's record overrides the gaps in this node's own knowledge.
  if (settings.witness && facts.witness.may_claim) return PromotionBlocker::none;
  if (blocker != PromotionBlocker::none) return blocker;
  if (settings.witness)
    return facts.witness.newer ? PromotionBlocker::older : PromotionBlocker::none;
  // A peer that has responded has reported where its log ends. With `manual`, only the operator
  // knows how the primary ended.
  const bool may_lack = eligibility.in_sync && !eligibility.peer_end &&
                        settings.policy != FailoverPolicy::manual &&
                        may_be_alone(facts, settings, now);
  return may_lack ? PromotionBlocker::alone : PromotionBlocker::none;
}

bool needs_fence(Role role, const Facts& facts, const Settings& settings) {
  // A node that the witness does not list cannot take over. The node that led last does not fence
  // its peer to lead again, nor does a node whose peer lets it start the pair.
  const bool yields = facts.standby_follows || facts.standby_outdated;
  const bool is_next = facts.witness.own || starts_pair(facts, settings);
  const bool is_harmless =
      role == Role::stalled ? yields || settings.witness : settings.witness && is_next;
  return settings.policy == FailoverPolicy::fence && !is_harmless;
}

bool misses_peer(Role role, const Facts& facts, const Settings& settings, Instant now) {
  const Milliseconds most = settings.heartbeat_timeout / kMissedDivisor;
  if (role == Role::promoting || role == Role::solo) return false;
  if (traits_of(role).leads) return now - facts.promised_at >= most;
  return !facts.eligibility.follows || now - facts.contact_at >= most;
}

bool stays_calm(Role role, const Facts& facts, const Settings& settings, Instant until) {
  if ((role != Role::paired && role != Role::insync) || settings.witness) return false;
  // With a shorter timeout, the gap between two calm polls would be close to a pause.
  if (settings.heartbeat_timeout < FailoverConfig().heartbeat_timeout) return false;
  const bool misses_gateway =
      facts.has_gateways && until - facts.gateway_at >= settings.heartbeat_timeout / kMissedDivisor;
  return !misses_peer(role, facts, settings, until) && !misses_gateway &&
         facts.carrier_gone_at.is_never() && facts.address_gone_at.is_never() &&
         facts.disk == Disk::sound && facts.switchover == Switchover::Phase::none;
}

Milliseconds Machine::wake(Instant now) {
  const Milliseconds gap = now - std::exchange(woken_at_, now);
  if (gap >= settings_.heartbeat_timeout / kPauseDivisor) awake_since_ = now;
  return gap;
}

Action Machine::on_event(Event event, Instant now) {
  const Rule& rule = rule_for(role_, event);
  if (rule.to != role_) {
    changes_.push_back({now, role_, event, rule.to, rule.why});
    if (changes_.size() > kChangesKept) changes_.pop_front();
    if (rule.to == Role::stalled) ++losses_;
  }
  role_ = rule.to;
  return rule.action;
}

bool Machine::has_heir() const {
  if (role_ == Role::paired) return settings_.policy != FailoverPolicy::manual;
  return is_superseded() || (!changes_.empty() && changes_.back().event == Event::taken_over);
}

std::string_view name_of(FailoverPolicy policy) {
  return kPolicies[static_cast<std::size_t>(policy)];
}

}  // namespace tandemq::failover
