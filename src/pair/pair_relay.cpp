#include "pair/pair_relay.hpp"

#include "base/fmt.hpp"
#include "net/mqtt_server.hpp"
#include "net/relay/relay.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

void PairRelay::start() const {
  reload();
  if (node_.relay != nullptr) node_.relay->start();
}

void PairRelay::reload() const {
  if (node_.relay == nullptr) return;
  const LimitsConfig limits = with_clients_max(node_.config()).limits;
  node_.relay->configure(
      {node_.settings.secrets, relay_clients_max(limits.max_connections), limits.connect_timeout});
}

bool PairRelay::follows() const {
  return !links_.leads() && links_.has_link() &&
         links_.receiver().standby().phase() != Standby::Phase::greeting;
}

void PairRelay::poll() {
  const bool is_up = follows();
  if (std::exchange(followed_, is_up) != is_up && node_.relay != nullptr)
    node_.relay->on_link_changed(is_up);
}

// A standby without the setting reports that too, because a load balancer would send it clients.
void PairRelay::add_to(PairStatus& status) const {
  const bool is_set = node_.relay != nullptr;
  const bool differs =
      follows() && std::ranges::count(status.peer.different_settings, "failover.relay") > 0;
  if (!is_set && !differs) return;
  RelayStats& relay = status.relay.emplace(is_set ? node_.relay->stats() : RelayStats());
  relay.refusals = links_.relay_refusals();
  if (links_.leads()) relay.problem.clear();
  if (differs)
    relay.problem =
        fmt::format("failover.relay is {} here, and {} on the primary", is_set, !is_set);
}

}  // namespace tandemq
