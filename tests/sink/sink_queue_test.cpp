#include "sink/sink_queue.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using Ids = std::vector<std::uint16_t>;

namespace {

std::vector<SinkRow> rows(const Ids& packet_ids, std::size_t size = 1) {
  std::vector<SinkRow> all;
  for (const std::uint16_t id : packet_ids) {
    SinkRow& row = all.emplace_back();
    row.packet_id = id;
    row.payload = std::string(size, 'x');
  }
  return all;
}

Ids ids(const std::vector<SinkRow>& all) {
  Ids found;
  for (const SinkRow& row : all) found.push_back(row.packet_id);
  return found;
}

}  // namespace

TEST_CASE("a batch is full by its rows or by its bytes") {
  SinkQueue queue(2);
  queue.add(rows({1}));
  CHECK_FALSE(queue.has_full_batch());
  queue.add(rows({2}));
  CHECK(queue.has_full_batch());
  CHECK(queue.begin().size() == 2);
  CHECK_FALSE(queue.has_full_batch());
  queue.add(rows({3}, SinkQueue::kFullBytes));
  CHECK(queue.has_full_batch());
}

TEST_CASE("what comes while a batch is written is the next one") {
  SinkQueue queue(2);
  CHECK(queue.begin().empty());
  CHECK_FALSE(queue.writing());
  queue.add(rows({1, 2, 3}));
  CHECK(ids(queue.begin()) == Ids{1, 2});
  CHECK(queue.writing());
  queue.add(rows({0, 4}));
  CHECK(queue.begin().empty());
  CHECK(queue.written() == Ids{1, 2});
  CHECK(ids(queue.begin()) == Ids{3, 0});
  CHECK(queue.written() == Ids{3});
  CHECK(queue.bytes() == 1);
}

TEST_CASE("large messages make small batches, and one that is larger than a batch goes alone") {
  SinkQueue queue(100);
  queue.add(rows({1}, SinkQueue::kBatchBytes + 1));
  queue.add(rows({2, 3, 4}, SinkQueue::kBatchBytes / 2));
  for (const Ids& batch : {Ids{1}, Ids{2, 3}, Ids{4}}) {
    CHECK(ids(queue.begin()) == batch);
    queue.written();
  }
  CHECK(queue.bytes() == 0);
}

TEST_CASE("a batch that fails comes again, before the others") {
  SinkQueue queue(2);
  queue.add(rows({1, 2, 3}));
  queue.failed(queue.begin());
  CHECK(queue.bytes() == 3);
  CHECK(ids(queue.begin()) == Ids{1, 2});
  CHECK(queue.written() == Ids{1, 2});
}

TEST_CASE("after the connection is lost nothing of it is acknowledged, and QoS 0 stays") {
  SinkQueue queue(3);
  queue.add(rows({1, 0, 2, 3, 0}));
  std::vector<SinkRow> batch = queue.begin();
  queue.connection_lost();
  CHECK(queue.bytes() == 1);
  queue.add(rows({1}));  // Of the next connection, which begins with what was not acknowledged.
  SUBCASE("the batch is written") {
    CHECK(queue.written().empty());
  }
  SUBCASE("the batch fails") {
    queue.failed(std::move(batch));
    CHECK(ids(queue.begin()) == Ids{0, 0, 1});
    CHECK(queue.written() == Ids{1});
  }
}
