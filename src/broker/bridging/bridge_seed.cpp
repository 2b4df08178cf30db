#include "broker/bridging/bridge_seed.hpp"

#include "broker/messages/deliver.hpp"
#include "broker/operate.hpp"

#include <vector>

namespace tandemq {

void seed_bridge(Step& step, std::string_view client_id, const std::string& filter,
                 TopicCursor& cursor, Seeding& seeding) {
  std::vector<TopicTree::Found> found;
  step.state.retained_topics().match(filter, cursor, kOperatePage, found);
  const Session* const session = step.state.find_session(client_id);
  if (session == nullptr) return;
  if (!seeding.queued) {
    seeding.queued.emplace();
    for (const MessageId id : session->outgoing.retained_messages()) seeding.queued->insert(id);
  }
  for (const TopicTree::Found& one : found) {
    const std::string topic(one.topic);
    if (seeding.remote_topics.contains(topic)) {
      seeding.common_topics.insert(topic);
      continue;
    }
    const MessageRef message = step.state.find_retained(topic);
    if (message->client_id() == client_id || !seeding.queued->insert(message->id).second) continue;
    Queued queued;
    queued.session = session->id;
    queued.sequence = session->outgoing.next_sequence();
    queued.message = message->id;
    queued.qos = mqtt::QoS::at_least_once;  // A QoS 0 message would not be queued.
    queued.retain = true;
    step.apply(queued);
  }
  if (Connection* const connection = step.context.clients.connections.of(session->id))
    pump(step, *connection);
}

}  // namespace tandemq
