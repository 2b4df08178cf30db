// FenceCommand: runs failover.fence_command, which shuts the peer down, for example by cutting its
// power. The PairController starts it, either by its rules or at an operator's request. The
// operator gets the response when the command has exited.
// Owned by PairService; core thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "failover/external_command.hpp"
#include "failover/pair_controller.hpp"
#include "server/pair/node_parts.hpp"

#include <string>
#include <vector>

namespace tandemq {

class PairService;

class FenceCommand {
 public:
  FenceCommand(const NodeParts& node, failover::PairController& controller, PairService& pair)
      : node_(node), controller_(controller), pair_(pair), command_(node.io) {}

  // Parses failover.fence_command without running it. Fails if it is not a valid command line.
  Result<void> start();
  // Fences the peer for an operator, and replies with the command's outcome and output. Refuses a
  // peer that is in sync unless `force` is set.
  void request(bool force, PairReply reply);
  // Starts failover.fence_command, and reports its outcome to the controller when it has exited.
  void run();
  void cancel() { command_.cancel(); }

 private:
  void on_exit(const CommandExit& done);

  const NodeParts& node_;
  failover::PairController& controller_;
  PairService& pair_;
  std::vector<std::string> words_;
  ExternalCommand command_;
  PairReply reply_;  // Null if no operator is waiting.
};

}  // namespace tandemq
