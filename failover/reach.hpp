// Reach: how well clients can reach a node, as far as that node sees: whether its interface in
// their network has a carrier, whether it has the virtual address or could get it, and whether
// gateways answer there. A primary that clients may not reach offers the lead to its standby and
// says how well it is off; the standby takes it only if it is better off. So two nodes that see the
// same do not pass the lead to and fro. Pure.
#pragma once

#include "failover/machine.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace tandemq::failover {

enum class Reach : std::uint8_t {
  none,     // The interface has no carrier: no cable, or a switch that is off.
  lost,     // The virtual address is gone from the primary, or keepalived does not run here.
  carrier,  // Both are there. No gateway answers, or none is configured.
  gateway,  // A gateway answers.
};

// Keepalived gives the address up at once when the carrier is lost. A plug that is only touched is
// back sooner than clients after a switchover.
inline constexpr std::int64_t kCarrierGone_ms = 200;
// keepalived is without the address for 1.2 s when it is restarted, and for 0.2 s when one of its
// processes has died; a switchover takes 0.2 s.
inline constexpr std::int64_t kAddressGone_ms = 400;
// After a restart a switch may forward to one node sooner than to the other. The lead should not
// move for that, so a standby counts a gateway only after it has answered for this long without a
// gap. A needless move costs clients 0.2 s, waiting for a gateway that has just come back all of
// it.
inline constexpr std::int64_t kSteady_ms = 1'000;

Reach reach_of(const Facts& facts, const Settings& settings, Instant now);
// Of a primary: less than there could be.
bool lacks_reach(const Facts& facts, const Settings& settings, Instant now);
// Of a standby: clients reach it better than a primary that said `theirs`, a name_of(Reach).
bool reaches_more(const Facts& facts, const Settings& settings, std::string_view theirs,
                  Instant now);
std::string_view name_of(Reach reach);

}  // namespace tandemq::failover
