#include "failover/forecast.hpp"

#include "base/fmt.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace tandemq::failover {
namespace {

constexpr const char* kGateway = "a failover.gateway is reachable";
constexpr const char* kFence = "when failover.fence_command has stopped the other node";

// Describes the delay after the peer's process dies, and after its machine dies.
std::string describe_delay(Milliseconds timeout, FailoverPolicy policy) {
  const std::string when = fmt::format(
      "at once if only its process dies, after {} ms if its machine does", timeout.count());
  switch (policy) {
    case FailoverPolicy::fence:
      return fmt::format("{}, and then only {}", when, kFence);
    case FailoverPolicy::gateway:
      return fmt::format("{}, and then only if {}", when, kGateway);
    case FailoverPolicy::automatic:
    case FailoverPolicy::heartbeat:
    case FailoverPolicy::manual:
      break;
  }
  return when;
}

constexpr const char* kNoWitness =
    "the witness does not respond: 'tandemqctl status --all' says why";

Forecast forecast_listed_standby(const Facts& facts, const Settings& settings) {
  if (!facts.witness.responds)
    return {false, std::string("does not take over, because ") + kNoWitness};
  if (!facts.witness.may_claim)
    return {false, "does not take over: the witness does not list it as in sync"};
  if (settings.policy == FailoverPolicy::manual)
    return {false, "does not take over by itself, because failover.policy is manual"};
  return {true, "takes over by the witness: " +
                    describe_delay(takeover_time(facts, settings), settings.policy)};
}

Forecast forecast_primary_with_witness(const Facts& facts) {
  if (facts.witness.responds) return {true, "continues alone as soon as the witness agrees"};
  return {false, std::string("stops, because ") + kNoWitness};
}

// With the policy `gateway`, a node takes over or continues alone only while a gateway answers. A
// standby that has just started has to wait for the first answer.
bool lacks_gateway(const Facts& facts, const Settings& settings, Instant now) {
  return settings.policy == FailoverPolicy::gateway && !gateway_responds(facts, settings, now);
}

constexpr const char* kNoGateway = "no failover.gateway is reachable";

Forecast forecast_standby(Role role, const Facts& facts, const Settings& settings, Instant now) {
  if (!facts.eligibility.can_serve)
    return {false, "does not take over: " + std::string(describe(PromotionBlocker::cannot_serve))};
  if (settings.witness) return forecast_listed_standby(facts, settings);
  Eligibility eligibility = facts.eligibility;
  eligibility.follows = false;
  const PromotionBlocker blocker = promotion_blocker(eligibility);
  if (blocker != PromotionBlocker::none)
    return {false, "does not take over: " + std::string(describe(blocker))};
  const bool manual = settings.policy == FailoverPolicy::manual;
  if (lacks_gateway(facts, settings, now))
    return {false, std::string("does not take over: ") + kNoGateway};
  if (role == Role::insync && facts.rules_differ)
    return {false, "does not take over: the nodes have different failover rules"};
  if (role == Role::insync && !manual)
    return {true, "takes over: " + describe_delay(takeover_time(facts, settings), settings.policy)};
  const char* why = manual ? "because failover.policy is manual" : "because it has no primary";
  return {false,
          fmt::format("does not take over by itself, {}: 'tandemqctl promote' makes it the primary",
                      why)};
}

Forecast forecast_syncing(const Facts& facts) {
  if (facts.eligibility.outdated)
    return {false,
            "does not take over: the primary continued without it, and it lacks acknowledged "
            "messages until it is in sync"};
  return {false, "does not take over: it is catching up, and not in sync yet"};
}

Forecast forecast_claiming(const Settings& settings) {
  if (settings.policy == FailoverPolicy::fence) return {false, "takes over " + std::string(kFence)};
  if (settings.policy == FailoverPolicy::gateway)
    return {true, "takes over if " + std::string(kGateway)};
  return {true, "is taking over"};
}

constexpr const char* kWithoutWitness =
    "This node sees no primary, and the witness does not respond: 'tandemqctl status --all' says "
    "why.";

// Explains the wait of a node with replication.nodes. Returns nothing if the reason is the same as
// without that list, and an empty text if the node is about to lead.
std::optional<std::string> start_wait_reason(const Facts& facts, const Settings& settings) {
  const Eligibility& eligibility = facts.eligibility;
  const WitnessFacts& witness = facts.witness;
  if (settings.start_rank == StartRank::none || eligibility.restored || eligibility.damaged)
    return std::nullopt;
  if (!facts.start.peer_rank || !eligibility.peer_end) {
    if (!witness.empty) return std::nullopt;
    return "The witness has no record of this pair, and the other node does not respond. Start "
           "that node, and the pair starts by itself. Only if it is lost for good: 'tandemqctl "
           "promote --force' makes this node the primary.";
  }
  if (witness.empty && witness.full)
    return "The witness takes no writes, so the pair cannot start. See 'tandemqctl status --all'.";
  if (settings.witness && !witness.responds && !witness.empty) return kWithoutWitness;
  if (!eligibility.can_serve)
    return std::string(describe(PromotionBlocker::cannot_serve)) + " Run 'tandemqctl doctor'.";
  const bool has_record = settings.witness && !witness.empty;
  if (starts_pair(facts, settings) && (!has_record || witness.may_claim)) return std::string();
  if (eligibility.peer_damaged) return std::nullopt;
  if (facts.start.peer_rank == StartRank::none)
    return "The other node is not the primary, and does not let this one start the pair. Give both "
           "the same replication.nodes, failover.policy and witness, or see 'tandemqctl status' "
           "there.";
  if (has_record && eligibility.end.lsn == 0 && eligibility.peer_end->lsn == 0)
    return "Neither node has data, but the witness has a record of this pair. Restore the data, or "
           "run 'tandemqctl promote --force' on one node to start without them.";
  if (!outranks_peer(eligibility, facts.start, settings.start_rank))
    return "This node waits for the other one to become the primary. If this persists, 'tandemqctl "
           "status' there says why.";
  return "This node may lack acknowledged messages, and the other one has no newer data. If the "
         "data of the other node are lost for good, run 'tandemqctl promote --force' here.";
}

}  // namespace

