// PairSwitchover: the leadership moves by plan, without loss. An operator of either node asks for
// it, or the PairController does. The operator's answer waits until the other node leads or the
// attempt has failed.
// Owned by PairService; core thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "failover/pair_controller.hpp"
#include "pair/node_parts.hpp"
#include "pair/pair_links.hpp"

#include <functional>
#include <string>

namespace tandemq {

class PairService;

class PairSwitchover {
 public:
  using Answered = std::function<void(Result<Json>)>;

  PairSwitchover(const NodeParts& node, failover::PairController& controller, PairLinks& links,
                 PairService& pair)
      : node_(node), controller_(controller), links_(links), pair_(pair) {}

  // ---- The operator wants the standby to lead; asked of either node.
  void ask(Answered answered);
  // The operator wants this follower to lead in the place of the promoted one that it follows.
  void ask_site(Answered answered);
  // The operator of the standby has asked this node, which leads.
  void take_wish();
  // This node leads, and hands over. The error says why it does not. `reach`: see TakeOver.
  Result<void> begin(const std::string& reach = {});
  // Takes the answer to what begin() has begun.
  void await(Answered answered);

  // ---- Actions of the controller.
  void execute(const failover::BeginHandover& order);
  void execute(const failover::OfferLead& order);
  void execute(const failover::AskForLead& order);
  void execute(const failover::DeclineOffer& order);
  void execute(const failover::OfferLapsed& order);

  // ---- How it ends.
  // The primary has offered the lead on `link`, and this node has tried to lead. `seen`: see
  // PairController::response_to_offer().
  void tried_to_lead(const PeerConnector::Link& link, Term seen, const Result<void>& led);
  void fail(const std::string& why);
  void look();     // It may have failed, or the connection was lost.
  void end_run();  // This run of the node ends. The standby may lead by now.

 private:
  // Like begin(), but refuses without making clients wait if the verdict is against it.
  Result<void> begin_if_fit();
  void answer(const Result<Json>& result);
  // The switchover that has succeeded. `first`: the first record of the new primary.
  [[nodiscard]] Json moved(const std::string& from, const std::string& to,
                           const Position& first) const;

  const NodeParts& node_;
  failover::PairController& controller_;
  PairLinks& links_;
  PairService& pair_;
  Answered answered_;  // Null: no operator waits.
  Instant asked_at_;
};

}  // namespace tandemq
