#include "failover/probes/reach.hpp"

#include <algorithm>
#include <array>

namespace tandemq::failover {
namespace {

constexpr std::array<std::string_view, 4> kReaches = {"no carrier", "no address", "no gateway",
                                                      "gateway"};

bool is_gone(Instant since, Milliseconds limit, Instant now) {
  return !since.is_never() && now - since >= limit;
}

}  // namespace

Reach reach_of(const Facts& facts, const Settings& settings, Instant now) {
  if (is_gone(facts.carrier_gone_at, kCarrierGone, now)) return Reach::none;
  if (is_gone(facts.address_gone_at, kAddressGone, now)) return Reach::lost;
  return gateway_responds(facts, settings, now) ? Reach::gateway : Reach::carrier;
}

// A paused process has missed the gateways' replies, so it first listens for a full timeout.
bool lacks_network(const Facts& facts, const Settings& settings, Instant now) {
  return is_gone(facts.carrier_gone_at, kCarrierGone, now) ||
         (facts.has_gateways && !gateway_responds(facts, settings, now) &&
          now - facts.awake_since >= settings.heartbeat_timeout);
}

bool lacks_reach(const Facts& facts, const Settings& settings, Instant now) {
  return lacks_network(facts, settings, now) || reach_of(facts, settings, now) == Reach::lost;
}

bool reaches_more(const Facts& facts, const Settings& settings, std::string_view theirs,
                  Instant now) {
  Reach ours = reach_of(facts, settings, now);
  if (!facts.address_gone_at.is_never()) ours = std::min(ours, Reach::lost);
  if (!facts.carrier_gone_at.is_never()) ours = Reach::none;
  // A gateway that fails for both nodes has usually answered one of them a little later.
  const bool is_overdue = now - facts.gateway_at >= settings.heartbeat_timeout / 2;
  if (ours == Reach::gateway && (is_overdue || now - facts.gateway_since < kSteadyTime))
    ours = Reach::carrier;
  const auto* const found = std::find(kReaches.begin(), kReaches.end(), theirs);
  return found != kReaches.end() && found < kReaches.begin() + static_cast<int>(ours);
}

std::string_view name_of(Reach reach) {
  return kReaches[static_cast<std::size_t>(reach)];
}

}  // namespace tandemq::failover
