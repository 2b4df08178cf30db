#include "server/pair/vip_conflict_watch.hpp"

#include "base/os/neighbours.hpp"
#include "base/os/thread_name.hpp"
#include "base/text.hpp"
#include "config/vip_addresses.hpp"

#include <algorithm>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr Milliseconds kConflictQueryInterval = 3s;
constexpr Milliseconds kConflictGrace = 5s;    // A former primary gives up the address sooner.
constexpr Milliseconds kConflictMemory = 10s;  // Two lost responses do not end a conflict.
constexpr std::size_t kMacsShown = 3;

}  // namespace

VipConflictWatch::VipConflictWatch(const NodeParts& node)
    : node_(node), worker_(1, [] { name_thread("neighbours"); }) {}

void VipConflictWatch::poll(bool holds_vip) {
  const Instant now = node_.clock.now();
  std::erase_if(claims_,
                [now](const auto& claim) { return now - claim.second.last_at >= kConflictMemory; });
  if (now < due_at_ || pending_ > 0) return;
  due_at_ = now + kConflictQueryInterval;
  const FailoverConfig& config = node_.config().failover;
  if (!holds_vip || !config.vip_command.empty()) return;  // A cloud responds for every address.
  for (const IpAddress& address : parse_vip_addresses(config.vip_address)) {
    const bool is_queued = worker_.run([this, address] {
      asio::post(node_.io, [this, address, macs = other_holders_of(address, cancelled_)] {
        on_result(format_ip_address(address), macs);
      });
    });
    if (is_queued) ++pending_;
  }
}

void VipConflictWatch::on_result(const std::string& address,
                                 const Result<std::set<std::string>>& macs) {
  --pending_;
  if (!macs && !std::exchange(has_logged_error_, true))
    node_.log->warn("failover: another host that uses {} would go unnoticed: {}", address,
                    macs.error().text);
  if (!macs || macs->empty()) return;
  claimed_at_ = node_.clock.now();
  Claim& claim = claims_[address];
  claim = {join(*macs, ", ", kMacsShown), std::min(claim.first_at, claimed_at_), claimed_at_};
}

void VipConflictWatch::add_to(PairStatus& status) const {
  for (const auto& [address, claim] : claims_)
    if (claim.last_at - claim.first_at >= kConflictGrace)
      status.vip_conflicts.emplace(address, claim.macs);
}

}  // namespace tandemq
