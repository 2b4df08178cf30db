// Reads evicted message bodies back from their table rows. Blocks on the Store; any thread.
#pragma once

#include "storage/store/store.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

struct BodiesRead {
  std::uint64_t request = 0;  // The number of a BodyRequest.
  std::vector<MessageRef> bodies;
  std::vector<MessageId> failed;  // All other messages of the request.
  // The part of `failed` that is not in the tables. That is normal for a message that has been
  // removed since the request, and damage for any other.
  std::vector<MessageId> absent;
  std::string error;  // The last read error; empty if all of `failed` are absent.
};

// Reads the messages from the tables, and returns their bodies and the ids that could not be read.
// Reports unreadable rows to Store::damage(). `request` is only copied to the result.
BodiesRead read_bodies(const Store& store, const std::vector<MessageId>& ids,
                       std::uint64_t request = 0);

}  // namespace tandemq
