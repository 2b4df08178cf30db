#include "tests/unit/storage/state/mutations.hpp"
#include "tests/unit/storage/store/memory_store.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using tests::kAnn;
using tests::kBob;
using tests::opened;
using tests::queued;
using tests::RandomSteps;
using tests::stored;
using tests::will_of;

namespace {

bool nothing_to_write(const State& state) {
  const TableMarks& marks = state.marks();
  return marks.unwritten.empty() && marks.gone.empty() && marks.blocks.empty() &&
         marks.sparse.empty() && marks.entry_count() == 0;
}

// A State with its tables, written round by round.
class Books {
 public:
  State state;
  MemoryStore store;

  void apply(const std::vector<Mutation>& mutations) {
    for (const Mutation& mutation : mutations) state.apply(mutation);
  }

  // One round; afterwards the tables alone must give the same State.
  TableChanges round() {
    TableChanges changes = collect();
    write(changes);
    compare();
    return changes;
  }

  TableChanges collect() {
    ++lsn_;
    TableChanges changes = state.collect_changes({{1, 2}, lsn_, lsn_ * 7});
    CHECK(nothing_to_write(state));
    CHECK(state.marks().unwritten_bytes == 0);
    CHECK(state.marks().waiting_deliveries == 0);
    CHECK(state.marks().waiting_bytes == 0);
    // A message that came and went between two rounds is nowhere among the changes.
    for (const TableKey& gone : changes.deletes) {
      const bool checked = gone.table == Table::messages || gone.table == Table::queue;
      if (checked && !has_row(gone.table, gone.key))
        FAIL_CHECK("deletes a row of ", std::string(name(gone.table)), " that is not there");
    }
    for (const auto& row : changes.messages)
      for (const MessageRef& message : row) CHECK(state.holds(message->id));
    return changes;
  }

  void write(const TableChanges& changes) {
    store.write_tables(changes);
    store.sync();
    state.tables_written();
  }

  void restore(State& into) const {
    for (std::size_t i = 0; i < kTableCount; ++i) {
      const auto table = static_cast<Table>(i);
      const auto read = store.read_table(table, [&](ByteView key, ByteView value) {
        if (table == Table::meta) {
          const auto at = read_tables_meta(key, value);
          REQUIRE(at.has_value());
          CHECK(at->position == Position{{1, 2}, lsn_, lsn_ * 7});
          into.restore(*at);
          return true;
        }
        const auto restored = into.restore(table, key, value);
        if (!restored) FAIL_CHECK(std::string(name(table)), ": ", restored.error().text);
        return true;
      });
      REQUIRE(read.has_value());
    }
    into.finish_restore();
  }

  // The State holds nothing that is not in the tables.
  void compare() const {
    State again;
    restore(again);
    CHECK(again.digest() == state.digest());
    CHECK(again.check().empty());
    CHECK(nothing_to_write(again));
    CHECK(again.next_message_id() == state.next_message_id());
    state.for_each_session([&](const Session& session) {
      const Session* same = again.session(session.id);
      REQUIRE((same != nullptr) == session.persistent);
      if (same != nullptr)
        CHECK(same->outgoing.next_sequence() == session.outgoing.next_sequence());
    });
  }

  [[nodiscard]] bool has_row(Table table, const std::string& key) const {
    return store.find(table, key)->key == key;
  }
  [[nodiscard]] std::size_t rows(Table table) const {
    std::size_t count = 0;
    REQUIRE(store.read_table(table, [&](ByteView, ByteView) { return ++count > 0; }).has_value());
    return count;
  }

 private:
  Lsn lsn_ = 0;
};

std::size_t puts(const TableChanges& changes, Table table) {
  return static_cast<std::size_t>(
      std::count_if(changes.puts.begin(), changes.puts.end(),
                    [&](const TableRow& row) { return row.table == table; }));
}

std::size_t deletes(const TableChanges& changes, Table table) {
  return static_cast<std::size_t>(
      std::count_if(changes.deletes.begin(), changes.deletes.end(),
                    [&](const TableKey& key) { return key.table == table; }));
}

// Messages `first` to `last`, queued for the session in their order.
std::vector<Mutation> queue_of(SessionId session, std::uint64_t first, std::uint64_t last,
                               std::uint64_t sequence = 0) {
  std::vector<Mutation> mutations;
  for (std::uint64_t id = first; id <= last; ++id) {
    mutations.emplace_back(stored(id, "t", "payload"));
    mutations.emplace_back(queued(session, id, sequence++));
  }
  return mutations;
}

}  // namespace

