// KeepalivedWatch: finds out on a standby whether a keepalived that runs would bring the virtual
// IP. The sandbox hides its process, so there are two indirect checks. The role file is written
// again twice a second, and inotify shows whether it is then read. And keepalived.conf is read
// whenever keepalived opens new sockets, which it does at each start and reload, and is compared
// with vip.address and the interfaces.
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

// Returns the instance that tracks the role file, preferably one that has vip.address. Returns
// nothing if there is none, or if the file may mean more than it says (includes, variables).
std::optional<doctor::KeepalivedFile::Instance> instance_for(const doctor::KeepalivedFile& file,
                                                             const VipConfig& config);
// Returns why the instance would not add `vip` (as vip.address), as a clause; empty if it would.
std::string fault_of(const doctor::KeepalivedFile::Instance& instance, const std::string& vip,
                     const std::vector<InterfaceFacts>& interfaces);

class KeepalivedWatch {
 public:
  // `write_role`: writes the role file again, unchanged.
  KeepalivedWatch(VipConfig config, std::function<Result<void>()> write_role);

  // After an error, poll() works without noticing a keepalived that hangs.
  Result<void> start();
  // Checks ten times a second; call it more often. A primary sees its address, and has no fault.
  // Returns whether router_id() has changed.
  bool poll(bool leads, Instant now);

  [[nodiscard]] const std::string& fault() const { return fault_; }  // A clause; empty: none.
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
  std::uint32_t unread_polls_ = 0;      // Since the first probe that keepalived has not read.
  std::optional<std::string> sockets_;  // See vrrp_sockets(). Empty before the first poll.
  std::optional<doctor::KeepalivedFile::Instance> instance_;
  std::string write_error_;
  std::string fault_;
  Instant fault_since_ = Instant::never();
};

}  // namespace tandemq
