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
#include "base/time.hpp"

#include <optional>
#include <string>
#include <vector>

namespace tandemq {

struct Config;

struct VipConfig {
  std::string role_file;     // Empty: keepalived is not used.
  std::string claim_file;    // Empty: a stale primary is not outbid.
  std::string address;       // vip.address. Empty: the address is not monitored.
  Seconds check_interval{};  // 0: vip.command is never run with `check`.
};

VipConfig vip_config_of(const Config& config);

// Returns the inodes of the machine's VRRP sockets; empty if keepalived does not run. A sandbox
// hides its process, but not its sockets, which it has also while it must not hold the address.
std::string vrrp_sockets();

class Vip {
 public:
  // Checks the settings, and writes keepalived's role file and claim file. If an earlier run left 1
  // in the role file, that stays and the claim file gets -50. Otherwise both get 0. The error names
  // the setting and the remedy.
  static Result<Vip> open(const VipConfig& config);

  // Writes 1 or 0 to keepalived's role file, even if unchanged, so that a deleted file is restored.
  Result<void> set_role(bool may_hold);
  // Writes `claim`, the change of priority, to keepalived's claim file, even if unchanged.
  Result<void> set_claim(int claim);

  // Returns whether the role file contained 1 at open().
  [[nodiscard]] bool was_held() const { return was_held_; }
  struct Presence {
    // At least one virtual address is on this machine, even if its interface is down.
    bool any = false;
    bool all = false;  // All virtual addresses are on this machine.
    // An interface in their network has a carrier, or there has never been such an interface.
    bool carrier = true;
    bool keepalived = true;  // keepalived runs here, or is not used.
  };
  // Checks whether this machine has the virtual addresses, a carrier and a running keepalived.
  // Returns nothing if vip.address is not set or the interfaces cannot be read. Under systemd this
  // needs AF_NETLINK. `interface` is the one that keepalived uses, if that is known.
  [[nodiscard]] std::optional<Presence> observe(const std::string& interface = {});

 private:
  Vip() = default;

  std::string role_file_;
  std::string claim_file_;
  std::vector<IpAddress> addresses_;
  bool was_held_ = false;
  bool had_interface_ = false;  // An interface has had an address in the virtual IP's network.
};

// Blocks until the virtual IP has left this machine, at most for VipBid::kYieldTime, and then
// writes 0 to keepalived's role file. Does nothing unless that file contains 1. Call it at process
// exit.
void leave_address(const VipConfig& config);

}  // namespace tandemq
