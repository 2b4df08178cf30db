#include "storage/state/message_table.hpp"

#include "tests/unit/storage/state/mutations.hpp"

#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

// One row with the packed messages 10, 11 and 14.
void add_packed_row(MessageTable& table) {
  table.add_row(MessageId{9}, MessageRow(std::vector<PackedMessage>{
                                  {MessageId{10}, Instant::never(), 111, 100, 1},
                                  {MessageId{11}, Instant{-5}, UINT64_MAX, 70'000, 0},
                                  {MessageId{14}, Instant{50}, 0, 1, 300}}));
}

}  // namespace

TEST_CASE("a packed message has its size, expiry and digest, and its neighbours do not exist") {
  MessageTable table;
  add_packed_row(table);
  CHECK(table.size() == 3);
  for (std::uint64_t id = 0; id < 20; ++id)
    CHECK(table.holds(MessageId{id}) == (id == 10 || id == 11 || id == 14));
  CHECK(table.unpack(MessageId{12}) == nullptr);
  CHECK(table.summary(MessageId{10}).expires_at.is_never());
  CHECK(table.summary(MessageId{11}).expires_at == Instant{-5});
  CHECK(table.summary(MessageId{11}).size == 70'000);
  CHECK(table.digest(MessageId{11}) == UINT64_MAX);
  CHECK_FALSE(table.is_after_rows(MessageId{14}));
  CHECK(table.is_after_rows(MessageId{15}));
}

TEST_CASE("a message is packed only while it has neither a body nor an unpacked delivery") {
  MessageTable table;
  const MessageRef body = tests::stored(1, "t", "payload").message;
  StoredMessage& stored = table.add(body);
  table.add_row(body->id, std::vector<MessageRef>{body});
  stored.has_row = true;
  table.add_packed_reference(body->id);
  table.pack_if_idle(stored);
  REQUIRE(table.packed_count() == 0);
  stored.digest = message_digest(*body);
  stored.body.reset();
  table.pack_if_idle(stored);
  CHECK(table.packed_count() == 1);
  CHECK(table.find_unpacked(body->id) == nullptr);
  CHECK(table.add_packed_reference(body->id).size == body->size());

  const StoredMessage& again = table.unpack_reference(body->id);
  table.pack_if_idle(again);
  REQUIRE(table.packed_count() == 0);
  CHECK(again.references == 2);
  CHECK(again.packed_references == 1);
  CHECK(table.digest(body->id) == message_digest(*body));
  CHECK(table.size() == 1);
}

TEST_CASE("a trimmed row keeps its packed and its unpacked messages") {
  MessageTable table;
  add_packed_row(table);
  table.erase(*table.unpack(MessageId{11}));
  REQUIRE(table.unpack(MessageId{10}) != nullptr);
  CHECK(table.trim_row(MessageId{9}) == std::vector{MessageId{10}, MessageId{14}});
  CHECK(table.trim_row(MessageId{10}).empty());
  CHECK_FALSE(table.holds(MessageId{11}));
  CHECK(table.unpack(MessageId{14})->references == 300);
}

TEST_CASE("a row is read only if it is whole, sorted, and has no references") {
  const auto encode = [](const std::vector<PackedMessage>& messages) {
    std::string bytes;
    Writer writer(bytes);
    MessageRow(messages).write(writer);
    return bytes;
  };
  const auto is_read = [](ByteView bytes) {
    Reader reader(bytes);
    return MessageRow::read(reader).has_value();
  };
  const PackedMessage first{MessageId{9}, Instant::never(), 1, 10, 0};
  const PackedMessage second{MessageId{900}, Instant{5}, UINT64_MAX, UINT32_MAX, 0};
  const std::string bytes = encode({first, second});
  CHECK(is_read(bytes));
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK_FALSE(is_read(ByteView(bytes).substr(0, size)));
  CHECK_FALSE(is_read(encode({second, first})));
  CHECK_FALSE(is_read(encode({first, first})));
  CHECK_FALSE(is_read(encode({{MessageId::none, Instant::never(), 1, 10, 0}})));
  CHECK_FALSE(is_read(encode({{MessageId{9}, Instant{-1}, 1, 10, 0}})));
  CHECK_FALSE(is_read(encode({{MessageId{9}, Instant::never(), 1, 10, 1}})));
}
