#include "net/bridge_session.hpp"

#include "broker/operate.hpp"
#include "broker/site.hpp"

#include <string>

namespace tandemq {

BridgeSession bridge_session(Primary& primary, const BridgeSettings& settings, Instant now,
                             const std::array<std::uint8_t, 16>& entropy) {
  Step step(primary.broker().context(), now, primary.effects());
  name_site(step, entropy);
  const std::string client_id = client_of(settings);
  const Session* const before = step.state.find_session(client_id);
  if (before == nullptr || !before->filters.contains(client_id + std::string(kRemovedMark)))
    prepare_session(step, client_id, subscriptions_here(settings));
  const Session& session = *step.state.find_session(client_id);
  BridgeSession known{session.filters, {}};
  for (std::size_t i = 0; i < session.outgoing.inflight_count(); ++i)
    known.packet_ids.insert(session.outgoing[i].packet_id);
  return known;
}

}  // namespace tandemq
