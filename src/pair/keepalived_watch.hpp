// KeepalivedWatch: checks on a standby whether the running keepalived would assign the virtual IP
// after a takeover. The sandbox hides keepalived's process, so both checks are indirect. First, the
// role file is rewritten twice a second, and inotify shows whether keepalived reads it. Second,
// keepalived.conf is compared with vip.address and the interfaces. That file is reread whenever
// keepalived opens new sockets, which it does at each start and reload.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/vip/keepalived_file.hpp"
#include "failover/vip/vip.hpp"
#include "os/descriptor.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

struct InterfaceFacts {
  std::string name;
  bool running = false;
  std::vector<std::string> addresses;
};

// Returns the VRRP instance in keepalived.conf that tracks vip.role_file, preferably one that has
// vip.address. Returns nothing if there is none, or if `file` uses includes or variables.
std::optional<doctor::KeepalivedFile::Instance> instance_for(const doctor::KeepalivedFile& file,
                                                             const VipConfig& config);
// Returns why the instance would not assign `vip` (a value of vip.address); empty if it would.
std::string fault_of(const doctor::KeepalivedFile::Instance& instance, const std::string& vip,
                     const std::vector<InterfaceFacts>& interfaces);

class KeepalivedWatch {
 public:
  // Creates the watch; call start() next. `write_role` must rewrite keepalived's role file with its
  // current content.
  KeepalivedWatch(VipConfig config, std::function<Result<void>()> write_role);

  // Sets up inotify. If that fails, poll() still works, but does not notice a hung keepalived.
  Result<void> start();
  // Checks whether keepalived would assign the virtual IP here, and updates fault(), which stays
  // empty if this node `leads`. Checks at most every 100 ms, so call it more often. Returns whether
  // the virtual_router_id in keepalived.conf has changed.
  bool poll(bool leads, Instant now);

  // Returns why keepalived would not assign the virtual IP, as a clause; empty if it would.
  [[nodiscard]] const std::string& fault() const { return fault_; }
  [[nodiscard]] Instant fault_since() const { return fault_since_; }
  [[nodiscard]] std::string router_id() const { return instance_ ? instance_->router_id : ""; }

 private:
  void read_config();
  void check(Instant now);
  void probe();
  [[nodiscard]] bool was_read() const;
  [[nodiscard]] std::string find_fault() const;

  const VipConfig config_;
  const std::function<Result<void>()> write_role_file_;
  Descriptor inotify_;
  Instant polled_at_;
  std::uint32_t polls_ = 0;
  // The polls since the first rewrite that keepalived has not read.
  std::uint32_t unread_polls_ = 0;
  std::optional<std::string> sockets_;  // The last vrrp_sockets(); none before the first poll.
  std::optional<doctor::KeepalivedFile::Instance> instance_;
  std::string write_error_;
  std::string fault_;
  Instant fault_since_ = Instant::never();
};

}  // namespace tandemq
