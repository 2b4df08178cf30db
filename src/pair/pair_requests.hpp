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
#include "pair/listener_probe.hpp"
#include "pair/node_parts.hpp"
#include "pair/node_status.hpp"
#include "pair/other_sites.hpp"
#include "pair/pair_links.hpp"
#include "pair/pair_switchover.hpp"

#include <optional>
#include <string>
#include <utility>

#include <asio/steady_timer.hpp>

namespace tandemq {

class PairService;

class PairRequests {
 public:
  struct Parts {
    OtherSites& sites;
    ListenerProbe& listeners;
    BridgeProbe& bridge_probe;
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
  void promote(bool force, PairReply reply);
  // The standby leads; asked of either node.
  void switchover(PairReply reply) { parts_.switchover.request(std::move(reply)); }
  void site_handover(PairReply reply) { parts_.switchover.request_site(std::move(reply)); }
  void demote(PairReply reply);  // A standby in sync leads first, if it can.
  // failover.fence_command ends the other node. `force`: although it is in sync.
  void fence(bool force, PairReply reply) { parts_.fence.request(force, std::move(reply)); }
  // Which sites of bridges the standby reaches: rows of steps. An empty list: there is none.
  void probe_bridges(PairReply reply);
  // What the witness says; `establish` has its record written where there is none.
  Result<Json> witness(bool establish);
  Result<Json> leave_witness();  // See PairController::leave_witness().

  // This node was to lead, and could not.
  void fail_promotion(const Error& error) { finish_promotion(tl::unexpected(error)); }

 private:
  struct Promotion {
    PairReply reply;
    std::string found;  // Before.
    Instant deadline;   // The operator waits.
    bool force = false;
    bool begun = false;
  };

  [[nodiscard]] std::string describe_data() const;
  [[nodiscard]] failover::PromotionView promotion_view() const;
  void poll_promotion();
  // Nothing: it is not known yet.
  std::optional<Result<Json>> advance_promotion();
  void finish_promotion(const Result<Json>& result);

  const NodeParts& node_;
  failover::PairController& controller_;
  PairLinks& links_;
  const Parts parts_;
  PairService& pair_;
  std::optional<Promotion> promotion_;  // None: no operator waits for one.
  asio::steady_timer timer_;            // Of promotion_.
};

}  // namespace tandemq