std::string wait_reason(Role role, const Facts& facts, const Settings& settings, Instant now) {
  const Eligibility& eligibility = facts.eligibility;
  const bool asked = facts.peer_dialled || eligibility.restored;
  const bool lacks_witness = settings.witness && !facts.witness.responds;
  if (eligibility.follows) return {};
  // Promoting this node would make a second primary.
  if (role == Role::reconciling && !eligibility.restored && asked && facts.hears_primary)
    return "The primary is running, but this node cannot connect to it. Check the network and the "
           "firewall for replication.peer.";
  if (asked && !traits_of(role).leads && role != Role::demoting) {
    if (auto reason = start_wait_reason(facts, settings)) return std::move(*reason);
  }
  if (lacks_witness && (role == Role::insync || role == Role::claiming)) return kWithoutWitness;
  if (role != Role::reconciling || !asked) return {};
  if (!facts.carrier_gone_at.is_never() && !eligibility.restored)
    return "This node has no carrier, and the other node may be serving clients. Check cable and "
           "switch.";
  if (const Instant at = lone_start_at(facts, settings, now); !at.is_never())
    return fmt::format(
        "The other node does not respond, and may have acknowledged messages that are missing "
        "here. "
        "Start that node, or this one becomes the primary without them in {} s.",
        std::chrono::ceil<Seconds>(std::max(at - now, 0ms)).count());
  constexpr const char* kOtherFirst =
      "Start the other node. Only if it is lost for good: 'tandemqctl promote --force' ";
  switch (operator_promotion_blocker(facts, settings, now)) {
    case PromotionBlocker::none:
      if (lacks_witness) return kWithoutWitness;
      return "This node sees no primary. If the other node does not serve clients either: "
             "run 'tandemqctl promote' here.";
    case PromotionBlocker::restored:
      return "This node has a restored backup and waits: 'tandemqctl promote --force' takes both "
             "nodes back to it, 'tandemqctl demote' discards it.";
    case PromotionBlocker::peer_has_more:
      return "No node is the primary, and the other one has newer data: 'tandemqctl promote' "
             "there.";
    case PromotionBlocker::damaged:
      return "The data of this node are damaged, and it waits for a full sync. Start the other "
             "node. Only if that one is lost or cannot become primary: 'tandemqctl promote "
             "--force' makes this node the primary with the data that could be read.";
    case PromotionBlocker::peer_damaged:
      return "The other node is damaged, and may have acknowledged messages that are missing here. "
             "If this persists, run 'tandemqctl promote --force' here; the other node then keeps "
             "the readable ones in 'tandemqctl diverged list'.";
    case PromotionBlocker::peer_returns:
      return "The other node has restarted and is about to become primary.";
    case PromotionBlocker::empty:
      return fmt::format(
          "This node has no data, and the other one does not respond. {}starts this node without "
          "data.",
          kOtherFirst);
    default:
      return fmt::format(
          "The last acknowledged messages may be missing here; the other node may have them. "
          "{}makes this node the primary without them.",
          kOtherFirst);
  }
}

Milliseconds takeover_time(const Facts& facts, const Settings& settings) {
  if (!settings.witness) return settings.heartbeat_timeout;
  return facts.witness.full ? settings.replication_timeout + kClaimDelay
                            : std::max(settings.heartbeat_timeout, kClaimDelay);
}

Forecast forecast_of(Role role, const Facts& facts, const Settings& settings, Instant now) {
  switch (role) {
    case Role::reconciling:
    case Role::insync:
      return forecast_standby(role, facts, settings, now);
    case Role::syncing:
      return forecast_syncing(facts);
    case Role::claiming:
      return forecast_claiming(settings);
    case Role::promoting:
      return {true, "is about to serve"};
    case Role::solo:
      return {true, "continues alone, as it does now"};
    case Role::paired:
      if (settings.witness) return forecast_primary_with_witness(facts);
      if (settings.policy == FailoverPolicy::gateway && facts.standby_is_offline)
        return {true, "continues alone: " +
                          describe_delay(settings.replication_timeout, FailoverPolicy::heartbeat)};
      if (lacks_gateway(facts, settings, now)) return {false, std::string("stops: ") + kNoGateway};
      return {true,
              "continues alone: " + describe_delay(settings.replication_timeout, settings.policy)};
    case Role::stalled:
      if (settings.witness) return forecast_primary_with_witness(facts);
      if (may_be_replaced(facts, settings))
        return {
            false,
            "stops and waits for the other node, which may have been the primary during a pause"};
      return {true, "holds its acknowledgements already, and continues alone: " +
                        describe_delay(settings.replication_timeout, settings.policy)};
    case Role::handover:
      return {false,
              "stops and waits for the other node, which may already be the primary: it was asked "
              "to take over"};
    case Role::demoting:
      break;
  }
  return {false, "is stepping down, and becomes the standby"};
}

}  // namespace tandemq::failover
