// VipBid: computes the contents of keepalived's role file and claim file: whether this node may
// hold the virtual IP, and whether it outbids the other node.
//
// A node that stops serving keeps the address until the other node has taken it. Meanwhile its
// kernel refuses clients, which retry at once. If neither node had the address, their SYN would be
// lost, and TCP would repeat it only after a second. The yielding node bids below normal, because
// keepalived needs 0.1 s to move the address and the new primary may stop outbidding before then.
// Pure; owned by VirtualIp, core thread.
#pragma once

#include "base/time.hpp"
#include "failover/rules.hpp"

#include <optional>

namespace tandemq::failover {

class VipBid {
 public:
  // The longest time to yield. The other node takes the address within 0.2 s of its promotion.
  static constexpr Milliseconds kYieldTime = 1s;
  // The amount added to both nodes' base priority of 200. keepalived's maximum is 254.
  static constexpr int kClaim = 50;

  // Sets the initial state when the node starts. `held`: an earlier run left 1 in the role file, so
  // this node keeps the virtual IP at a lowered priority for up to kYieldTime.
  void begin(bool held, Instant now);
  void on_role_changed(Role role);
  // Withdraws the bid for the virtual IP, because this node stops. If it was serving and the other
  // node leads or is about to (`heir`), it keeps the address at a lowered priority.
  void stop(bool heir);
  // Gives up a virtual IP that is kept only for the other node to take, once it has left this
  // machine (`here` is false; empty: unknown) or kYieldTime has passed since begin().
  void on_presence(std::optional<bool> here, Instant now);

  // Returns whether this node may hold the virtual IP, which is the value for the role file.
  [[nodiscard]] bool may_hold() const { return serves_ || yields_; }
  // Returns the change of keepalived's priority for the claim file: kClaim to outbid the other
  // node, -kClaim to let it take the address, and otherwise 0.
  [[nodiscard]] int claim() const { return claims_ ? kClaim : yields_ ? -kClaim : 0; }
  [[nodiscard]] bool serves() const { return serves_; }
  [[nodiscard]] bool yields() const { return yields_; }

 private:
  bool serves_ = false;
  bool claims_ = false;
  bool yields_ = false;  // This node keeps the address only until the other node takes it.
  Instant began_at_;
};

}  // namespace tandemq::failover
