#include "bridge/bridge_attempts.hpp"

#include <algorithm>

namespace tandemq {

BridgeAttempts::BridgeAttempts(const BridgeSettings& settings, bool always_probes)
    : always_probes_(always_probes) {
  using mqtt::Version;
  for (const Version version : {Version::v5, Version::v311, Version::v31}) {
    if (settings.protocol ? version != *settings.protocol : version == Version::v31) continue;
    if (settings.try_private) dialects_.push_back({version, true});
    dialects_.push_back({version, false});
  }
}

BridgeGreeting BridgeAttempts::greeting(Instant now) {
  BridgeGreeting greeting{dialects_[tried_], {}};
  greeting.only_probes = !site_is_up_ && (has_doubt_ || always_probes_);
  greeting.was_probed = site_is_up_;
  greeting.after_loss = after_loss_;
  greeting.session_flag = session_flag_;
  greeting.echoes = &echoes_;
  std::erase_if(fatal_filters_, [now](const auto& one) { return one.second <= now; });
  for (const auto& one : fatal_filters_) greeting.denied.insert(one.first);
  return greeting;
}

bool BridgeAttempts::note_end(const BridgeProtocol& protocol, Instant now) {
  using Kind = BridgeProtocol::End::Kind;
  const BridgeProtocol::End& end = *protocol.end();
  if (end.kind == Kind::other_version && tried_ + 1 < dialects_.size()) {
    has_doubt_ |= end.closed_there;
    ++tried_;
    return true;
  }
  if (protocol.was_greeted()) after_loss_ = end.found_no_session;
  if (end.kind == Kind::probed) {
    if (has_doubt_) tried_ = 0;
    site_is_up_ = true;
    return true;
  }
  if (protocol.was_greeted()) {
    const auto accepted = dialects_.begin() + static_cast<std::ptrdiff_t>(tried_);
    std::rotate(dialects_.begin(), accepted, accepted + 1);
    // A check counts only if its subscriptions were made.
    if (protocol.session_flag() != SessionFlag::checking || end.kind == Kind::checked)
      session_flag_ = protocol.session_flag();
  }
  tried_ = 0;
  has_doubt_ = site_is_up_ = false;
  return end.kind == Kind::checked ||
         (!end.denied.empty() && fatal_filters_.emplace(end.denied, now + kDeniedAgain).second);
}

}  // namespace tandemq
