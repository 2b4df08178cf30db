#include "tests/sim/beat_net.hpp"

#include <algorithm>
#include <utility>

namespace tandemq::sim {
namespace {

constexpr std::uint32_t kTwiceOnceIn = 20;

}  // namespace

void BeatNet::send(NodeIndex from, std::string bytes, Instant now) {
  if (cut_until_[other(from)] > now || random_.once_in(lost_once_in_)) return;
  if (random_.once_in(kTwiceOnceIn))
    flying_.push_back({now + random_.below(2 * lag_), other(from), bytes});
  flying_.push_back({now + random_.below(lag_), other(from), std::move(bytes)});
}

void BeatNet::cut(NodeIndex towards, Instant until) {
  cut_until_[towards] = std::max(cut_until_[towards], until);
}

Instant BeatNet::next_due() const {
  Instant due = Instant::never();
  for (const Datagram& datagram : flying_)
    if (!frozen_[datagram.to]) due = std::min(due, datagram.due);
  return due;
}

void BeatNet::act() {
  const auto next = std::min_element(flying_.begin(), flying_.end(),
                                     [this](const Datagram& left, const Datagram& right) {
                                       if (frozen_[left.to] != frozen_[right.to])
                                         return frozen_[right.to];
                                       return left.due < right.due;
                                     });
  if (next == flying_.end()) return;
  const Datagram datagram = std::move(*next);
  flying_.erase(next);
  handlers_[datagram.to](datagram.bytes);
}

}  // namespace tandemq::sim
