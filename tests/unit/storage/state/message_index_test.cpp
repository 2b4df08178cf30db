#include "storage/state/message_index.hpp"

#include <map>
#include <random>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a growing index finds each message at its first address, whatever the stride of ids") {
  for (const std::uint64_t stride : {1ULL, 7ULL, 1ULL << 10U, 1ULL << 20U, 1ULL << 40U}) {
    CAPTURE(stride);
    std::mt19937_64 random(stride);
    MessageIndex index;
    std::map<MessageId, const StoredMessage*> model;
    for (std::uint64_t count = 1; count <= 10'000; ++count) {
      const MessageId added{count * stride};
      model[added] = &index.add(added);
      const MessageId sought{random() % (count + 2) * stride};
      REQUIRE(index.find(sought) == (model.contains(sought) ? model[sought] : nullptr));
      if (count % 2 == 0 && model.erase(sought) > 0) index.erase(sought);
    }
    CHECK(index.size() == model.size());
    index.for_each([&model](const StoredMessage& stored) { REQUIRE(model.erase(stored.id) == 1); });
    CHECK(model.empty());
  }
}
