// VirtualIp: the virtual IP as far as this node moves it. It writes the role of the node into the
// files that keepalived reads, runs vip.command where keepalived cannot work, and watches whether
// the address is on this machine while the node serves.
// Owned by PairService; the core's io_context and thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/log_line.hpp"
#include "failover/rules.hpp"
#include "failover/vip/vip.hpp"
#include "failover/vip/vip_bid.hpp"
#include "failover/vip/vip_command.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq::failover {

class VirtualIp {
 public:
  struct Callbacks {
    std::function<Instant()> now;
    std::function<void(const LogLine&)> log;
  };

  // `command`: the words of vip.command; see parse_command().
  VirtualIp(asio::io_context& io, VipConfig config, const std::vector<std::string>& command,
            Callbacks callbacks);

  // The error is for the operator.
  Result<void> open();
  // The role has changed. Writes both files again, so that a deleted file comes back.
  void on_role_changed(Role role);
  // Writes the role file again, unchanged. Call it only after open() has succeeded.
  Result<void> write_role() { return files_->set_role(bid_.may_hold()); }
  // Looks for the address, ten times a second; call it more often.
  void watch();
  // The run of this node is over, and its clients are gone. `heir`: see VipBid::stop().
  void release(bool heir);

  // Whether vip.address is on this machine. Empty: that cannot be seen.
  [[nodiscard]] std::optional<bool> is_here() const { return here_; }
  // Whether it has come since this node serves. Empty: it may come yet.
  [[nodiscard]] std::optional<bool> came() const {
    return came_ || never_came_ ? std::optional(came_) : std::nullopt;
  }
  // Whether the last vip.command was a `take` that failed.
  [[nodiscard]] bool take_fails() const { return take_fails_; }
  // See Facts.
  [[nodiscard]] Instant carrier_gone_at() const { return carrier_gone_at_; }
  [[nodiscard]] Instant address_gone_at() const { return address_gone_at_; }

 private:
  void bid(bool served);
  void write_files();
  bool has_or_gets_address(const std::optional<Vip::Presence>& presence, Instant now);
  void log_mismatch();

  const VipConfig config_;
  const bool has_command_;
  const Callbacks callbacks_;
  VipCommand command_;
  std::optional<Vip> files_;
  VipBid bid_;
  Instant polled_at_;
  std::optional<bool> here_;
  Instant carrier_gone_at_ = Instant::never();
  Instant address_gone_at_ = Instant::never();
  Instant serves_since_;
  bool came_ = false;  // Since then.
  bool never_came_ = false;
  bool take_fails_ = false;
  std::uint32_t unexpected_ = 0;  // Consecutive looks that found it on a node that does not serve.
  std::uint32_t missing_ = 0;     // The same that did not find it on one that does.
};

}  // namespace tandemq::failover
