#include "storage/recovery/set_aside.hpp"

#include "storage/recovery/diverged.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;

namespace {

// Appends a retained message of `publisher`, whose topic is its payload too.
void add_retained(std::vector<Mutation>& record, std::uint64_t id, const std::string& topic,
                  const std::string& publisher) {
  Message message = *in_history::stored(id, topic, topic).message;
  message.retain = true;
  message.publisher = publisher;
  record.emplace_back(MessageStored{std::make_shared<const Message>(message)});
  record.emplace_back(RetainedSet{message.id});
}

std::vector<std::string> replayed_topics(const std::string& path) {
  ReplayReader reader;
  REQUIRE(reader.open(path, 0));
  std::vector<std::string> topics;
  while (!reader.at_end()) {
    const auto replayed = reader.next();
    REQUIRE(replayed);
    topics.push_back(replayed->message.topic);
  }
  return topics;
}

}  // namespace

TEST_CASE("a retained will is neither counted nor replayed, whichever version has written it") {
  for (const bool is_marked : {false, true}) {
    for (const bool has_state : {false, true}) {
      CAPTURE(is_marked);
      CAPTURE(has_state);
      const TempDirectory directory;
      MemoryStore store;
      RecordedHistory history(store);
      history.record({TermStart{{1, 0}, 1}});
      std::vector<Mutation> record;
      add_retained(record, 1, "before", "pump");
      record.emplace_back(WillCleared{"pump"});
      add_retained(record, 2, "will", (is_marked ? std::string(kWillOf) : "") + "pump");
      add_retained(record, 3, "after", "pump");
      record.emplace_back(WillCleared{"fan"});
      add_retained(record, 4, "other", "pump");
      history.record(record);
      const auto path = export_diverged(store, 2, history.position, directory.path());
      REQUIRE(path);
      REQUIRE(set_aside(*path, {.state = has_state ? &history.state : nullptr, .store = &store}));
      CHECK(replayed_topics(*path) == std::vector<std::string>{"before", "after", "other"});
      CHECK(read_note(*path).messages == 3);
      CHECK(read_note(*path).needs_review == !is_marked);
    }
  }
}
