// Node: the facts from which OutageWatch reports outages.
#include "failover/probes/reach.hpp"
#include "node/node.hpp"

namespace tandemq {

void Node::watch_service() {
  if (!has_role_) return;
  const Instant now = clock_.now();
  OutageWatch& watch = outages_.watch();
  const bool has_peer = pair_ && is_in_pair(config_);
  if (has_peer) outages_.note_carrier(pair_->carrier_gone_at(), now);
  // A follower cannot tell whether the other site serves its clients.
  if (pair_ && !has_peer && !primary_ && pair_->links().has_link()) watch.forget_service();
  if (has_peer && !primary_) {
    const LogReceiver::Contact contact = pair_->links().receiver().last_contact();
    OutageCause loss = OutageCause::unknown;
    if (now - contact.at >= config_.failover.heartbeat_timeout) loss = OutageCause::silence;
    if (contact.was_closed) loss = pair_->is_peer_dead() ? OutageCause::crash : OutageCause::closed;
    watch.hear_primary(contact.at, loss);
  }
  if (pair_ && watch.awaits_service() && pair_->status().vip_assigned == false)
    watch.note_unreachable(now);
  watch.tick(now);
  outages_.flush();
}

void Node::begin_service(Term term) {
  using failover::Event;
  using failover::Reach;
  const std::string& event = history_.events().back().event;
  OutageWatch::Lead lead{
      .term = term.counter,
      .has_peer = is_in_pair(config_),
      .is_unproven = event == name_of(Event::promote) || event == name_of(Event::waited),
      .node = config_.node_id};
  if (event == name_of(Event::handed_over)) {
    const std::string& reason = pair_->offer_reason();
    if (reason.empty()) {
      lead.offer = OutageCause::switchover;
    } else if (reason == failover::kDiskFailed || reason == failover::kDiskLow) {
      lead.offer = OutageCause::disk;
    } else {
      lead.offer = OutageCause::network;
      lead.noticed_after = reason == name_of(Reach::none)   ? failover::kCarrierGone
                           : reason == name_of(Reach::lost) ? failover::kAddressGone
                                                            : config_.failover.heartbeat_timeout;
    }
  }
  outages_.watch().begin_lead(lead, clock_.now());
}

void Node::end_service() {
  const bool steps_down = after_run_ == AfterRun::restart;
  watch_service();
  outages_.watch().end_lead(steps_down ? OutageCause::step_down : OutageCause::stop, clock_.now());
  outages_.flush();
}

void Node::note_outages(Problems& problems, Instant now) {
  outages_.watch().note_set_aside(admin_->diverged().open_messages(), now);
  note_condition(problems, ProblemKind::clients_missing, "clients", outages_.watch().problem(),
                 now);
}

}  // namespace tandemq