TEST_CASE("of each kind of thing a row leads back to it") {
  Books books;
  books.apply({opened(kAnn, "ann"), opened(kBob, "bob"), Subscribed{kAnn, "t/#", 1, 7},
               Subscribed{kBob, "$share/g/t", 2, 0}, stored(1, "t"), queued(kAnn, 1, 0, 9),
               queued(kBob, 1, 0), RetainedSet{MessageId{1}}, IncomingAccepted{kAnn, 4},
               SessionSuspended{kBob, 60, Instant{9}}, will_of("ann")});
  const TableChanges changes = books.round();
  CHECK(changes.deletes.empty());
  CHECK(puts(changes, Table::meta) == 1);
  CHECK(puts(changes, Table::sessions) == 2);
  CHECK(puts(changes, Table::subscriptions) == 2);
  CHECK(puts(changes, Table::queue) == 2);
  CHECK(puts(changes, Table::retained) == 1);
  CHECK(puts(changes, Table::wills) == 1);
  CHECK(changes.messages.size() == 1);
}

TEST_CASE("a round without changes says where it stands and nothing else") {
  Books books;
  books.apply({opened(kAnn, "ann"), stored(1, "t"), queued(kAnn, 1, 0)});
  books.round();
  const TableChanges changes = books.round();
  CHECK(changes.puts.size() == 1);
  CHECK(changes.puts[0].table == Table::meta);
  CHECK(changes.deletes.empty());
  CHECK(changes.messages.empty());
}

TEST_CASE("a message that is stored and acknowledged between two rounds costs no row") {
  Books books;
  books.apply({opened(kAnn, "ann")});
  books.round();
  books.apply({stored(1, "t"), queued(kAnn, 1, 0, 1), Released{kAnn, 1}, Acknowledged{kAnn, 1},
               IncomingAccepted{kAnn, 3}, IncomingReleased{kAnn, 3}});
  const TableChanges changes = books.round();
  CHECK(changes.puts.size() == 1);
  CHECK(changes.deletes.empty());
  CHECK(changes.messages.empty());
}

TEST_CASE("the row of a block follows its deliveries: sent, released, gone, also from the middle") {
  Books books;
  books.apply({opened(kAnn, "ann")});
  books.apply(queue_of(kAnn, 1, 130));
  CHECK(puts(books.round(), Table::queue) == 3);
  const std::vector<std::vector<Mutation>> steps = {
      {Sent{kAnn, 11}, Sent{kAnn, 12}},
      {Released{kAnn, 11}},
      {Discarded{kAnn, 3}, Acknowledged{kAnn, 12}},
      {Acknowledged{kAnn, 11}, Sent{kAnn, 13}, Acknowledged{kAnn, 13}}};
  for (const std::vector<Mutation>& step : steps) {
    books.apply(step);
    const TableChanges changes = books.round();
    CHECK(puts(changes, Table::queue) == 1);
    CHECK(changes.deletes.empty());
  }
  books.apply(
      {stored(131, "t"), queued(kAnn, 131, 130), Discarded{kAnn, 128}, Discarded{kAnn, 129}});
  CHECK(puts(books.round(), Table::queue) == 1);
  books.apply({Discarded{kAnn, 130}});
  CHECK(deletes(books.round(), Table::queue) == 1);
  CHECK(books.rows(Table::queue) == 2);
}

