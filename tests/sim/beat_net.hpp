// BeatNet: the second path between the two nodes: datagrams that come late, in any order, or not at
// all. Owned by one PairSimulation.
#pragma once

#include "base/time.hpp"
#include "tests/sim/peer_net.hpp"
#include "tests/sim/seeded_random.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace tandemq::sim {

class BeatNet {
 public:
  using Handler = std::function<void(const std::string&)>;

  BeatNet(SeededRandom& random, Milliseconds lag, std::array<Handler, 2> handlers)
      : random_(random), lag_(lag), handlers_(std::move(handlers)) {}

  void send(NodeIndex from, std::string bytes, Instant now);
  // Drops everything that is sent to `towards` before `until`.
  void cut(NodeIndex towards, Instant until);
  void heal(Instant now) { cut_until_ = {now, now}; }
  // Pauses the node's process: incoming data waits until it resumes.
  void set_frozen(NodeIndex node, bool frozen) { frozen_[node] = frozen; }
  void set_lost_once_in(std::uint32_t n) { lost_once_in_ = n; }

  [[nodiscard]] Instant next_due() const;
  void act();  // Handles one due event.

 private:
  struct Datagram {
    Instant due;
    NodeIndex to = 0;
    std::string bytes;
  };

  SeededRandom& random_;
  const Milliseconds lag_;
  const std::array<Handler, 2> handlers_;
  std::vector<Datagram> flying_;
  std::array<Instant, 2> cut_until_{};
  std::array<bool, 2> frozen_{};
  std::uint32_t lost_once_in_ = 12;
};

}  // namespace tandemq::sim
