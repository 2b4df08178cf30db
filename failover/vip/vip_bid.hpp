// VipBid: decides the role file and the claim file, which keepalived reads: whether this node may
// hold the virtual address, and whether it outbids the other node. A node that stops serving keeps
// the address until the other node has taken it. Meanwhile its kernel refuses clients, which try
// again at once. With the address on neither node their SYN is lost, and TCP sends it again only
// after a second. It bids less than a primary then: keepalived takes 0.1 s to move the address, and
// the new primary may have its standby, and claim no more, before that. Pure; owned by VirtualIp.
#pragma once

#include "base/time.hpp"
#include "failover/rules.hpp"

#include <optional>

namespace tandemq::failover {

class VipBid {
 public:
  // keepalived of the other node takes the address within 0.2 s after its promotion.
  static constexpr Milliseconds kYieldTime = 1s;
  // Added to the priority of 200 that both nodes have in keepalived; at 254 its scale ends.
  static constexpr int kClaim = 50;

  // `held`: the role file still says 1, from a run of this node that crashed or was handed over.
  void begin(bool held, Instant now);
  void on_role_changed(Role role);
  // The run of this node is over. `heir`: the other node leads, or will.
  void stop(bool heir);
  // Whether the address is on this machine; nothing: unknown.
  void on_presence(std::optional<bool> here, Instant now);

  [[nodiscard]] bool may_hold() const { return serves_ || yields_; }  // The role file.
  [[nodiscard]] int claim() const {                                   // The claim file.
    return claims_ ? kClaim : yields_ ? -kClaim : 0;
  }
  [[nodiscard]] bool serves() const { return serves_; }
  [[nodiscard]] bool yields() const { return yields_; }

 private:
  bool serves_ = false;
  bool claims_ = false;
  bool yields_ = false;  // It holds the address until the other node takes it.
  Instant began_at_;
};

}  // namespace tandemq::failover
