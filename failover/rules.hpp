// rules: the failover state table. Each role and event has one row with the next role, the action
// to execute and the reason. The facts are evaluated beforehand, by classify() in machine.hpp.
// static_asserts in rules.cpp prove that the table is complete and unambiguous, and that it obeys
// the safety rules. docs/internals/failover-rules.md shows the table. Constants only; any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace tandemq::failover {

enum class Role : std::uint8_t {
  reconciling,  // No primary is connected.
  syncing,      // A primary is connected, and this node may lack records.
  insync,       // Every commit needs this node; it may take over when the primary is gone.
  // The primary is silent, and this node is obtaining the proof that the policy requires.
  claiming,
  promoting,  // This node is about to lead, but serves no clients yet.
  solo,       // This node leads alone.
  paired,     // This node leads with a standby in sync.
  stalled,    // The standby is lost. Acknowledgements wait until this node may continue alone.
  handover,   // The log is drained and the lead is offered to the standby. No records are sealed.
  demoting,   // This node stops serving, and then restarts in its new role.
};
inline constexpr std::size_t kRoles = 10;

enum class Event : std::uint8_t {
  following,          // A primary streams to this node.
  in_sync,            // The primary reports that this node is in sync.
  link_lost,          // The connection to the primary has ended.
  outdated,           // The primary has continued alone, or may have done so by now.
  primary_gone,       // The primary's process is dead, or has been silent for too long.
  confirmed,          // The proof that the policy requires has succeeded.
  denied,             // That proof has failed.
  was_primary,        // No other node can have led since this node did.
  witness_allows,     // The witness's record lets this node lead, and no node leads.
  both_wait,          // Neither node leads, and this one is to start the pair; see pair_start.hpp.
  waited,             // The peer has been silent for failover.start_alone_after_s.
  promote,            // An operator promotes this node, with no blocker or with --force.
  serving,            // The listeners are open.
  standby_caught_up,  // The standby has every committed record.
  standby_lost,       // The standby does not respond.
  isolated,           // The standby does not respond, and this node was cut off or paused.
  superseded,         // A newer term has begun.
  cut_off,            // Neither the witness nor the standby has responded in time.
  demote,             // An operator demotes this node.
  clients_lost,       // Clients may not reach this node; see reach.hpp.
  disk_failed,        // The disk of this node is low, damaged or stalled.
  drained,            // A switchover is in progress, and the standby has the whole log.
  taken_over,         // The standby leads.
  declined,           // The standby has declined the lead.
  handed_over,        // The primary has offered the lead, and this node has its whole log.
  failed,             // An error prevents this node from continuing in its role.
};
inline constexpr std::size_t kEvents = 26;

enum class Action : std::uint8_t {
  none,
  prove,       // Obtain the proof once may_prove() allows it. Ends with Event::confirmed or denied.
  lead,        // Begin a new term and open the listeners. Ends with Event::serving.
  take_vip,    // Allow the virtual IP on this node.
  pair,        // Record that a standby is in sync, then tell the standby.
  go_alone,    // Record that no standby is in sync, then release the held acknowledgements.
  step_down,   // Stop serving; follow the node that leads.
  step_aside,  // Step down, but lead again if the peer reports that it has not led.
  hand_over,   // Begin a switchover, which the standby accepts only if it is in a better state.
  offer,       // Ask the standby to lead.
};
inline constexpr std::size_t kActions = 10;

// The externally visible properties of a role (invariant I9).
struct RoleTraits {
  std::string_view name;
  bool leads = false;         // The node has a term of its own.
  bool acknowledges = false;  // The node sends acknowledgements to its clients.
  bool may_hold_vip = false;  // The role file contains 1.
};

struct Rule {
  Role from{};
  Event event{};
  Role to{};
  Action action{};
  std::string_view why;
};

constexpr std::size_t index(Role role) {
  return static_cast<std::size_t>(role);
}
constexpr std::size_t index(Event event) {
  return static_cast<std::size_t>(event);
}

const RoleTraits& traits_of(Role role);
std::string_view name_of(Role role);
std::string_view name_of(Event event);
std::string_view name_of(Action action);
// Returns the one rule for this role and event.
const Rule& rule_for(Role role, Event event);

}  // namespace tandemq::failover
