#include "daemon/node/role_entry.hpp"

#include "base/json.hpp"
#include "failover/rules.hpp"

#include <string>
#include <utility>

namespace tandemq {
namespace {

struct RoleWords {
  std::string code;  // Empty if the step has no entry.
  std::string text;
};

// Describes how a node has become the primary, given the step that led to its promotion.
RoleWords words_for_lead(const failover::RoleEvent& promotion) {
  using failover::Event;
  if (promotion.event == name_of(Event::handed_over))
    return {"took_over", "Became the primary, because the other node handed over"};
  if (promotion.event == name_of(Event::confirmed))
    return {"took_over", "Took over as the primary, because no other node was serving"};
  return {"serves", "Became the primary: " + promotion.why};
}

RoleWords words_for(const failover::RoleEvent& step, const failover::RoleEvent& previous) {
  using failover::Event;
  using failover::Role;
  const auto is = [&](Event event) { return step.event == name_of(event); };
  if (step.from.empty())
    return {"started", step.after_crash ? "Started " + step.why : std::string("Started")};
  if (step.event == failover::kFenced) return {"fenced", "Ran the fence command: " + step.why};
  if (step.event == failover::kRestarts) {
    if (step.from == name_of(Role::demoting)) return {};
    return {"rejoins", "Rejoins the pair: " + step.why};
  }
  if (is(Event::taken_over)) return {"handed_over", "Handed over to the other node"};
  if (step.to == name_of(Role::demoting)) return {"stepped_down", "Stepped down: " + step.why};
  if (is(Event::serving)) return words_for_lead(previous);
  if (is(Event::following)) return {"standby", "Became the standby, and is catching up"};
  if (is(Event::in_sync)) return {"in_sync", "Is in sync, and has every acknowledged message"};
  if (is(Event::outdated))
    return {"behind", "Cannot take over by itself, because it may lack acknowledged messages"};
  if (is(Event::link_lost) || (is(Event::primary_gone) && previous.event != name_of(Event::denied)))
    return {"primary_lost", "Lost contact with the primary"};
  if (is(Event::standby_caught_up)) return {"protected", "Has a standby that is in sync"};
  if (is(Event::standby_lost))
    return {"standby_lost", "Lost contact with the standby; acknowledgements are on hold"};
  if (is(Event::confirmed) && step.from == name_of(Role::stalled))
    return {"alone", "Continues without a standby, and acknowledges messages again"};
  if (is(Event::declined)) return {"declined", "Tried to hand over: " + step.why};
  return {};
}

}  // namespace

std::optional<timeline::Entry> role_entry_of(const std::deque<failover::RoleEvent>& events) {
  const failover::RoleEvent& step = events.back();
  RoleWords words = words_for(step, events.size() > 1 ? events[events.size() - 2] : step);
  if (words.code.empty()) return std::nullopt;
  const Json fields{{"term", step.term},
                    {"from", step.from},
                    {"event", step.event},
                    {"to", step.to},
                    {"reason", step.why}};
  return timeline::Entry{.at = step.at,
                         .kind = timeline::Kind::role,
                         .code = std::move(words.code),
                         .text = words.text + ".",
                         .data = json_text(fields)};
}

}  // namespace tandemq
