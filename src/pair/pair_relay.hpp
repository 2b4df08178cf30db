// PairRelay: connects the Relay, which outlives the Node, to this run of the node. It passes on the
// settings and the state of the replication link, and adds the relay to the status.
// Owned by PairService; core thread.
#pragma once

#include "pair/node_parts.hpp"
#include "pair/node_status.hpp"
#include "pair/pair_links.hpp"

namespace tandemq {

class PairRelay {
 public:
  PairRelay(const NodeParts& node, const PairLinks& links) : node_(node), links_(links) {}

  void start() const;
  void reload() const;
  // Tells the relay when the link to the primary has come or gone. Call it only while this node is
  // a standby and does not stop: a link that ends with a restart says nothing about the primary.
  void poll();
  // Sets PairStatus::relay if either node has failover.relay. The peer's status must be complete.
  void add_to(PairStatus& status) const;

 private:
  [[nodiscard]] bool follows() const;

  const NodeParts& node_;
  const PairLinks& links_;
  bool followed_ = false;  // The result of follows() at the last poll.
};

}  // namespace tandemq
