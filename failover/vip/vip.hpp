// Vip: writes the files that keepalived reads, and checks whether the virtual IP is on this
// machine. keepalived moves the address. The role file says whether this machine may hold it ("1")
// or not ("0"). The claim file adjusts the priority: "50" to outbid a hung primary, "-50" to yield
// to a new one, otherwise "0". Both files are replaced atomically by rename. Neither is synced:
// they belong in the runtime directory, which is in memory and empty after a boot. A missing file
// means "0".
// Vip decides nothing, and never adds or removes an address. Any one thread.
#pragma once

#include "base/ip_address.hpp"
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

// Returns the inodes of the machine's VRRP sockets; empty if keepalived does not run. A sandbox
// hides its process, but not its sockets, which it has also while it must not hold the address.
std::string vrrp_sockets();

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
  [[nodiscard]] bool was_held() const { return was_held_; }
  struct Presence {
    bool any = false;  // One of the virtual addresses is on this machine, its interface up or down.
    bool all = false;  // All are.
    bool carrier = true;     // Of the interfaces in their network.
    bool keepalived = true;  // It runs here, so the addresses may come.
  };
  // Empty without vip.address, and if the addresses cannot be read. Under systemd this needs
  // AF_NETLINK.
  [[nodiscard]] std::optional<Presence> observe() const;

 private:
  Vip() = default;

  std::string role_file_;
  std::string claim_file_;
  std::vector<IpAddress> addresses_;
  bool was_held_ = false;
};

// At the end of the process: waits until the other node has taken the address, at most for
// VipBid::kYieldTime, and then writes 0. Does nothing if the role file says 0 already.
void leave_address(const VipConfig& config);

}  // namespace tandemq
