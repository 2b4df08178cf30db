// KeepalivedWatch: checks whether keepalived follows this node's role, and has a stuck one
// restarted. The sandbox hides keepalived's process, so the checks are indirect. First, the role
// file is rewritten twice a second, and inotify shows whether keepalived reads it. Second,
// keepalived.conf is compared with vip.address and the interfaces. That file is reread whenever
// keepalived opens new sockets, which it does at each start and reload. The broker has no right to
// restart a service, so it creates a file that tandemq-vip-restart.path waits for.
// Owned by PairService; core thread.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/vip/keepalived_file.hpp"
#include "failover/vip/vip.hpp"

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
                     const std::vector<InterfaceFacts>& interfaces, bool has_sockets = true);

// Decides when to restart a keepalived that seems stuck. It counts polls of 100 ms, so that a pause
// of the whole machine does not count. Pure.
class KeepalivedRestarts {
 public:
  // Returns whether a restart is due: after 2 s of `is_stuck`, or 4 s if the node `leads`. If that
  // does not help, the pauses between restarts double from 10 s to 160 s.
  bool poll(bool is_stuck, bool leads);

 private:
  std::uint64_t polls_ = 0;
  std::uint64_t sound_at_ = 0;  // The last poll at which keepalived was not stuck.
  std::uint64_t stuck_at_ = 0;  // The last poll at which it was.
  std::uint64_t restarted_at_ = 0;
  std::uint64_t pause_ = 0;  // The least number of polls from the last restart to the next.
};

class KeepalivedWatch {
 public:
  // Creates the watch; call start() next. `write_role` must rewrite keepalived's role file with its
  // current content.
  KeepalivedWatch(VipConfig config, std::function<Result<void>()> write_role,
                  std::function<void(const std::string&)> warn);

  // Sets up inotify. If that fails, poll() still works, but does not notice a hung keepalived.
  Result<void> start();
  // Updates fault(), and asks for a restart if one is due. `is_misplaced`: the presence of the
  // virtual IP contradicts the role file. Checks at most every 100 ms, so call it more often.
  // Returns whether the virtual_router_id in keepalived.conf has changed.
  bool poll(bool leads, bool is_misplaced, Instant now);

  // Returns why keepalived would not assign the virtual IP, as a clause; empty if it would.
  [[nodiscard]] const std::string& fault() const { return fault_; }
  [[nodiscard]] Instant fault_since() const { return fault_since_; }
  [[nodiscard]] std::string interface() const { return instance_ ? instance_->interface : ""; }
  [[nodiscard]] std::string router_id() const { return instance_ ? instance_->router_id : ""; }

 private:
  void read_config();
  void check(bool leads, bool is_misplaced);
  void request_restart() const;
  void probe();
  [[nodiscard]] bool was_read() const;
  [[nodiscard]] std::string find_setup_fault() const;
  [[nodiscard]] std::string describe_symptom(bool hangs) const;

  const VipConfig config_;
  const std::function<Result<void>()> write_role_file_;
  const std::function<void(const std::string&)> warn_;
  KeepalivedRestarts restarts_;
  Descriptor inotify_;
  Instant polled_at_;
  std::uint32_t polls_ = 0;
  // The polls since the first rewrite that keepalived has not read.
  std::uint32_t unread_polls_ = 0;
  bool reads_ = false;             // keepalived has read the role file since its sockets changed.
  std::uint32_t stray_polls_ = 0;  // Consecutive polls that found the virtual IP on this standby.
  std::optional<std::string> sockets_;  // The last vrrp_sockets(); none before the first poll.
  std::optional<doctor::KeepalivedFile::Instance> instance_;
  std::string write_error_;
  std::string fault_;
  Instant fault_since_ = Instant::never();
};

}  // namespace tandemq
