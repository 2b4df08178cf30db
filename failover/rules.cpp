#include "failover/rules.hpp"

namespace tandemq::failover {
namespace {

constexpr std::array<RoleTraits, kRoles> kTraits = {{
    {"reconciling", false, false, false},
    {"syncing", false, false, false},
    {"insync", false, false, false},
    {"claiming", false, false, false},
    {"promoting", true, false, false},
    {"solo", true, true, true},
    {"paired", true, true, true},
    {"stalled", true, false, true},
    {"handover", true, false, true},
    {"demoting", false, false, false},
}};
constexpr std::array<std::string_view, kEvents> kEventNames = {
    "following",      "in sync",
    "link lost",      "outdated",
    "primary gone",   "confirmed",
    "denied",         "was primary",
    "witness allows", "both wait",
    "waited",         "promote",
    "serving",        "standby caught up",
    "standby lost",   "isolated",
    "superseded",     "cut off",
    "demote",         "clients lost",
    "disk failed",    "drained",
    "taken over",     "declined",
    "handed over",    "failed"};
constexpr std::array<std::string_view, kActions> kActionNames = {
    "none",     "prove",     "lead",       "take vip",  "pair",
    "go alone", "step down", "step aside", "hand over", "offer"};

using R = Role;
using E = Event;
using A = Action;

// Returns a set of roles as a bit mask.
constexpr std::uint32_t set(std::initializer_list<Role> roles) {
  std::uint32_t bits = 0;
  for (const Role role : roles) bits |= 1U << index(role);
  return bits;
}
constexpr std::uint32_t kStandbys = set({R::reconciling, R::syncing, R::insync, R::claiming});
constexpr std::uint32_t kLeaders = set({R::solo, R::paired, R::stalled, R::handover});
constexpr std::uint32_t kAll = (1U << kRoles) - 1;

// One rule for a set of roles. With `stays`, each keeps its role and `to` is ignored.
struct Row {
  std::uint32_t from = 0;
  Event event{};
  Role to{};
  bool stays = false;
  Action action{};
  std::string_view why;
};
constexpr Row go(std::uint32_t from, Event event, Role to, Action action, std::string_view why) {
  return {from, event, to, false, action, why};
}
constexpr Row stay(std::uint32_t from, Event event, std::string_view why, Action action = A::none) {
  return {from, event, {}, true, action, why};
}

constexpr Row kRows[] = {
    go(kStandbys, E::following, R::syncing, A::none,
       "this node is a standby and fetches what it lacks"),
    stay(kAll & ~kStandbys, E::following, "this node is the primary, or is restarting"),

    go(set({R::syncing, R::insync}), E::in_sync, R::insync, A::none,
       "this node has every acknowledged message"),
    stay(kAll & ~set({R::syncing, R::insync}), E::in_sync,
         "this node is no longer the standby of that primary"),

    go(set({R::reconciling, R::syncing}), E::link_lost, R::reconciling, A::none,
       "the link to the primary is lost, and acknowledged messages may be missing here"),
    stay(set({R::insync, R::claiming}), E::link_lost,
         "this node has every acknowledged message until the primary continues alone"),
    stay(kAll & ~kStandbys, E::link_lost, "the link belonged to its earlier role"),

    go(set({R::syncing, R::insync}), E::outdated, R::syncing, A::none,
       "acknowledged messages may be missing here from now on"),
    go(set({R::reconciling, R::claiming}), E::outdated, R::reconciling, A::none,
       "acknowledged messages may be missing here from now on"),
    stay(kAll & ~kStandbys, E::outdated, "this was about its earlier role"),

    go(set({R::insync}), E::primary_gone, R::claiming, A::prove, "the primary does not respond"),
    stay(kAll & ~set({R::insync}), E::primary_gone, "only a standby in sync takes over"),

    go(set({R::claiming}), E::confirmed, R::promoting, A::lead,
       "the primary does not respond, and no other node can become primary"),
    go(set({R::stalled}), E::confirmed, R::solo, A::go_alone,
       "the standby is lost and cannot take over, so this node continues alone"),
    stay(kAll & ~set({R::claiming, R::stalled}), E::confirmed, "the response came too late"),

    go(set({R::claiming}), E::denied, R::insync, A::none, "another node may be the primary"),
    go(set({R::stalled}), E::denied, R::demoting, A::step_down,
       "the standby is lost and may have taken over"),
    stay(kAll & ~set({R::claiming, R::stalled}), E::denied, "the response came too late"),

    go(set({R::reconciling}), E::was_primary, R::promoting, A::lead,
       "this node has every acknowledged message, and no other node has been the primary since"),
    stay(kAll & ~set({R::reconciling}), E::was_primary, "a node is the primary, or is about to be"),

    go(set({R::reconciling}), E::witness_allows, R::claiming, A::prove,
       "the witness confirms that it has every acknowledged message"),
    stay(kAll & ~set({R::reconciling}), E::witness_allows,
         "a node is the primary, or is about to be"),

    go(set({R::reconciling}), E::both_wait, R::promoting, A::lead,
       "the other node is not the primary, has no newer data, and lets this one start the pair"),
    stay(kAll & ~set({R::reconciling}), E::both_wait, "a node is the primary, or is about to be"),

    go(set({R::reconciling}), E::waited, R::promoting, A::lead,
       "the other node was silent for failover.start_alone_after_s; its last messages may be "
       "missing"),
    stay(kAll & ~set({R::reconciling}), E::waited, "a node is the primary, or is about to be"),

    go(kStandbys, E::promote, R::promoting, A::lead, "an operator promoted this node"),
    stay(kAll & ~kStandbys, E::promote, "this node is the primary, or is restarting"),

    go(set({R::promoting}), E::serving, R::solo, A::take_vip, "the listeners are open"),
    stay(kAll & ~set({R::promoting}), E::serving, "the listeners were open before"),

    go(set({R::solo}), E::standby_caught_up, R::paired, A::pair,
       "each commit waits for the standby from now on"),
    stay(kAll & ~set({R::solo}), E::standby_caught_up,
         "only a primary that is alone takes a standby"),

    go(set({R::solo, R::paired}), E::standby_lost, R::stalled, A::prove,
       "the standby is lost: acknowledgements wait until it cannot take over any more"),
    stay(set({R::stalled}), E::standby_lost, "the standby was lost before"),
    go(set({R::handover}), E::standby_lost, R::demoting, A::step_down,
       "the standby is lost and may have taken over; if not, this node becomes primary again"),
    stay(kAll & ~kLeaders, E::standby_lost, "this node has no standby"),

    go(set({R::paired, R::stalled, R::handover}), E::isolated, R::demoting, A::step_aside,
       "this node was cut off or paused, so the standby may have taken over"),
    stay(kAll & ~set({R::paired, R::stalled, R::handover}), E::isolated,
         "no standby can take over from it"),

    go(kLeaders | set({R::promoting}), E::superseded, R::demoting, A::step_down,
       "another node is the primary in a newer term"),
    stay(kStandbys, E::superseded, "this node is not the primary"),
    stay(set({R::demoting}), E::superseded, "this node is restarting"),

    go(set({R::paired, R::stalled, R::handover}), E::cut_off, R::demoting, A::step_down,
       "neither the witness nor the standby responds, so the standby may have taken over"),
    stay(kAll & ~set({R::paired, R::stalled, R::handover}), E::cut_off,
         "the witness lists no other node"),

    go(kLeaders, E::demote, R::demoting, A::step_down, "an operator demoted this node"),
    stay(kAll & ~kLeaders, E::demote, "this node is not the primary"),

    stay(set({R::paired}), E::clients_lost,
         "clients cannot reach this node; the standby takes over if they reach that one",
         A::hand_over),
    stay(kAll & ~set({R::paired}), E::clients_lost, "no standby is in sync"),

    stay(set({R::paired}), E::disk_failed,
         "the disk of this node is low, damaged or stalled; the standby takes over if its own disk "
         "is sound",
         A::hand_over),
    stay(kAll & ~set({R::paired}), E::disk_failed, "no standby is in sync"),

    go(set({R::paired}), E::drained, R::handover, A::offer,
       "a switchover: the standby has every acknowledged message and may take over"),
    stay(kAll & ~set({R::paired}), E::drained, "no standby is in sync"),

    go(set({R::handover}), E::taken_over, R::demoting, A::step_down,
       "a switchover: the standby has taken over"),
    stay(kAll & ~set({R::handover}), E::taken_over, "this was about its earlier role"),

    go(set({R::handover}), E::declined, R::paired, A::none,
       "the standby did not take over, so this node remains the primary"),
    stay(kAll & ~set({R::handover}), E::declined, "this was about its earlier role"),

    go(set({R::insync}), E::handed_over, R::promoting, A::lead,
       "a switchover: the primary waits for this node to take over"),
    stay(kAll & ~set({R::insync}), E::handed_over,
         "messages may be missing here, or its peer may be the primary"),

    go(kAll & ~set({R::demoting}), E::failed, R::demoting, A::step_down,
       "an error ended its role; it restarts with what is on its disk"),
    stay(set({R::demoting}), E::failed, "this node is restarting"),
};

constexpr bool covers(const Row& row, Role role, Event event) {
  return row.event == event && (row.from & (1U << index(role))) != 0;
}

constexpr bool is_total_and_unambiguous() {
  for (std::size_t role = 0; role < kRoles; ++role) {
    for (std::size_t event = 0; event < kEvents; ++event) {
      int count = 0;
      for (const Row& row : kRows)
        count += covers(row, static_cast<Role>(role), static_cast<Event>(event)) ? 1 : 0;
      if (count != 1) return false;
    }
  }
  return true;
}
static_assert(is_total_and_unambiguous(), "each role and event has one row");

constexpr std::array<std::array<Rule, kEvents>, kRoles> expand() {
  std::array<std::array<Rule, kEvents>, kRoles> rules{};
  for (const Row& row : kRows) {
    for (std::size_t i = 0; i < kRoles; ++i) {
      const auto role = static_cast<Role>(i);
      if (!covers(row, role, row.event)) continue;
      rules[i][index(row.event)] = {role, row.event, row.stays ? role : row.to, row.action,
                                    row.why};
    }
  }
  return rules;
}
constexpr auto kRules = expand();

template <class Predicate>
constexpr bool holds_for_all(Predicate predicate) {
  for (const auto& of_role : kRules)
    for (const Rule& rule : of_role)
      if (!predicate(rule)) return false;
  return true;
}
constexpr bool leads(Role role) {
  return kTraits[index(role)].leads;
}

// ---------------------------------------------------------------- the safety rules

static_assert(holds_for_all([](const Rule& rule) {
                return leads(rule.from) || !leads(rule.to) || rule.to == R::promoting;
              }),
              "a node begins a new term before it serves clients");
static_assert(
    holds_for_all([](const Rule& rule) {
      return rule.to != R::promoting || rule.from == R::promoting || rule.event == E::confirmed ||
             rule.event == E::was_primary || rule.event == E::both_wait ||
             rule.event == E::promote || rule.event == E::waited ||
             (rule.event == E::handed_over && rule.from == R::insync);
    }),
    "only a proof, its past, its peer or an operator makes a node the primary (invariant I5)");
static_assert(holds_for_all([](const Rule& rule) {
                return rule.to != R::claiming || rule.from == R::claiming ||
                       rule.from == R::insync || rule.event == E::witness_allows;
              }),
              "only a node in sync takes over by itself (invariant I5)");
static_assert(holds_for_all([](const Rule& rule) {
                return rule.from != R::stalled || rule.to == R::stalled || rule.to == R::demoting ||
                       (rule.to == R::solo && rule.event == E::confirmed &&
                        rule.action == A::go_alone);
              }),
              "acknowledgements wait until it is proven that the standby stays one (invariant I4)");
static_assert(holds_for_all([](const Rule& rule) {
                return rule.from != R::handover || rule.to == R::handover ||
                       rule.to == R::demoting ||
                       (rule.to == R::paired && rule.event == E::declined);
              }),
              "a primary that has offered its role serves again only when the offer was declined");
static_assert(holds_for_all([](const Rule& rule) {
                return (rule.action == A::go_alone) ==
                       (rule.from == R::stalled && rule.to == R::solo);
              }),
              "that it is alone is recorded before it acknowledges anything alone (invariant I4)");
static_assert(holds_for_all([](const Rule& rule) {
                return rule.event != E::superseded || !leads(rule.from) || rule.to == R::demoting;
              }),
              "one leader a term: a leader that has seen a newer term stops (invariant I2)");
static_assert(holds_for_all([](const Rule& rule) {
                return !leads(rule.from) || leads(rule.to) || rule.action == A::step_down ||
                       rule.action == A::step_aside;
              }),
              "a primary that steps down stops serving first (invariant I9)");
static_assert(holds_for_all([](const Rule& rule) {
                return kTraits[index(rule.from)].may_hold_vip ||
                       !kTraits[index(rule.to)].may_hold_vip || rule.event == E::serving;
              }),
              "the address comes when the listeners are open (invariant I9)");
static_assert(holds_for_all([](const Rule& rule) {
                return rule.from != R::demoting || rule.to == R::demoting;
              }),
              "a role that ends does not come back");

}  // namespace

const RoleTraits& traits_of(Role role) {
  return kTraits[index(role)];
}

std::string_view name_of(Role role) {
  return kTraits[index(role)].name;
}

std::string_view name_of(Event event) {
  return kEventNames[index(event)];
}

std::string_view name_of(Action action) {
  return kActionNames[static_cast<std::size_t>(action)];
}

const Rule& rule_for(Role role, Event event) {
  return kRules[index(role)][index(event)];
}

}  // namespace tandemq::failover
