#include "server/net/hub_placement.hpp"

namespace tandemq {
namespace {

// Fractions of one processor. The hubs leave the core thread when it is busier than the first, and
// return when all threads together use less than the second. The same work costs no more on a
// single thread, so they do not leave again at once.
constexpr double kBusyShare = 0.5;
constexpr double kQuietShare = 0.4;

}  // namespace

void HubPlacement::add(const Sample& sample) {
  const auto time = sample.time - last_.time;
  const auto core = sample.core_cpu - last_.core_cpu;
  const auto net = sample.net_cpu - last_.net_cpu;
  last_ = sample;
  if (shares_core_thread()) {
    if (core > time * kBusyShare) quiet_samples_ = 0;
  } else {
    quiet_samples_ = core + net < time * kQuietShare ? quiet_samples_ + 1 : 0;
  }
}

}  // namespace tandemq
