#include "bridge/bridge_attempts.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr std::size_t kLineRateMin = 128;  // Bytes per second.

}  // namespace

BridgeAttempts::BridgeAttempts(const BridgeSettings& settings, bool always_probes)
    : always_probes_(always_probes) {
  using mqtt::Version;
  for (const Version version : {Version::v5, Version::v311, Version::v31}) {
    if (settings.protocol ? version != *settings.protocol : version == Version::v31) continue;
    if (settings.try_private) dialects_.push_back({version, true});
    dialects_.push_back({version, false});
  }
}

BridgeConnectOptions BridgeAttempts::next_options(Instant now) {
  BridgeConnectOptions options{dialects_[tried_], {}};
  options.only_probes = !site_is_up_ && (closed_before_connack_ || always_probes_);
  options.was_probed = site_is_up_;
  options.after_loss = after_loss_;
  options.loss_reported = loss_reported_;
  options.line_rate = line_rate_;
  options.missed_connack = missed_connack_;
  options.retains_will = retains_will_;
  options.session_flag = session_flag_;
  options.echoes = &echoes_;
  std::erase_if(fatal_filters_, [now](const auto& one) { return one.second <= now; });
  for (const auto& one : fatal_filters_) options.denied.insert(one.first);
  return options;
}

bool BridgeAttempts::record_end(const BridgeProtocol& protocol, Instant now) {
  using Kind = BridgeProtocol::End::Kind;
  const BridgeProtocol::End& end = *protocol.end();
  if (protocol.has_subscribed()) missed_connack_ = false;
  missed_connack_ |= !protocol.was_accepted() && end.reason_code == mqtt::ReasonCode::success;
  if (end.kind == Kind::other_version && tried_ + 1 < dialects_.size()) {
    closed_before_connack_ |= end.closed_by_remote;
    ++tried_;
    return true;
  }
  if (protocol.was_accepted()) {
    after_loss_ = end.found_no_session;
    loss_reported_ = end.loss_reported;
    retains_will_ = protocol.limits().retains;
  } else if (end.reason_code == mqtt::ReasonCode::retain_not_supported && retains_will_) {
    retains_will_ = false;
    return true;
  }
  if (end.kind == Kind::probed) {
    if (closed_before_connack_) tried_ = 0;
    site_is_up_ = true;
    return true;
  }
  if (protocol.was_accepted()) {
    const auto accepted = dialects_.begin() + static_cast<std::ptrdiff_t>(tried_);
    std::rotate(dialects_.begin(), accepted, accepted + 1);
    // A check counts only if its subscriptions were made.
    if (protocol.session_flag() != SessionFlag::checking || end.kind == Kind::checked)
      session_flag_ = protocol.session_flag();
  }
  if (end.went_silent && end.unacknowledged > 0) {
    line_rate_ = std::max(line_rate_ / 4, kLineRateMin);
  } else if (end.made_progress) {
    line_rate_ = kAssumedLineRate;
  }
  tried_ = 0;
  closed_before_connack_ = site_is_up_ = false;
  return end.kind == Kind::checked ||
         (!end.denied.empty() &&
          fatal_filters_.emplace(end.denied, now + kDeniedRetryInterval).second);
}

}  // namespace tandemq
