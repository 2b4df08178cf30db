// PairSwitchover: performs a planned, lossless handover to the standby. An operator of either node
// requests it, or the PairController does. The operator gets the reply when the new primary has
// taken over, or when the attempt has failed.
// Owned by PairService; core thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "failover/pair_controller.hpp"
#include "server/pair/node_parts.hpp"
#include "server/pair/pair_links.hpp"

#include <string>

namespace tandemq {

class PairService;

class PairSwitchover {
 public:
  PairSwitchover(const NodeParts& node, failover::PairController& controller, PairLinks& links,
                 PairService& pair)
      : node_(node), controller_(controller), links_(links), pair_(pair) {}

  // ---- Requests.
  // Starts a switchover for an operator. Works on either node of a pair, but not on a follower.
  // Without `force`, it fails if probes do not reach a client port of the standby.
  void request(bool force, PairReply reply);
  // Asks the promoted node that this follower follows to hand over to it.
  void request_site(PairReply reply);
  // Starts a switchover that the standby has requested, or sends a refusal. Only for the primary.
  void on_standby_request();
  // Starts to hand the lead to the standby, which pauses the clients. `reach` is the reason, empty
  // for an operator's request. Fails if no standby is in sync, a switchover is in progress, this
  // node is stopping, or the witness is unusable.
  Result<void> begin(const std::string& reach = {});
  // Stores `reply` to receive the switchover's outcome. An earlier waiting reply gets an error.
  void await(PairReply reply);

  // ---- Actions of the controller.
  void execute(const failover::BeginHandover& action);
  void execute(const failover::OfferLead& action);
  void execute(const failover::AskForLead& action);
  void execute(const failover::DeclineOffer& action);
  void execute(const failover::OfferLapsed& action);

  // ---- The outcome.
  // Reports to the old primary and to the operator whether this node has taken over (`led`) after
  // the offer on `link`, and closes that link. `seen` is the highest term before the attempt.
  void on_lead_attempt(const PeerConnector::Link& link, Term seen, const Result<void>& led);
  // Sends this error to the waiting operator, if there is one.
  void fail(const std::string& reason);
  void poll();     // Detects a failed handover or a lost link, and reports it.
  void end_run();  // Reports the outcome of an offered handover, before this run of the node ends.

 private:
  // Starts a switchover like begin(), but fails without pausing the clients if the standby could
  // not serve them.
  Result<void> begin_if_ready();
  void respond(const Result<Json>& result);
  // Returns the response for a successful switchover. `first` is the new primary's first record.
  [[nodiscard]] Json success_report(const std::string& from, const std::string& to,
                                    const Position& first) const;

  const NodeParts& node_;
  failover::PairController& controller_;
  PairLinks& links_;
  PairService& pair_;
  PairReply reply_;  // Null if no operator is waiting.
  Instant requested_at_;
};

}  // namespace tandemq
