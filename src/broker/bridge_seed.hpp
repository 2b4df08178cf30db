// bridge_seed: the retained messages of topics that a bridge begins to carry both ways. MQTT does
// not say which of two is newer, so none replaces another one: a topic that both sites have keeps
// its message on each side until the next publication.
#pragma once

#include "broker/step.hpp"

#include <set>
#include <string>
#include <string_view>

namespace tandemq {

// Queues those that the other site lacks, a page at a time; the cursor says when all were looked
// at. `there`: the topics that it has, by their names here. `both` gets those that both have.
void seed_bridge(Step& step, std::string_view client_id, const std::string& filter,
                 const std::set<std::string>& there, TopicCursor& cursor,
                 std::set<std::string>& both);

}  // namespace tandemq
