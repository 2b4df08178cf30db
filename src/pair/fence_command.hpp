// FenceCommand: failover.fence_command, which ends the other node, for example by its power strip.
// The PairController runs it by the rules, or because an operator has ordered it. That operator's
// answer waits until the command has ended.
// Owned by PairService; core thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "failover/log_line.hpp"
#include "failover/outside_command.hpp"
#include "failover/pair_controller.hpp"
#include "pair/node_parts.hpp"
#include "pair/pair_links.hpp"

#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

class FenceCommand {
 public:
  using Answered = std::function<void(Result<Json>)>;
  struct Callbacks {
    std::function<void()> act;  // The controller may have actions.
    std::function<void(const failover::LogLine&)> log;
    // For the history of the role: the command that an operator has ordered has ended.
    std::function<void(const std::string& why)> note;
  };

  FenceCommand(const NodeParts& node, failover::PairController& controller, const PairLinks& links,
               Callbacks callbacks)
      : node_(node),
        controller_(controller),
        links_(links),
        callbacks_(std::move(callbacks)),
        command_(node.io) {}

  // Reads the setting. The error is for the operator.
  Result<void> start();
  // By an operator. `force`: although the other node is in sync.
  void ask(bool force, Answered answered);
  void run();  // See failover::RunFence.
  void cancel() { command_.cancel(); }

 private:
  void end(const CommandEnd& done);

  const NodeParts& node_;
  failover::PairController& controller_;
  const PairLinks& links_;
  const Callbacks callbacks_;
  std::vector<std::string> words_;
  OutsideCommand command_;
  Answered answered_;  // Null: no operator waits.
};

}  // namespace tandemq
