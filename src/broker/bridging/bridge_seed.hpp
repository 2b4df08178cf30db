// bridge_seed: the retained messages of topics that a bridge begins to carry both ways, or that the
// other site may have lost with its session. MQTT does not say which of two is newer, so none
// replaces another one: a topic that both sites have keeps its message on each side until the next
// publication.
#pragma once

#include "broker/step.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>

namespace tandemq {

struct Seeding {
  std::set<std::string> remote_topics;  // The topics that the other site has, by their names here.
  std::set<std::string> common_topics{};  // The result: those that this one has, too.
  // The retained messages in the queue of the bridge. Unset before the first page.
  std::optional<std::unordered_set<MessageId>> queued{};
};

// Queues those that the other site lacks, a page at a time; the cursor says when all were looked
// at. Not those that wait already, and not those that came from there.
void seed_bridge(Step& step, std::string_view client_id, const std::string& filter,
                 TopicCursor& cursor, Seeding& seeding);

}  // namespace tandemq
