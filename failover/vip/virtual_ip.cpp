#include "failover/vip/virtual_ip.hpp"

#include "config/vip_addresses.hpp"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace tandemq::failover {
namespace {

constexpr Milliseconds kAddressPollInterval = 100ms;
constexpr Milliseconds kAddressComes = 5s;  // To a node that serves; it takes 0.2 s.
constexpr std::uint32_t kUnexpectedLooks = 20;
constexpr std::uint32_t kMissingLooks = 50;  // keepalived takes it within 0.2 s.

std::vector<std::string> bare(std::vector<std::string> addresses) {
  for (std::string& one : addresses) one = without_prefix(one);
  return addresses;
}

}  // namespace

VirtualIp::VirtualIp(asio::io_context& io, VipConfig config,
                     const std::vector<std::string>& command, Callbacks callbacks)
    : config_(std::move(config)),
      has_command_(!command.empty()),
      callbacks_(std::move(callbacks)),
      command_(io, command, bare(vip_addresses(config_.address)),
               [this](VipCommand::Deed deed, const CommandEnd& end) {
                 take_fails_ = deed == VipCommand::Deed::take && !end.succeeded;
                 callbacks_.log(
                     {end.succeeded ? Severity::info : Severity::error,
                      fmt::format("vip.command {}: {} {}", name_of(deed), end.what, end.output)});
               }) {}

Result<void> VirtualIp::open() {
  auto files = Vip::open(config_);
  if (!files) return tl::unexpected(std::move(files.error()));
  files_.emplace(std::move(*files));
  bid_.begin(files_->says_held(), callbacks_.now());
  return {};
}

// A node that is demoted keeps the address until release(), so that its clients get DISCONNECT.
void VirtualIp::take(Role role) {
  if (role == Role::demoting) return;
  const bool served = bid_.serves();
  bid_.take(role);
  bid(served);
}

void VirtualIp::release(bool heir) {
  const bool served = bid_.serves();
  bid_.stop(heir);
  bid(served);
}

void VirtualIp::bid(bool served) {
  if (!files_) return;
  write_files();
  if (bid_.serves() == served || !has_command_) return;
  command_.run(bid_.serves() ? VipCommand::Deed::take : VipCommand::Deed::release);
}

void VirtualIp::write_files() {
  if (auto written = files_->set_role(bid_.may_hold()); !written)
    callbacks_.log({Severity::error, "failover: " + written.error().text});
  if (auto written = files_->set_claim(bid_.claim()); !written)
    callbacks_.log({Severity::error, "failover: " + written.error().text});
}

// ---------------------------------------------------------------- whether it is here

// A keepalived that runs may still not bring it, for example if it does not read vip.role_file.
bool VirtualIp::has_or_gets_address(const std::optional<Vip::Sight>& sight, Instant now) {
  if (!bid_.serves()) serves_since_ = now;
  came_ = bid_.serves() && (came_ || here_ == true);
  never_came_ = false;
  if (!sight || (!came_ && config_.role_file.empty())) return true;
  if (came_) return sight->all;
  never_came_ = now - serves_since_ >= kAddressComes;
  return sight->keepalived && !never_came_;
}

// A keepalived that was killed leaves it where it was.
void VirtualIp::watch() {
  const Instant now = callbacks_.now();
  if (!files_ || (!bid_.yields() && now - looked_at_ < kAddressPollInterval)) return;
  looked_at_ = now;
  const auto sight = files_->look();
  here_.reset();
  if (sight) here_ = bid_.serves() ? sight->all : sight->any;
  const bool has_carrier = !sight || sight->carrier;
  const auto gone_at = [now](bool there, Instant before) {
    return there ? Instant::never() : std::min(before, now);
  };
  carrier_gone_at_ = gone_at(has_carrier, carrier_gone_at_);
  address_gone_at_ = gone_at(!has_carrier || has_or_gets_address(sight, now), address_gone_at_);
  const bool held = bid_.may_hold();
  bid_.look(here_, now);
  if (held != bid_.may_hold()) write_files();
  unexpected_ = here_ == true && !held ? unexpected_ + 1 : 0;
  missing_ = here_ == false && bid_.serves() ? missing_ + 1 : 0;
  complain();
}

void VirtualIp::complain() {
  if (unexpected_ == kUnexpectedLooks)
    callbacks_.log(
        {Severity::error,
         fmt::format("failover: vip.address {} is on this machine, and this node does not lead: is "
                     "keepalived dead? 'systemctl restart keepalived' removes the address",
                     config_.address)});
  if (missing_ == kMissingLooks && !has_command_)
    callbacks_.log({Severity::error,
                    fmt::format("failover: this node leads, and vip.address {} is not on this "
                                "machine, so no client reaches it: is keepalived running, and does "
                                "it read vip.role_file? 'tandemqctl doctor' looks",
                                config_.address)});
}

}  // namespace tandemq::failover
