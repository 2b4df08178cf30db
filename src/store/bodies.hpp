// Bodies: reads evicted message bodies back from their rows. Pure over the Store; any thread.
#pragma once

#include "store/store.hpp"

#include <cstdint>
#include <vector>

namespace tandemq {

struct BodiesRead {
  std::uint64_t request = 0;  // The number of a BodyRequest.
  std::vector<MessageRef> bodies;
  std::vector<MessageId> lost;  // Not there, or damaged.
};

BodiesRead read_bodies(const Store& store, const std::vector<MessageId>& ids,
                       std::uint64_t request = 0);

}  // namespace tandemq
