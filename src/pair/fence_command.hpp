// FenceCommand: failover.fence_command, which ends the other node, for example by its power strip.
// The PairController runs it by the rules, or because an operator has ordered it. That operator's
// answer waits until the command has ended.
// Owned by PairService; core thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "failover/external_command.hpp"
#include "failover/pair_controller.hpp"
#include "pair/node_parts.hpp"

#include <string>
#include <vector>

namespace tandemq {

class PairService;

class FenceCommand {
 public:
  FenceCommand(const NodeParts& node, failover::PairController& controller, PairService& pair)
      : node_(node), controller_(controller), pair_(pair), command_(node.io) {}

  // Reads the setting. The error is for the operator.
  Result<void> start();
  // By an operator. `force`: although the other node is in sync.
  void request(bool force, PairReply reply);
  void run();  // See failover::RunFence.
  void cancel() { command_.cancel(); }

 private:
  void on_exit(const CommandExit& done);

  const NodeParts& node_;
  failover::PairController& controller_;
  PairService& pair_;
  std::vector<std::string> words_;
  ExternalCommand command_;
  PairReply reply_;  // Null: no operator waits.
};

}  // namespace tandemq
