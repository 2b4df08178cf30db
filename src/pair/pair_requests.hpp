// PairRequests: what operators ask of the pair by tandemqctl or the web console. An answer may wait
// until the request is carried out. The PairController and failover/promotion decide; this class
// finds the words for the operator.
// Owned by PairService; core thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "failover/pair_controller.hpp"
#include "failover/promotion.hpp"
#include "pair/fence_command.hpp"
#include "pair/listener_trial.hpp"
#include "pair/node_parts.hpp"
#include "pair/node_status.hpp"
#include "pair/other_sites.hpp"
#include "pair/pair_links.hpp"
#include "pair/pair_switchover.hpp"

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include <asio/steady_timer.hpp>

namespace tandemq {

class PairService;

class PairRequests {
 public:
  using Answered = std::function<void(Result<Json>)>;
  struct Parts {
    OtherSites& sites;
    ListenerTrial& listeners;
    BridgeReach& reach;
    PairSwitchover& switchover;
    FenceCommand& fence;
  };

  PairRequests(const NodeParts& node, failover::PairController& controller, PairLinks& links,
               Parts parts, PairService& pair)
      : node_(node),
        controller_(controller),
        links_(links),
        parts_(parts),
        pair_(pair),
        timer_(node.io) {}

  // Leads in a new term. The error says why not. `force`: acknowledged messages may be missing
  // here, and a primary may still be there.
  void promote(bool force, Answered answered);
  // The standby leads; asked of either node.
  void switchover(Answered answered) { parts_.switchover.ask(std::move(answered)); }
  void site_handover(Answered answered) { parts_.switchover.ask_site(std::move(answered)); }
  void demote(Answered answered);  // A standby in sync leads first, if it can.
  // failover.fence_command ends the other node. `force`: although it is in sync.
  void fence(bool force, Answered answered) { parts_.fence.ask(force, std::move(answered)); }
  // Which sites of bridges the standby reaches: rows of steps. An empty list: there is none.
  void try_bridges(Answered answered);
  // What the witness says; `establish` has its record written where there is none.
  Result<Json> witness(bool establish);
  Result<Json> leave_witness();  // See PairController::leave_witness().

  // This node was to lead, and could not.
  void fail_promotion(const Error& why) { answer_promotion(tl::unexpected(why)); }

 private:
  struct Promotion {
    Answered answered;
    std::string found;  // Before.
    Instant until;      // The operator waits.
    bool force = false;
    bool begun = false;
  };

  [[nodiscard]] std::string known_data() const;
  [[nodiscard]] failover::PromotionView see_promotion() const;
  void go_on_promoting();
  // Nothing: it is not known yet.
  std::optional<Result<Json>> promoted();
  void answer_promotion(const Result<Json>& result);

  const NodeParts& node_;
  failover::PairController& controller_;
  PairLinks& links_;
  const Parts parts_;
  PairService& pair_;
  std::optional<Promotion> promotion_;  // None: no operator waits for one.
  asio::steady_timer timer_;            // Of promotion_.
};

}  // namespace tandemq
