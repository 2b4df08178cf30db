#include "storage/store/bodies.hpp"

#include "tests/unit/storage/store/memory_store.hpp"

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

MessageId id_of(std::uint64_t id) {
  return static_cast<MessageId>(id);
}

// One row.
void put(Store& store, std::initializer_list<std::uint64_t> ids) {
  TableChanges changes;
  changes.messages.emplace_back();
  for (const std::uint64_t id : ids) {
    Message message;
    message.id = id_of(id);
    message.topic = "t";
    message.payload = std::to_string(id);
    changes.messages[0].push_back(std::make_shared<const Message>(std::move(message)));
  }
  store.write_tables(changes);
}

}  // namespace

TEST_CASE("messages are read back in the order in which they were asked for") {
  MemoryStore store;
  put(store, {1, 2, 4});
  put(store, {5});
  const BodiesRead read = read_bodies(store, {id_of(4), id_of(1), id_of(5)}, 3);
  REQUIRE(read.bodies.size() == 3);
  CHECK(read.bodies[0]->payload == "4");
  CHECK(read.bodies[1]->payload == "1");
  CHECK(read.bodies[2]->payload == "5");
  CHECK(read.failed.empty());
  CHECK(read.request == 3);
}

TEST_CASE("what is not there or damaged is named, and the others are read") {
  MemoryStore store;
  put(store, {1, 3});
  put(store, {5, 6});
  put(store, {7});
  TableChanges damage;
  damage.puts.push_back({Table::messages, message_key(id_of(5)), "no messages"});
  store.write_tables(damage);
  const BodiesRead read = read_bodies(store, {id_of(1), id_of(2), id_of(6), id_of(7), id_of(8)});
  REQUIRE(read.bodies.size() == 2);
  CHECK(read.bodies[1]->payload == "7");
  CHECK(read.failed == std::vector<MessageId>{id_of(2), id_of(6), id_of(8)});
  CHECK(read.absent == std::vector<MessageId>{id_of(2), id_of(8)});
  CHECK_FALSE(read.error.empty());
  store.damage().clear(store.damage().count());  // A scrub cannot see this kind of damage.
  CHECK(store.damage().message().starts_with("the row of message 6 is damaged"));
}

TEST_CASE("a damaged row is not read again for each of its messages") {
  MemoryStore store;
  put(store, {201});
  TableChanges damage;
  damage.puts.push_back({Table::messages, message_key(id_of(1)), "no messages"});
  store.write_tables(damage);
  std::vector<MessageId> ids;
  for (std::uint64_t id = 1; id <= 201; ++id) ids.push_back(id_of(id));
  const BodiesRead read = read_bodies(store, ids);
  CHECK(read.bodies.size() == 1);
  CHECK(read.failed.size() == 200);
  CHECK(read.absent.empty());
  CHECK(store.damage().count() <= 9);
}

}  // namespace tandemq
