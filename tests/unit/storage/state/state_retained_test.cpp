#include "storage/recovery/recover.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/state/mutations.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

struct Retained {
  // Sets the topics t/first to t/last.
  void set(int first, int last) {
    for (int topic = first; topic <= last; ++topic) {
      const MessageId id = state.next_message_id();
      state.apply(tests::stored(number(id), "t/" + std::to_string(topic), "payload"));
      state.apply(RetainedSet{id});
    }
  }

  // Writes a round, after which the tables must give the same State.
  TableChanges round(const RecoverOptions& options = {}) {
    TableChanges changes = state.collect_changes({});
    store.write_tables(changes);
    state.tables_written();
    CHECK(state.check().empty());
    State again;
    CHECK(report_of(recover(store, again, options)) == "");
    CHECK(again.digest() == state.digest());
    CHECK(again.marks().retained.empty());
    return changes;
  }

  // Replaces the State by that of the tables, and returns the report of damage.
  std::string restart() {
    state = State();
    return report_of(recover(store, state, {}));
  }

  [[nodiscard]] std::size_t rows() const { return tests::table_of(store, Table::retained).size(); }

  State state;
  MemoryStore store;
};

}  // namespace

TEST_CASE_FIXTURE(Retained, "retained topics share a row for each 256 message ids") {
  set(1, 1'000);
  CHECK(round().puts.size() == 4 + 1);  // With the row of meta.
  CHECK(rows() == 4);
  set(1, 1);
  CHECK(round().puts.size() == 2 + 1);  // The blocks of the old and of the new message.
  CHECK(round().puts.size() == 1);
}

TEST_CASE_FIXTURE(Retained, "retained messages that are replaced between two rounds cost nothing") {
  for (int i = 0; i < 100; ++i) set(1, 10);
  CHECK(state.marks().entry_count() == 0);
  CHECK(state.marks().unwritten_retained == 10);
  const TableChanges changes = round();
  CHECK(changes.deletes.empty());
  REQUIRE(changes.messages.size() == 1);
  CHECK(changes.messages.front().size() == 10);
  CHECK(rows() == 1);
}

TEST_CASE_FIXTURE(Retained, "a cleared topic stays cleared although its message is in a row") {
  set(1, 2);
  state.apply(tests::opened(tests::kAnn, "ann"));
  state.apply(tests::queued(tests::kAnn, 1, 0));
  round();
  state.apply(RetainedCleared{"t/1"});
  round();
  CHECK(rows() == 1);
  state.apply(RetainedCleared{"t/2"});
  round();
  CHECK(rows() == 0);
  state.apply(RetainedSet{MessageId{1}});  // It has a row already.
  round();
  CHECK(rows() == 1);
}

TEST_CASE_FIXTURE(Retained, "a start reads back the retained messages that it has evicted") {
  set(1, 600);
  RecoverOptions options;
  options.message_cache_bytes = 0;
  round(options);
  CHECK(rows() == 3);
}

TEST_CASE_FIXTURE(Retained, "the retained messages of a damaged row are counted, and others stay") {
  set(1, 10);
  round();
  set(11, 14);
  round();
  tests::damage_row(store, Table::messages, message_key(MessageId{11}));
  CHECK(restart() ==
        "messages row 000000000000000b: checksum does not match\n"
        "retained row 0000000000000000: 4 of its 14 retained messages are lost: message 14 is "
        "missing\n");
  CHECK(state.retained_topics().size() == 10);
}

TEST_CASE_FIXTURE(Retained, "two retained messages with the same topic are damage") {
  TableChanges changes;
  changes.messages = {{tests::stored(1, "t").message, tests::stored(2, "t").message}};
  changes.puts = {retained_row(0, {0x06})};
  store.write_tables(changes);
  CHECK(restart().ends_with("message 2 has the topic of another one\n"));
  CHECK(state.find_retained("t")->id == MessageId{1});
}
