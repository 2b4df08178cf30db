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

#include <string>

namespace tandemq {

class PairService;

class PairSwitchover {
 public:
  PairSwitchover(const NodeParts& node, failover::PairController& controller, PairLinks& links,
                 PairService& pair)
      : node_(node), controller_(controller), links_(links), pair_(pair) {}

  // ---- The operator wants the standby to lead; asked of either node.
  void request(PairReply reply);
  // The operator wants this follower to lead in the place of the promoted one that it follows.
  void request_site(PairReply reply);
  // The operator of the standby has asked this node, which leads.
  void on_standby_request();
  // This node leads, and hands over. The error says why it does not. `reach`: see TakeOver.
  Result<void> begin(const std::string& reach = {});
  // Takes the answer to what begin() has begun.
  void await(PairReply reply);

  // ---- Actions of the controller.
  void execute(const failover::BeginHandover& action);
  void execute(const failover::OfferLead& action);
  void execute(const failover::AskForLead& action);
  void execute(const failover::DeclineOffer& action);
  void execute(const failover::OfferLapsed& action);

  // ---- How it ends.
  // The primary has offered the lead on `link`, and this node has tried to lead. `seen`: see
  // PairController::response_to_offer().
  void on_lead_attempt(const PeerConnector::Link& link, Term seen, const Result<void>& led);
  void fail(const std::string& reason);
  void poll();     // It may have failed, or the connection was lost.
  void end_run();  // This run of the node ends. The standby may lead by now.

 private:
  // Like begin(), but refuses without making clients wait if the verdict is against it.
  Result<void> begin_if_ready();
  void respond(const Result<Json>& result);
  // The switchover that has succeeded. `first`: the first record of the new primary.
  [[nodiscard]] Json success_report(const std::string& from, const std::string& to,
                                    const Position& first) const;

  const NodeParts& node_;
  failover::PairController& controller_;
  PairLinks& links_;
  PairService& pair_;
  PairReply reply_;  // Null: no operator waits.
  Instant requested_at_;
};

}  // namespace tandemq
