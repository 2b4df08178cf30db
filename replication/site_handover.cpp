#include "replication/site_handover.hpp"

#include "base/fmt.hpp"

#include <utility>

namespace tandemq {

void SiteHandover::on_update(const std::string& node, const HandoverUpdate& update, Instant now) {
  const bool asks = update.message && update.message->kind == HandOver::Kind::asked;
  if (asks && node != successor_) on_request(node, now);
  if (node != successor_ || has_stepped_down_ || !last_update_.connected) return;
  last_update_ = update;
  if (update.message && !asks) on_response(*update.message);
}

void SiteHandover::on_request(const std::string& node, Instant now) {
  std::string refusal;
  if (!file_.state().is_follower) {
    refusal = "Only a promoted follower hands over to another site, and this node is in a pair.";
  } else if (is_under_way()) {
    refusal = fmt::format("The site is handing over to {} already.", successor_);
  }
  if (!refusal.empty())
    return output_.messages.push_back({node, {HandOver::Kind::refused, {}, refusal}});
  successor_ = node;
  last_update_ = {};
  deadline_ = now + kDrainTimeout;
  switchover_.begin(now);
  output_.warnings.push_back(node + " asks to take over at the other site; clients wait");
}

void SiteHandover::on_response(const HandOver& response) {
  if (!switchover_.receive(response)) return;
  if (response.kind == HandOver::Kind::taken)
    return step_down(fmt::format("{} is the primary at the other site, in term {}", successor_,
                                 response.end.term.counter));
  successor_.clear();
  if (const auto recorded = record_role(NodeState::Role::solo); !recorded)
    output_.warnings.push_back("this node will need 'tandemqctl promote' after a restart: " +
                               recorded.error().text);
}

void SiteHandover::poll(const View& view) {
  if (!is_under_way() || has_stepped_down_) return;
  const bool is_late = view.now >= deadline_;
  if (switchover_.has_offered_lead()) {
    if (is_late || !last_update_.connected)
      step_down(successor_ +
                " was asked to take over and has not responded. If it is not the primary, run "
                "'tandemqctl promote --force' here");
    return;
  }
  if (view.stops) return give_up("the primary is about to stop");
  if (!last_update_.connected)
    return give_up(fmt::format("the connection to {} was lost", successor_));
  if (view.settled && last_update_.received == view.end.lsn) return offer(view);
  if (is_late)
    give_up(fmt::format("{} has not received the whole log within {} ms", successor_,
                        kDrainTimeout.count()));
}

void SiteHandover::offer(const View& view) {
  if (const auto recorded = record_role(NodeState::Role::standby); !recorded)
    return give_up(recorded.error().text);
  switchover_.offer();
  deadline_ = view.now + kOfferTimeout;
  output_.messages.push_back({successor_, {HandOver::Kind::offered, view.end, {}}});
}

void SiteHandover::give_up(const std::string& why) {
  switchover_.fail(why);
  output_.messages.push_back(
      {std::exchange(successor_, {}),
       {HandOver::Kind::refused, {}, fmt::format("The other site has not handed over: {}.", why)}});
}

void SiteHandover::step_down(std::string why) {
  has_stepped_down_ = true;
  output_.step_down = std::move(why);
}

Result<void> SiteHandover::record_role(NodeState::Role role) {
  return file_.change([role](NodeState& state) { state.role = role; });
}

}  // namespace tandemq
