#include "failover/role_history.hpp"

#include "failover/rules.hpp"

namespace tandemq::failover {

// The first event of a process or of a role is not a change, and neither is a note.
void RoleCounts::add(const RoleEvent& event) {
  if (event.from.empty() || event.from == event.to) return;
  ++changes;
  if (event.event == name_of(Event::serving)) ++leads;
}

void RoleHistory::add(RoleEvent event) {
  events_.push_back(std::move(event));
  if (events_.size() > kKept) events_.pop_front();
  on_added_();
}

}  // namespace tandemq::failover