TEST_CASE("a sequence that comes back stands for the new message alone") {
  Books books;
  books.apply({opened(kAnn, "ann")});
  books.apply(queue_of(kAnn, 1, 3));
  books.round();
  books.apply({Discarded{kAnn, 2}});
  SUBCASE("at once") {}
  SUBCASE("later") {
    books.round();
  }
  books.apply({stored(4, "t", "new"), queued(kAnn, 4, 2)});
  books.round();
  CHECK(books.rows(Table::queue) == 1);
}

TEST_CASE("messages share rows, up to 256 of them or 64 KB") {
  Books books;
  books.apply({opened(kAnn, "ann")});
  books.apply(queue_of(kAnn, 1, 600));
  for (std::uint64_t id = 601; id <= 604; ++id)
    books.apply({stored(id, "t", std::string(40'000, 'x')), queued(kAnn, id, id - 1)});
  const TableChanges changes = books.round();
  std::vector<std::size_t> sizes;
  for (const auto& row : changes.messages) sizes.push_back(row.size());
  CHECK(sizes == std::vector<std::size_t>{256, 256, 89, 1, 1, 1});
}

TEST_CASE("a row of messages is written anew when few are alive, and goes with the last one") {
  Books books;
  books.apply({opened(kAnn, "ann")});
  books.apply(queue_of(kAnn, 1, 100));
  books.round();
  for (std::uint64_t sequence = 0; sequence < 74; ++sequence)
    books.apply({Discarded{kAnn, sequence}});
  CHECK(books.round().kept.empty());
  books.apply({Discarded{kAnn, 74}, Discarded{kAnn, 99}});
  const TableChanges changes = books.round();
  REQUIRE(changes.kept.size() == 1);
  CHECK(changes.kept[0].messages.size() == 24);
  CHECK(changes.kept[0].messages.front() == MessageId{76});
  books.apply({SessionEnded{kAnn}});
  CHECK(deletes(books.round(), Table::messages) == 1);
  CHECK(books.rows(Table::messages) == 0);
}

TEST_CASE("QoS 0 that waited leaves with being sent") {
  Books books;
  Queued waits = queued(kAnn, 1, 0);
  waits.qos = mqtt::QoS::at_most_once;
  books.apply({opened(kAnn, "ann"), stored(1, "t"), waits});
  books.round();
  books.apply({Sent{kAnn, 0}});
  books.round();
  CHECK(books.rows(Table::queue) == 0);
  CHECK(books.rows(Table::messages) == 0);
}

TEST_CASE("an id that changes its owner within a round leaves nothing of the one before") {
  Books books;
  books.apply({opened(kAnn, "ann"), Subscribed{kAnn, "both", 1, 0}, Subscribed{kAnn, "old", 1, 0}});
  books.apply(queue_of(kAnn, 1, 3));
  books.round();
  SUBCASE("durable, with the same filter and the same sequences") {
    books.apply({SessionEnded{kAnn}, opened(kAnn, "bob"), Subscribed{kAnn, "both", 2, 0}});
    books.apply(queue_of(kAnn, 4, 5));
    books.round();
    CHECK(books.rows(Table::queue) == 1);
    CHECK(books.rows(Table::subscriptions) == 1);
  }
  SUBCASE("one that ends with its connection") {
    books.apply({SessionEnded{kAnn}, opened(kAnn, "bob", false), Subscribed{kAnn, "both", 2, 0}});
    books.round();
    CHECK(books.rows(Table::sessions) == 0);
    CHECK(books.rows(Table::subscriptions) == 0);
  }
  SUBCASE("both, one after the other") {
    books.apply({SessionEnded{kAnn}, opened(kAnn, "v", false), Subscribed{kAnn, "both", 2, 0},
                 SessionEnded{kAnn}, opened(kAnn, "ann"), Subscribed{kAnn, "new", 2, 0}});
    books.round();
    CHECK(books.rows(Table::sessions) == 1);
    CHECK(books.rows(Table::subscriptions) == 1);
  }
  SUBCASE("durable ones that never had a row") {
    books.apply({SessionEnded{kAnn}, opened(kAnn, "x"), Subscribed{kAnn, "both", 2, 0},
                 SessionEnded{kAnn}});
    books.round();
    CHECK(books.rows(Table::sessions) == 0);
    CHECK(books.rows(Table::subscriptions) == 0);
  }
}

TEST_CASE("a queue leaves with its session, which spares its neighbours and its successor") {
  Books books;
  const auto next = static_cast<SessionId>(3);
  books.apply({opened(kAnn, "ann"), opened(kBob, "bob"), opened(next, "next")});
  books.apply(queue_of(kAnn, 1, 1));
  books.apply(queue_of(kBob, 2, 301));
  books.apply(queue_of(next, 302, 302));
  books.round();
  books.apply({SessionEnded{kBob}});
  std::size_t left = 0;  // Blocks in which something stands again.
  SUBCASE("nobody comes") {}
  SUBCASE("a durable session takes its id") {
    books.apply({opened(kBob, "new")});
    books.apply(queue_of(kBob, 303, 305));
    left = 1;
  }
  SUBCASE("another one takes its id") {
    books.apply({opened(kBob, "new", false)});
  }
  CHECK(deletes(books.round(), Table::queue) == 5 - left);
  CHECK(books.rows(Table::queue) == 2 + left);
}

TEST_CASE("a large queue that was never written leaves without a word") {
  Books books;
  books.apply({opened(kAnn, "ann")});
  books.apply(queue_of(kAnn, 1, 300));
  books.apply({SessionEnded{kAnn}});
  const TableChanges changes = books.round();
  CHECK(changes.deletes.empty());
  CHECK(changes.puts.size() == 1);
}

TEST_CASE("retained messages and wills are replaced and cleared in the tables too") {
  Books books;
  books.apply({stored(1, "t"), RetainedSet{MessageId{1}}, stored(2, "u"), RetainedSet{MessageId{2}},
               will_of("ann"), will_of("bob")});
  books.round();
  books.apply({stored(3, "t"), RetainedSet{MessageId{3}}, RetainedCleared{"u"},
               WillScheduled{"ann", Instant{77}}, WillCleared{"bob"}, WillCleared{"nobody"}});
  const TableChanges changes = books.round();
  CHECK(deletes(changes, Table::messages) == 1);  // Of both.
  CHECK(books.rows(Table::retained) == 1);
  CHECK(books.rows(Table::messages) == 1);
  CHECK(books.rows(Table::wills) == 1);
}

TEST_CASE("what happens while a round is under way belongs to the next one") {
  Books books;
  books.apply({opened(kAnn, "ann")});
  books.apply(queue_of(kAnn, 1, 3));
  const TableChanges changes = books.collect();
  books.apply({Sent{kAnn, 1}, Acknowledged{kAnn, 1}, stored(4, "t"), queued(kAnn, 4, 3)});
  books.write(changes);
  CHECK(books.rows(Table::queue) == 1);
  const TableChanges next = books.round();
  CHECK(puts(next, Table::queue) == 1);
  CHECK(next.messages.size() == 1);
}

TEST_CASE("a State that was restored goes on like the one that was not") {
  Books books;
  books.apply({opened(kAnn, "ann"), Subscribed{kAnn, "t", 1, 0}});
  books.apply(queue_of(kAnn, 1, 4));
  books.apply({Sent{kAnn, 1}, stored(5, "r"), RetainedSet{MessageId{5}}});
  books.round();
  State again;
  books.restore(again);
  const std::vector<Mutation> later = {Released{kAnn, 1},         Discarded{kAnn, 2},
                                       Unsubscribed{kAnn, "t"},   stored(6, "r"),
                                       RetainedSet{MessageId{6}}, queued(kAnn, 6, 4)};
  books.apply(later);
  for (const Mutation& mutation : later) again.apply(mutation);
  CHECK(again.digest() == books.state.digest());
  const Position at{{1, 1}, 9, 9};
  const TableChanges first = books.state.collect_changes(at);
  const TableChanges second = again.collect_changes(at);
  CHECK(first.puts.size() == second.puts.size());
  CHECK(first.deletes.size() == second.deletes.size());
  CHECK(first.messages.size() == second.messages.size());
}

TEST_CASE("the terms that a State has seen survive in the tables") {
  Books books;
  books.apply({TermStart{{1, 9}, 1}, opened(kAnn, "ann"), TermStart{{4, 2}, 300}});
  books.round();
  State again;
  books.restore(again);
  CHECK(again.terms() == TermHistory{{{1, 9}, 1}, {{4, 2}, 300}});
  again.apply(TermStart{{5, 1}, 301});
  CHECK(again.terms().back().first == 301);
  CHECK(again.digest() != books.state.digest());
}

TEST_CASE("mark_all writes the whole State into tables that are empty") {
  Books books;
  RandomSteps steps(5);
  for (int i = 0; i < 400; ++i) {
    books.apply(steps.next(books.state));
    if (i % 100 == 99) books.round();
  }
  Books fresh;
  fresh.state = std::move(books.state);
  fresh.state.mark_all();
  fresh.round();
}

TEST_CASE("messages that nobody waits for are dropped at the end of a restore, and then for good") {
  Books books;
  books.apply({opened(kAnn, "ann"), stored(1, "t"), queued(kAnn, 1, 0)});
  books.round();
  State again;
  const auto read = books.store.read_table(Table::messages, [&](ByteView key, ByteView value) {
    return again.restore(Table::messages, key, value).has_value();
  });
  REQUIRE(read.has_value());
  CHECK_FALSE(again.check().empty());
  again.finish_restore();
  CHECK(again.check().empty());
  CHECK(again.message_count() == 0);
  CHECK(again.body_bytes() == 0);
  CHECK(deletes(again.collect_changes({}), Table::messages) == 1);
}

TEST_CASE("a row that does not fit is refused and changes nothing") {
  Books books;
  books.apply({opened(kAnn, "ann"), Subscribed{kAnn, "t", 1, 0}, stored(1, "t"),
               queued(kAnn, 1, 0, 1), queued(kAnn, 1, 1), RetainedSet{MessageId{1}},
               will_of("ann")});
  books.round();
  State empty;
  for (const Table table : {Table::subscriptions, Table::queue, Table::retained}) {
    const auto read = books.store.read_table(table, [&](ByteView key, ByteView value) {
      CHECK_FALSE(empty.restore(table, key, value).has_value());
      return true;
    });
    REQUIRE(read.has_value());
  }
  CHECK(empty.check().empty());
  State whole;
  books.restore(whole);
  const std::uint64_t before = whole.digest();
  for (const Table table : {Table::sessions, Table::messages, Table::queue}) {
    const auto twice = books.store.read_table(table, [&](ByteView key, ByteView value) {
      CHECK_FALSE(whole.restore(table, key, value).has_value());
      std::string damaged(value);
      damaged[damaged.size() / 2] = static_cast<char>(damaged[damaged.size() / 2] ^ 1);
      CHECK_FALSE(State{}.restore(table, key, damaged).has_value());
      return true;
    });
    REQUIRE(twice.has_value());
  }
  CHECK(whole.digest() == before);
  CHECK(whole.check().empty());
}

TEST_CASE("whatever happens between the rounds, the tables lead back to the State") {
  for (std::uint32_t seed = 1; seed <= 60; ++seed) {
    INFO("seed ", seed);
    Books books;
    RandomSteps steps(seed);
    for (int i = 0; i < 400; ++i) {
      books.apply(steps.next(books.state));
      if (steps.random().once_in(100)) {
        const std::uint64_t id = number(books.state.next_message_id());
        const Session* someone = books.state.find_session("c1");
        if (someone != nullptr && someone->persistent)
          books.apply(queue_of(someone->id, id, id + 260, someone->outgoing.next_sequence()));
      }
      if (steps.random().once_in(4)) books.state.keep_bodies_within(steps.random().below(3'000));
      if (!steps.random().once_in(25)) continue;
      const TableChanges changes = books.collect();
      for (std::uint32_t n = steps.random().below(3); n > 0; --n)
        books.apply(steps.next(books.state));
      books.write(changes);
      const auto broken = books.state.check();
      CHECK_MESSAGE(broken.empty(), (broken.empty() ? "" : broken[0]));
    }
    books.round();
  }
}
