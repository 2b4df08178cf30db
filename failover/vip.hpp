// Vip: what this node says about the virtual IP, and whether the address is here. keepalived moves
// it; the role file tells keepalived of this machine whether it may hold it ("1") or not ("0"), the
// claim file how much more than a primary it bids ("50" to outbid one that hangs, "-50" to let
// a new one have the address, else "0"). Both are replaced by
// rename, so that keepalived reads the old one or the new one. Neither is forced to a disk: they
// belong into the runtime directory, which is memory and empty after a boot, and that means "0".
// Vip decides nothing and adds or removes no address. Files and the kernel's list of addresses;
// any one thread.
#pragma once

#include "base/result.hpp"

#include <optional>
#include <string>
#include <vector>

namespace tandemq {

struct Config;

struct VipConfig {
  std::string role_file;   // Empty: keepalived is not used.
  std::string claim_file;  // Empty: a stale primary is not outbid.
  std::string address;     // As vip.address has it. Empty: it is not looked for.
};

VipConfig vip_config_of(const Config& config);

class Vip {
 public:
  // Checks the settings and writes both files. If the role file says 1, from an earlier run, that
  // stays, and the claim file says -50; otherwise both say 0. An error names the key and says what
  // to do.
  static Result<Vip> open(const VipConfig& config);

  // Written at each call, also without a change, so that a deleted file comes back with the next
  // one.
  Result<void> set_role(bool may_hold);
  Result<void> set_claim(int claim);

  // The role file said 1 when this was opened.
  [[nodiscard]] bool says_held() const { return says_held_; }
  struct Sight {
    bool any = false;  // One of the virtual addresses is on this machine, its interface up or down.
    bool all = false;  // All are.
    bool carrier = true;     // Of the interfaces in their network.
    bool keepalived = true;  // It runs here, so the addresses may come.
  };
  // Empty without vip.address, and if the addresses cannot be read. Under systemd this needs
  // AF_NETLINK.
  [[nodiscard]] std::optional<Sight> look() const;

 private:
  Vip() = default;

  std::string role_file_;
  std::string claim_file_;
  std::vector<std::string> addresses_;  // 4 or 16 bytes each, as the kernel has them.
  bool says_held_ = false;
};

// At the end of the process: waits until the other node has taken the address, at most for
// VipBid::kYield_ms, and then writes 0. Does nothing if the role file says 0 already.
void leave_address(const VipConfig& config);

}  // namespace tandemq
