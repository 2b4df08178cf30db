#include "sink/sink_queue.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using Ids = std::vector<std::uint16_t>;

namespace {

std::vector<SinkMessage> messages(const Ids& packet_ids, std::size_t size = 1) {
  std::vector<SinkMessage> all;
  for (const std::uint16_t id : packet_ids) {
    SinkMessage& message = all.emplace_back();
    message.packet_id = id;
    message.payload = std::string(size, 'x');
  }
  return all;
}

Ids ids(const std::vector<SinkMessage>& all) {
  Ids found;
  for (const SinkMessage& message : all) found.push_back(message.packet_id);
  return found;
}

}  // namespace

TEST_CASE("a batch is full by its messages or by its bytes") {
  SinkQueue queue(2);
  queue.add(messages({1}));
  CHECK_FALSE(queue.has_full_batch());
  queue.add(messages({2}));
  CHECK(queue.has_full_batch());
  CHECK(queue.begin().size() == 2);
  CHECK_FALSE(queue.has_full_batch());
  queue.add(messages({3}, SinkQueue::kFullBytes));
  CHECK(queue.has_full_batch());
}

TEST_CASE("what comes while a batch is written is the next one") {
  SinkQueue queue(2);
  CHECK(queue.begin().empty());
  CHECK_FALSE(queue.writing());
  queue.add(messages({1, 2, 3}));
  CHECK(ids(queue.begin()) == Ids{1, 2});
  CHECK(queue.writing());
  queue.add(messages({0, 4}));
  CHECK(queue.begin().empty());
  CHECK(queue.written() == Ids{1, 2});
  CHECK(ids(queue.begin()) == Ids{3, 0});
  CHECK(queue.written() == Ids{3});
  CHECK(queue.bytes() == 1);
}

TEST_CASE("large messages make small batches, and one that is larger than a batch goes alone") {
  SinkQueue queue(100);
  queue.add(messages({1}, SinkQueue::kBatchBytes + 1));
  queue.add(messages({2, 3, 4}, SinkQueue::kBatchBytes / 2));
  for (const Ids& batch : {Ids{1}, Ids{2, 3}, Ids{4}}) {
    CHECK(ids(queue.begin()) == batch);
    queue.written();
  }
  CHECK(queue.bytes() == 0);
}

TEST_CASE("a batch that fails comes again, before the others") {
  SinkQueue queue(2);
  queue.add(messages({1, 2, 3}));
  queue.failed(queue.begin());
  CHECK(queue.bytes() == 3);
  CHECK(ids(queue.begin()) == Ids{1, 2});
  CHECK(queue.written() == Ids{1, 2});
}

TEST_CASE("after the connection is lost nothing of it is acknowledged, and QoS 0 stays") {
  SinkQueue queue(3);
  queue.add(messages({1, 0, 2, 3, 0}));
  std::vector<SinkMessage> batch = queue.begin();
  queue.connection_lost();
  CHECK(queue.bytes() == 1);
  queue.add(messages({1}));  // The next connection begins with the unacknowledged messages.
  SUBCASE("the batch is written") {
    CHECK(queue.written().empty());
  }
  SUBCASE("the batch fails") {
    queue.failed(std::move(batch));
    CHECK(ids(queue.begin()) == Ids{0, 0, 1});
    CHECK(queue.written() == Ids{1});
  }
}
