// Bodies: reads evicted message bodies back from their rows. Pure over the Store; any thread.
#pragma once

#include "store/store.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

struct BodiesRead {
  std::uint64_t request = 0;  // The number of a BodyRequest.
  std::vector<MessageRef> bodies;
  std::vector<MessageId> failed;  // All other messages of the request.
  // Those of `failed` that the tables do not have. That is normal for a message that has been
  // removed since the request, and damage for any other.
  std::vector<MessageId> absent;
  std::string error;  // Why a row cannot be read. Empty: all of `failed` are absent.
};

// Reports rows that cannot be read to Store::damage().
BodiesRead read_bodies(const Store& store, const std::vector<MessageId>& ids,
                       std::uint64_t request = 0);

}  // namespace tandemq
