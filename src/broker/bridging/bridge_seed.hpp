// Seeding sends existing retained messages to another site when a bridge starts to carry their
// topics in both directions, or when that site may have lost them with its session. MQTT does not
// say which of two messages is newer, so neither replaces the other: if both sites have a topic,
// each keeps its own message until the next publication. The caller owns the Seeding; core thread.
#pragma once

#include "broker/step.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>

namespace tandemq {

struct Seeding {
  // The topics that the other site has, under their local names.
  std::set<std::string> remote_topics;
  std::set<std::string> common_topics{};  // The result: the topics that both sites have.
  // The retained messages in the queue of the bridge. Unset before the first page.
  std::optional<std::unordered_set<MessageId>> queued{};
};

// Queues the next page of retained messages that match `filter` and that the other site lacks.
// Skips messages that are already queued or that came from that site. `cursor.done` is set after
// the last page.
void seed_bridge(Step& step, std::string_view client_id, const std::string& filter,
                 TopicCursor& cursor, Seeding& seeding);

}  // namespace tandemq
