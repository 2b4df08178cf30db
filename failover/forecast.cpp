#include "failover/forecast.hpp"

#include <algorithm>

#include <fmt/core.h>

namespace tandemq::failover {
namespace {

constexpr const char* kGateway = "a failover.gateway answers";
constexpr const char* kFence = "when failover.fence_command has ended the other node";

// How soon, if it is the process that dies, and if it is the machine.
std::string soon(Milliseconds silent_after, FailoverPolicy policy) {
  const std::string when = fmt::format(
      "at once if only its process dies, after {} ms if its machine does", silent_after.count());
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
    "the witness does not answer: 'tandemqctl witness show' says why";

Forecast of_listed(const Facts& facts, const Settings& settings) {
  if (!facts.witness.answers) return {false, std::string("does not take over, for ") + kNoWitness};
  if (!facts.witness.may_claim)
    return {false, "does not take over: the witness does not list it as in sync"};
  if (settings.policy == FailoverPolicy::manual)
    return {false, "does not take over by itself, because failover.policy is manual"};
  return {true,
          "takes over by the witness: " + soon(takeover_time(facts, settings), settings.policy)};
}

// Of a primary that has one.
Forecast of_witnessed(const Facts& facts) {
  if (facts.witness.answers) return {true, "goes on alone as soon as the witness agrees"};
  return {false, std::string("stops, for ") + kNoWitness};
}

// With the policy `gateway`, a node takes over or continues alone only while a gateway answers. A
// standby that has just started has to wait for the first answer.
bool lacks_gateway(const Facts& facts, const Settings& settings, Instant now) {
  const bool answers =
      !facts.gateway_since.is_never() && now - facts.gateway_at < settings.silent_after;
  return settings.policy == FailoverPolicy::gateway && !answers;
}

constexpr const char* kNoGateway = "no failover.gateway answers it";

Forecast of_standby(Role role, const Facts& facts, const Settings& settings, Instant now) {
  if (!facts.standing.can_serve)
    return {false, "does not take over: " + std::string(sentence_of(Objection::cannot_serve))};
  if (settings.witness) return of_listed(facts, settings);
  Standing standing = facts.standing;
  standing.follows = false;
  const Objection objection = promotion_blocker(standing);
  if (objection != Objection::none)
    return {false, "does not take over: " + std::string(sentence_of(objection))};
  const bool manual = settings.policy == FailoverPolicy::manual;
  if (lacks_gateway(facts, settings, now))
    return {false, std::string("does not take over: ") + kNoGateway};
  if (role == Role::insync && facts.rules_differ)
    return {false, "does not take over: the nodes have different failover rules"};
  if (role == Role::insync && !manual)
    return {true, "takes over: " + soon(takeover_time(facts, settings), settings.policy)};
  const char* why = manual ? "because failover.policy is manual" : "because it has no primary";
  return {false,
          fmt::format("does not take over by itself, {}: 'tandemqctl promote' makes it lead", why)};
}

Forecast of_syncing(const Facts& facts) {
  if (facts.standing.outdated)
    return {false,
            "does not take over: the primary went on without it, and it lacks acknowledged "
            "messages until it is in sync"};
  return {false, "does not take over: it is catching up, and not in sync yet"};
}

Forecast of_claiming(const Settings& settings) {
  if (settings.policy == FailoverPolicy::fence) return {false, "takes over " + std::string(kFence)};
  if (settings.policy == FailoverPolicy::gateway)
    return {true, "takes over if " + std::string(kGateway)};
  return {true, "is taking over"};
}

}  // namespace

std::string waits_for(Role role, const Facts& facts, const Settings& settings, Instant now) {
  const Standing& standing = facts.standing;
  const bool asked = facts.tried_peer || standing.restored;
  constexpr const char* kWithoutWitness =
      "This node sees no primary, and the witness does not answer: 'tandemqctl witness show' says "
      "why.";
  const bool lacks_witness = settings.witness && !facts.witness.answers;
  if (standing.follows) return {};
  if (lacks_witness && (role == Role::insync || role == Role::claiming)) return kWithoutWitness;
  if (role != Role::reconciling || !asked) return {};
  constexpr const char* kOtherFirst =
      "Start the other node. Only if it is lost for good: 'tandemqctl promote --force' ";
  switch (objection_to_promote(facts, settings, now)) {
    case Objection::none:
      if (lacks_witness) return kWithoutWitness;
      return "This node sees no primary. If the other node does not serve clients either: "
             "run 'tandemqctl promote' here.";
    case Objection::restored:
      return "This node has a restored backup and waits: 'tandemqctl promote --force' takes both "
             "nodes back to it, 'tandemqctl demote' discards it.";
    case Objection::peer_has_more:
      return "No node leads, and the other one has newer data: 'tandemqctl promote' there.";
    case Objection::damaged:
      return "The data of this node are damaged, and it waits for a full sync. Start the other "
             "node. Only if that one is lost or cannot lead: 'tandemqctl promote --force' leads "
             "here with the data that could be read.";
    case Objection::peer_damaged:
      return "The other node is damaged, and may have acknowledged messages that are missing here. "
             "If this lasts, run 'tandemqctl promote --force' here; the other node then keeps the "
             "readable ones in 'tandemqctl diverged list'.";
    case Objection::peer_returns:
      return "The other node has started again and leads in a moment.";
    case Objection::empty:
      return fmt::format(
          "This node has no data, and the other one does not answer. {}begins here with nothing.",
          kOtherFirst);
    default:
      return fmt::format(
          "The last acknowledged messages may be missing here; the other node may have them. "
          "{}leads here without them.",
          kOtherFirst);
  }
}

Milliseconds takeover_time(const Facts& facts, const Settings& settings) {
  if (!settings.witness) return settings.silent_after;
  return facts.witness.full ? settings.alone_after + kUnmoved
                            : std::max(settings.silent_after, kUnmoved);
}

Forecast forecast_of(Role role, const Facts& facts, const Settings& settings, Instant now) {
  switch (role) {
    case Role::reconciling:
    case Role::insync:
      return of_standby(role, facts, settings, now);
    case Role::syncing:
      return of_syncing(facts);
    case Role::claiming:
      return of_claiming(settings);
    case Role::promoting:
      return {true, "is about to serve"};
    case Role::solo:
      return {true, "goes on alone, as it does now"};
    case Role::paired:
      if (settings.witness) return of_witnessed(facts);
      if (settings.policy == FailoverPolicy::gateway && facts.standby_lacks_gateway)
        return {true, "goes on alone: " + soon(settings.alone_after, FailoverPolicy::heartbeat)};
      if (lacks_gateway(facts, settings, now)) return {false, std::string("stops: ") + kNoGateway};
      return {true, "goes on alone: " + soon(settings.alone_after, settings.policy)};
    case Role::stalled:
      if (settings.witness) return of_witnessed(facts);
      if (may_be_replaced(facts, settings))
        return {false, "stops and waits for the other node, which may have led during a pause"};
      return {true, "holds its acknowledgements already, and goes on alone: " +
                        soon(settings.alone_after, settings.policy)};
    case Role::handover:
      return {false,
              "stops and waits for the other node, which may lead already: it was offered that"};
    case Role::demoting:
      break;
  }
  return {false, "is stepping down, and follows the node that leads"};
}

}  // namespace tandemq::failover
