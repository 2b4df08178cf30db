#include "storage/journal/record.hpp"

#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr Term kTerm{3, 1};
constexpr Instant kAt{1'700'000'000'000};

Record record_of(const Position& previous, const std::string& topic) {
  RecordDraft draft;
  draft.add(RetainedCleared{topic});
  draft.add(WillCleared{topic});
  return draft.seal(previous, kTerm, kAt);
}

}  // namespace

TEST_CASE("a record opens behind its predecessor with the mutations that were put in") {
  const Record record = record_of({}, "t");
  CHECK(record.position.lsn == 1);
  const auto opened = open_record(record.bytes.joined(), {});
  REQUIRE(opened.has_value());
  CHECK(opened->position == record.position);
  CHECK(opened->position.term == kTerm);
  CHECK(opened->at == kAt);
  REQUIRE(opened->mutations.size() == 2);
  CHECK(std::get<WillCleared>(opened->mutations[1]).client_id == "t");
}

TEST_CASE("a draft is empty again after it was sealed") {
  RecordDraft draft;
  draft.add(WillCleared{"a"});
  CHECK(draft.count() == 1);
  const Record first = draft.seal({}, kTerm, kAt);
  CHECK(draft.empty());
  draft.add(WillCleared{"b"});
  const auto second =
      open_record(draft.seal(first.position, kTerm, kAt).bytes.joined(), first.position);
  REQUIRE(second.has_value());
  CHECK(second->mutations.size() == 1);
}

TEST_CASE("a record does not open in another place of the log, or behind another past") {
  const Record first = record_of({}, "a");
  const Record other = record_of({}, "b");
  const Record second = record_of(first.position, "c");
  CHECK(open_record(second.bytes.joined(), first.position).has_value());
  CHECK_FALSE(open_record(second.bytes.joined(), {}).has_value());
  CHECK_FALSE(open_record(second.bytes.joined(), other.position).has_value());
  CHECK_FALSE(open_record(first.bytes.joined(), first.position).has_value());
}

TEST_CASE("any byte changed, left out or added is found") {
  const Record record = record_of({}, "topic");
  for (std::size_t i = 0; i < record.bytes.size(); ++i) {
    std::string damaged(record.bytes.joined());
    damaged[i] = static_cast<char>(damaged[i] ^ 0x10);
    const auto opened = open_record(damaged, {});
    INFO("byte ", i);
    CHECK_FALSE(opened.has_value());
    CHECK_FALSE(open_record(std::string(record.bytes.joined()).substr(0, i), {}).has_value());
  }
  CHECK_FALSE(open_record(std::string(record.bytes.joined()) + "x", {}).has_value());
}

TEST_CASE("the error says which record and what is wrong with it") {
  std::string unknown(record_of({}, "t").bytes.joined());
  unknown[0] = 9;
  CHECK(open_record(unknown, {}).error().text ==
        "record 1: format 9 is not supported, only format 2");
  CHECK(open_record("", {}).error().text == "record 1: shorter than its header");
}

TEST_CASE("one draft seals records of any size and count, and none keeps much unused memory") {
  std::mt19937 random(1);
  RecordDraft draft;
  Position previous;
  for (int round = 0; round < 100; ++round) {
    const std::size_t count = 1 + random() % (random() % 2 == 0 ? 3 : 300);
    const std::string topic(random() % 100'000 / count >> random() % 4, 't');
    for (std::size_t i = 0; i < count; ++i) draft.add(RetainedCleared{topic});
    const Record record = draft.seal(previous, kTerm, kAt);
    CHECK(draft.size() == 0);
    CHECK(static_cast<const std::string*>(record.bytes.joined().owner().get())->capacity() <=
          2 * record.bytes.size() + 64);
    const auto opened = open_record(record.bytes.joined(), previous);
    REQUIRE(opened.has_value());
    REQUIRE(opened->mutations.size() == count);
    CHECK((std::get<RetainedCleared>(opened->mutations.back()).topic == topic));
    previous = record.position;
  }
}

TEST_CASE("large messages keep their place among the mutations, and no large payload is copied") {
  std::mt19937 random(2);
  RecordDraft draft;
  for (int round = 0; round < 100; ++round) {
    std::string expected;
    Writer writer(expected);
    const auto add_both = [&](const Mutation& mutation) {
      draft.add(mutation);
      write_mutation(writer, mutation);
    };
    std::vector<const char*> large;
    const std::size_t count = 1 + random() % 5;
    for (std::size_t i = 0; i < count; ++i) {
      if (random() % 2 == 0) add_both(RetainedCleared{std::string(1 + random() % 20'000, 't')});
      const auto message = std::make_shared<Message>();
      message->id = static_cast<MessageId>(i + 1);
      message->published_at = message->expires_at = kAt;
      message->topic = "t";
      message->payload.assign(i == 0 ? 65'536 : random() % 40'000, static_cast<char>('a' + i));
      message->publisher.assign(random() % 300, 'p');
      if (random() % 2 == 0) message->via = std::make_shared<const std::string>(200U, 'v');
      if (message->payload.size() >= 16'384) large.push_back(message->payload.data());
      add_both(MessageStored{message});
    }
    const std::size_t extra = random() % 2 * 200;  // The count then takes a second byte.
    for (std::size_t i = 0; i < extra; ++i) add_both(WillCleared{"x"});
    if (random() % 2 == 0) add_both(WillCleared{"w"});
    CHECK(draft.size() == expected.size());
    const Record record = draft.seal({}, kTerm, kAt);
    CHECK(draft.size() == 0);
    const SharedBytes sealed = record.bytes.joined();
    CHECK(sealed.size() == record.bytes.size());
    const auto opened = RecordReader::open(sealed);
    REQUIRE(opened.has_value());
    CHECK(opened->head().position == record.position);
    const std::size_t head = extra == 0 ? 42 : 43;  // The checksum has 8 bytes.
    CHECK(ByteView(sealed).substr(head, sealed.size() - head - 8).compare(expected) == 0);
    for (const char* payload : large)
      CHECK(std::ranges::count(record.bytes.pieces(), payload, &SharedBytes::data) == 1);
  }
}
