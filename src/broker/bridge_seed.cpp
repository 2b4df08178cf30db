#include "broker/bridge_seed.hpp"

#include "broker/operate.hpp"

#include <vector>

namespace tandemq {

void seed_bridge(Step& step, std::string_view client_id, const std::string& filter,
                 const std::set<std::string>& there, TopicCursor& cursor,
                 std::set<std::string>& both) {
  std::vector<TopicTree::Found> found;
  step.state.retained_topics().match(filter, cursor, kOperatePage, found);
  const Session* const session = step.state.find_session(client_id);
  if (session == nullptr) return;
  for (const TopicTree::Found& one : found) {
    const std::string topic(one.topic);
    if (there.contains(topic)) {
      both.insert(topic);
      continue;
    }
    Queued queued;
    queued.session = session->id;
    queued.sequence = session->outgoing.next_sequence();
    queued.message = step.state.find_retained(topic)->id;
    queued.qos = mqtt::QoS::at_least_once;  // One of QoS 0 would not wait.
    queued.retain = true;
    step.apply(queued);
  }
}

}  // namespace tandemq
