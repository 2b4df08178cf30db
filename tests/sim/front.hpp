// Front: the clients' connections to one broker process: what the network threads do
// (server/net/hub), with Links in the place of sockets.
// Owned by a simulation; ends with the process.
#pragma once

#include "server/core/primary.hpp"
#include "tests/sim/link.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace tandemq::sim {

class Front {
 public:
  static constexpr std::size_t kAll = SIZE_MAX;

  Link& open();
  // Up to `count` packets that have come to the broker on one connection, as events.
  static void feed(Primary& primary, Link& link, std::size_t count, Instant now);
  void execute(Outputs& outputs);
  // Forgets the connections that both sides know are closed.
  void forget_gone();

  [[nodiscard]] const std::vector<std::unique_ptr<Link>>& links() const { return links_; }

 private:
  static void put_down(Link& link, Output& output, const Outputs& outputs);

  std::vector<std::unique_ptr<Link>> links_;
  std::vector<Link*> by_slot_;  // Null once it is gone.
};

}  // namespace tandemq::sim
