#include "storage/state/tables.hpp"

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

MessageId id_of(std::uint64_t id) {
  return static_cast<MessageId>(id);
}

MessageRef sample(std::uint64_t id) {
  Message message;
  message.id = id_of(id);
  message.qos = mqtt::QoS::exactly_once;
  message.retain = true;
  message.published_at = Instant{5};
  message.expires_at = Instant{9};
  message.topic = "a/b";
  message.payload = std::string("\0\xFF text", 7);
  message.publisher = "ann";
  return std::make_shared<const Message>(std::move(message));
}

}  // namespace

TEST_CASE("a sealed row opens to its fields, and to nothing else once a byte is another") {
  const std::string value = seal_row(Table::queue, "key", "fields");
  CHECK(open_row(Table::queue, "key", value) == ByteView("fields"));
  for (std::size_t i = 0; i < value.size(); ++i) {
    std::string damaged = value;
    damaged[i] = static_cast<char>(damaged[i] ^ 0x10);
    CHECK_FALSE(open_row(Table::queue, "key", damaged).has_value());
    CHECK_FALSE(open_row(Table::queue, "key", value.substr(0, i)).has_value());
  }
  CHECK_FALSE(open_row(Table::queue, "key", value + "x").has_value());
}

TEST_CASE("a row is not that of another key or table") {
  const std::string value = seal_row(Table::wills, "ann", "fields");
  CHECK_FALSE(open_row(Table::wills, "bob", value).has_value());
  CHECK_FALSE(open_row(Table::retained, "ann", value).has_value());
}

TEST_CASE("a row without fields is a row") {
  CHECK(open_row(Table::meta, "k", seal_row(Table::meta, "k", "")) == ByteView(""));
}

TEST_CASE("the error of a row says whether it is damaged or of a later version") {
  CHECK(open_row(Table::meta, "k", "").error().text == "cut short");
  std::string value = seal_row(Table::meta, "k", "fields");
  value.back() = static_cast<char>(value.back() + 1);
  CHECK(open_row(Table::meta, "k", value).error().text == "checksum does not match");
}

TEST_CASE("each table has a name of its own") {
  std::set<std::string> names;
  for (std::size_t i = 0; i < kTableCount; ++i) names.emplace(name(static_cast<Table>(i)));
  CHECK(names.size() == kTableCount);
  CHECK(names.count("") == 0);
}

TEST_CASE("messages come back from their row as they were") {
  const std::vector<MessageRef> messages = {sample(77), sample(80), sample(1'000)};
  const TableRow row = message_row(messages);
  CHECK(row.table == Table::messages);
  CHECK(row.key == message_key(messages[0]->id));
  const auto read = read_message_row(row.key, row.value);
  REQUIRE(read.has_value());
  REQUIRE(read->size() == 3);
  for (std::size_t i = 0; i < 3; ++i) {
    std::string before;
    std::string after;
    Writer first(before);
    Writer second(after);
    write_message(first, *messages[i]);
    write_message(second, *(*read)[i]);
    CHECK(before == after);
  }
}

TEST_CASE("a row of messages keeps its key, whichever of them it keeps") {
  const TableRow row = message_row({sample(7), sample(8), sample(9)});
  const std::string value = keep_messages({id_of(7), {id_of(8), id_of(9)}}, row.value);
  CHECK(value.size() < row.value.size());
  const auto read = read_message_row(row.key, value);
  REQUIRE(read.has_value());
  REQUIRE(read->size() == 2);
  CHECK((*read)[0]->id == id_of(8));
  CHECK(keep_messages({id_of(7), {id_of(8)}}, "damaged") == "damaged");
}

TEST_CASE("a message's row is not that of another message") {
  const TableRow row = message_row({sample(77)});
  const TableRow other = message_row({sample(78)});
  CHECK_FALSE(read_message_row(other.key, row.value).has_value());
  CHECK_FALSE(read_message_row(row.key, "").has_value());
  const auto fields = open_row(Table::messages, row.key, row.value);
  REQUIRE(fields.has_value());
  const std::string sealed_anew = seal_row(Table::messages, other.key, *fields);
  CHECK_FALSE(read_message_row(other.key, sealed_anew).has_value());
  const std::string longer = seal_row(Table::messages, row.key, std::string(*fields) + "x");
  CHECK_FALSE(read_message_row(row.key, longer).has_value());
}

TEST_CASE("the keys of messages sort like their ids") {
  CHECK(message_key(MessageId{255}) < message_key(MessageId{256}));
  CHECK(message_key(MessageId{0xFFFFFFFF}) < message_key(MessageId{0x100000000}));
}

TEST_CASE("a retained row names the messages of its block") {
  RetainedBits bits{};
  bits.front() = 0x05;
  bits.back() = 0x80;
  const TableRow row = retained_row(2, bits);
  CHECK(read_retained_row(row.key, row.value) ==
        std::vector{MessageId{512}, MessageId{514}, MessageId{767}});
  CHECK_FALSE(read_retained_row(block_key(3), row.value).has_value());
  const auto is_read = [](const std::string& key, const std::string& fields) {
    return read_retained_row(key, seal_row(Table::retained, key, fields)).has_value();
  };
  CHECK(is_read(row.key, std::string(32, 'x')));
  CHECK_FALSE(is_read(row.key, std::string(31, 'x')));
  CHECK_FALSE(is_read(row.key, std::string(33, 'x')));
  CHECK_FALSE(is_read(row.key, std::string(32, '\0')));
  CHECK_FALSE(is_read("t", std::string(32, 'x')));
  CHECK_FALSE(is_read("8 bytes!", std::string(32, 'x')));
}

TEST_CASE("where the tables stand comes back from its row") {
  const TablesMeta at{
      {{3, 4}, 5, 0xFFFFFFFFFFFFFFFF}, MessageId{6}, {{{2, UINT64_MAX}, 1}, {{3, 4}, 300}}};
  const TableRow row = tables_meta_row(at);
  CHECK(row.table == Table::meta);
  const auto read = read_tables_meta(row.key, row.value);
  REQUIRE(read.has_value());
  CHECK(read->position == at.position);
  CHECK(read->next_message_id == at.next_message_id);
  CHECK(read->terms == at.terms);
  CHECK_FALSE(read_tables_meta("other", row.value).has_value());
  const auto fields = open_row(row.table, row.key, row.value);
  REQUIRE(fields.has_value());
  CHECK_FALSE(
      read_tables_meta(row.key, seal_row(row.table, row.key, fields->substr(1))).has_value());
  const std::string cut(fields->substr(0, fields->size() - 1));
  CHECK_FALSE(read_tables_meta(row.key, seal_row(row.table, row.key, cut)).has_value());
}

TEST_CASE("a row of meta from before there were terms is read as one without any") {
  const TablesMeta at{{{3, 4}, 5, 6}, MessageId{7}, {}};
  const TableRow row = tables_meta_row(at);
  const auto read = read_tables_meta(row.key, row.value);
  REQUIRE(read.has_value());
  CHECK(read->position == at.position);
  CHECK(read->terms.empty());
}
