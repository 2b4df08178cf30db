#include "storage/recovery/recover.hpp"

#include "base/checksum.hpp"
#include "storage/state/rows.hpp"
#include "storage/store/read_failure.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <algorithm>
#include <array>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using namespace tandemq::tests::in_history;

namespace {

struct Recovered {
  explicit Recovered(const Store& store, RecoverOptions options = {})
      : result(recover(store, state, options)) {
    for (const Damage& damage : result.damage) report += damage.where + ": " + damage.what + "\n";
    CHECK(result.broken.empty());
  }
  [[nodiscard]] bool tells(const std::string& sentence) const {
    return report.find(sentence) != std::string::npos;
  }
  // Payloads that wait for it, in order.
  [[nodiscard]] std::vector<std::string> queue(const char* client) const {
    std::vector<std::string> payloads;
    const Session* session = state.find_session(client);
    for (std::size_t i = 0; session != nullptr && i < session->outgoing.size(); ++i)
      payloads.push_back(session->outgoing[i].message()->payload);
    return payloads;
  }

  State state;
  Recovery result;
  std::string report;
};

using Payloads = std::vector<std::string>;
const Payloads kAnns{"first", "second", "fourth"};
const Payloads kBobs{"first", "third", "fifth"};

struct Sample {
  Sample() {
    history.begin();
    history.go_on();
  }
  MemoryStore store;
  RecordedHistory history{store};
};

}  // namespace

TEST_CASE("tables and log together give the state that was") {
  const Sample sample;
  const Recovered recovered(sample.store);
  CHECK(recovered.report.empty());
  CHECK(recovered.state.digest() == sample.history.state.digest());
  CHECK(recovered.result.position == sample.history.position);
  CHECK(recovered.result.tables_at == 3);
  CHECK(recovered.result.records == 3);
  CHECK(recovered.queue("ann") == kAnns);
  CHECK(recovered.queue("bob") == kBobs);
}

TEST_CASE("an empty store gives an empty state at the beginning of the log") {
  const MemoryStore store;
  const Recovered recovered(store);
  CHECK(recovered.report.empty());
  CHECK(recovered.result.position == Position{});
  CHECK(recovered.state.session_count() == 0);
}

TEST_CASE("bodies that are not kept in memory change nothing of the state") {
  const Sample sample;
  RecoverOptions options;
  options.message_cache_bytes = 0;
  const Recovered recovered(sample.store, options);
  CHECK(recovered.report.empty());
  CHECK(recovered.state.digest() == sample.history.state.digest());
  CHECK(recovered.state.body_bytes() < sample.history.state.body_bytes());
  CHECK(recovered.state.check().empty());
}

TEST_CASE("a start without bodies finds the same State and the same damage as one with them") {
  for (std::uint32_t seed = 1; seed <= 12; ++seed) {
    INFO("seed ", seed);
    std::mt19937 random(seed);
    Sample sample;
    State& state = sample.history.state;
    for (int round = 0; round < 5; ++round) {
      for (auto count = random() % 200; count > 0; --count) {
        const std::uint64_t id = number(state.next_message_id()) + (random() % 9 == 0 ? 2 : 0);
        const SessionId session = random() % 2 == 0 ? kAnn : kBob;
        const std::uint64_t sequence = state.session(session)->outgoing.next_sequence();
        std::vector<Mutation> mutations = {stored(id, std::to_string(random() % 20), "payload"),
                                           queued(session, sequence, id)};
        if (random() % 10 == 0) mutations.emplace_back(RetainedSet{static_cast<MessageId>(id)});
        sample.history.record(mutations);
      }
      sample.history.write_tables();
    }
    const bool is_damaged = seed % 4 != 0;
    const Table table = std::array{Table::messages, Table::queue, Table::retained}[seed % 3];
    const auto rows = table_of(sample.store, table);
    if (is_damaged) damage_row(sample.store, table, rows[random() % rows.size()].first);

    const Recovered full(sample.store);
    const Recovered lean(sample.store, {0, true, {}, false});
    CHECK(lean.report.empty() == !is_damaged);
    CHECK(lean.report == full.report);
    CHECK(lean.state.check().empty());
    CHECK(lean.state.digest() == full.state.digest());
    CHECK((lean.state.digest() == state.digest() || is_damaged));
    CHECK(lean.state.packed_message_count() + lean.state.retained_topics().size() +
              2 * (kUnpackedIdle + 1) >=
          lean.state.message_count());
  }
}

TEST_CASE("the log may retain a message whose body a start has left on disk") {
  Sample sample;
  sample.history.record({RetainedSet{MessageId{2}}});
  const Recovered recovered(sample.store, {0, true, {}});
  CHECK(recovered.report == "");
  CHECK(recovered.state.digest() == sample.history.state.digest());
}

TEST_CASE("a damaged session is named, with what hung on it, and the others are whole") {
  Sample sample;
  damage_row(sample.store, Table::sessions, session_key(kAnn));
  const Recovered recovered(sample.store);
  CHECK(recovered.tells("sessions row 00000001: "));
  CHECK(recovered.tells("subscriptions row "));
  CHECK(recovered.tells("queue row "));
  CHECK(recovered.tells("record 4: its session is missing"));
  CHECK(recovered.tells("record 6: its session is missing"));
  CHECK(recovered.state.find_session("ann") == nullptr);
  CHECK(recovered.queue("bob") == kBobs);
  CHECK(recovered.state.find_retained("kept") != nullptr);
  CHECK(recovered.result.position == sample.history.position);
}

TEST_CASE("a damaged subscription is named, and its session keeps all else") {
  Sample sample;
  damage_row(sample.store, Table::subscriptions, subscription_key(kAnn, "a/#"));
  const Recovered recovered(sample.store);
  CHECK(recovered.result.damage.size() == 1);
  CHECK(recovered.tells("subscriptions row "));
  CHECK(recovered.state.subscriptions().find("a/#", kAnn) == nullptr);
  CHECK(recovered.state.subscriptions().find("b/+", kBob) != nullptr);
  CHECK(recovered.queue("ann") == kAnns);
  CHECK(recovered.queue("bob") == kBobs);
}

TEST_CASE("a damaged row of messages is lost to those who waited for them, and all else is kept") {
  Sample sample;
  damage_row(sample.store, Table::messages, message_key(static_cast<MessageId>(1)));
  const Recovered recovered(sample.store);
  CHECK(recovered.tells("messages row 0000000000000001: "));
  CHECK(recovered.tells("2 of its 2 messages cannot be delivered: message "));
  CHECK(recovered.tells("1 of its 1 retained messages are lost: message 1 is missing"));
  CHECK(recovered.result.damage.size() == 4);  // And a queue of each, and the retained one.
  CHECK(recovered.queue("ann") == Payloads{"fourth"});
  CHECK(recovered.queue("bob") == Payloads{"fifth"});
}

TEST_CASE("a damaged row of a queue is lost to its session alone") {
  Sample sample;
  damage_row(sample.store, Table::queue, queue_key(kAnn, 0));
  const Recovered recovered(sample.store);
  CHECK(recovered.result.damage.size() == 1);
  CHECK(recovered.tells("queue row 000000010000000000000000: "));
  CHECK(recovered.queue("ann") == Payloads{"fourth"});
  CHECK(recovered.queue("bob") == kBobs);
}

TEST_CASE("a damaged row of retained ids is named, and its messages are retained no more") {
  Sample sample;
  damage_row(sample.store, Table::retained, block_key(0));
  const Recovered recovered(sample.store);
  CHECK(recovered.tells("retained row 0000000000000000: checksum does not match"));
  CHECK(recovered.result.damage.size() == 1);
  CHECK(recovered.state.find_retained("kept") == nullptr);
  CHECK(recovered.queue("ann") == kAnns);
}

TEST_CASE("a damaged will is named by its client, and is none any more") {
  Sample sample;
  damage_row(sample.store, Table::wills, "ann");
  const Recovered recovered(sample.store);
  CHECK(recovered.result.damage.size() == 1);
  CHECK(recovered.tells("wills row 'ann': "));
  CHECK(recovered.result.damage.front().bytes == table_of(sample.store, Table::wills)[0].second);
  CHECK(recovered.state.wills().empty());
  CHECK(recovered.queue("ann") == kAnns);
}

TEST_CASE("without the row of meta the log is replayed from its beginning, over the tables") {
  Sample sample;
  damage_row(sample.store, Table::meta, "state");
  const Recovered recovered(sample.store);
  CHECK(recovered.tells("table meta: "));
  CHECK(recovered.queue("ann") == kAnns);
  CHECK(recovered.queue("bob") == kBobs);
  CHECK(recovered.state.find_retained("kept") != nullptr);
  CHECK(recovered.state.wills().contains("ann"));
  CHECK(recovered.result.position == sample.history.position);
}

TEST_CASE("a damaged record in the middle takes along only what it said") {
  MemoryStore store;
  RecordedHistory history(store);
  history.begin();
  history.replace_next_by = "no record at all";
  history.go_on();  // Ann's message is lost, and with it what was sent; Bob's is not.
  const Recovered recovered(store);
  CHECK(recovered.tells("record 4: "));
  CHECK(recovered.result.damage.front().bytes == "no record at all");
  CHECK(recovered.queue("ann") == Payloads{"first", "second"});
  CHECK(recovered.queue("bob") == kBobs);
  CHECK(recovered.result.position == history.position);
  CHECK(recovered.state.find_session("ann")->outgoing.inflight_count() == 1);
}

TEST_CASE("a record that stands in the place of a missing one is taken, and the hole is named") {
  MemoryStore whole;
  RecordedHistory original(whole);
  original.begin();
  original.go_on();
  MemoryStore store;
  RecordedHistory history(store);
  history.begin();
  const LogContent log = tests::log_of(whole);
  append(store, 4, log[4].second);  // That is record 5.
  append(store, 5, log[5].second);
  const Recovered recovered(store);
  CHECK(recovered.tells("record 4: "));
  CHECK(recovered.tells("found 5 instead"));
  CHECK(recovered.queue("ann") == Payloads{"first", "second"});
  CHECK(recovered.queue("bob") == kBobs);
  CHECK(recovered.result.position == original.position);
}

TEST_CASE("a log that does not continue from the tables is damage") {
  Sample sample;
  CHECK(Recovered(sample.store).report.empty());
  SUBCASE("it ends before them") {
    sample.store.cut(3);
    CHECK(Recovered(sample.store).report ==
          "the log: it ends with record 2, but the tables end with record 3\n");
  }
  SUBCASE("it begins after them, and has no record") {
    sample.store.trim(7);
    CHECK(Recovered(sample.store).report ==
          "the log: it begins with record 7, but the tables end with record 3\n");
  }
}

TEST_CASE("a read that fails for lack of resources does not advise a repair") {
  Recovery recovery;
  recovery.damage.push_back({"the tables", "Too many open files", "", Error::Cause::system});
  const Result<void> repairable = check_repairable(recovery);
  REQUIRE_FALSE(repairable.has_value());
  CHECK(with_repair_advice(repairable.error()).text == "the tables: Too many open files");
}

TEST_CASE("a record of another format is distinguished from damage") {
  Sample sample;
  damage_row(sample.store, Table::wills, "ann");
  CHECK(check_repairable(Recovered(sample.store).result).has_value());
  RecordDraft draft;
  draft.add(WillCleared{"x"});
  Record record = draft.seal(sample.history.position, Term{1, 0}, Instant{1'000});
  std::string bytes(record.bytes.joined());
  SUBCASE("an older format") {
    bytes[0] = kRecordFormat - 1;
  }
  SUBCASE("a newer format") {
    bytes[0] = kRecordFormat + 1;
  }
  SUBCASE("a mutation that was added later") {
    bytes.resize(bytes.size() - sizeof(std::uint64_t));
    bytes.end()[-3] = kLastMutationKind + 1;
    Writer(bytes).u64(checksum(bytes, sample.history.position.chain));
  }
  record.bytes = bytes;
  sample.store.append({&record, 1});
  const Result<void> known = check_repairable(Recovered(sample.store).result);
  REQUIRE_FALSE(known.has_value());
  CHECK(known.error().text.find("written by another version") != std::string::npos);
}

TEST_CASE("a mutation with a correct checksum that cannot be applied is damage") {
  Sample sample;
  RecordDraft draft;
  draft.add(SessionEnded{static_cast<SessionId>(9)});
  const Record record = draft.seal(sample.history.position, Term{1, 0}, Instant{1'000});
  sample.store.append({&record, 1});
  const Recovered recovered(sample.store);
  CHECK(recovered.report == "record 7: its session is missing\n");
  CHECK(recovered.queue("ann") == kAnns);
}

TEST_CASE("rows with a correct checksum that the broker cannot use are damage") {
  Sample sample;
  TableChanges changes;
  const std::string key = subscription_key(kAnn, "$share/without-filter");
  changes.puts.push_back(
      {Table::subscriptions, key, seal_row(Table::subscriptions, key, std::string(2, '\0'))});
  changes.puts.push_back(message_row({stored(900, std::string(65'536, 't'), "x").message}));
  sample.store.write_tables(changes);
  const Recovered recovered(sample.store);
  CHECK(recovered.result.damage.size() == 2);
  CHECK(recovered.queue("ann") == kAnns);
}

TEST_CASE("a state that was written whole into a new store is recovered from it as it was") {
  Sample sample;
  damage_row(sample.store, Table::queue, queue_key(kAnn, 0));
  Recovered damaged(sample.store);
  MemoryStore fresh;
  write_full_state(fresh, damaged.state, damaged.result.position);
  const Recovered recovered(fresh);
  CHECK(recovered.report.empty());
  CHECK(recovered.state.digest() == damaged.state.digest());
  CHECK(recovered.result.position == sample.history.position);
  CHECK(recovered.result.tables_at == sample.history.position.lsn);
}

TEST_CASE("a report has the first findings, and says how many there are") {
  Recovery recovery;
  for (int i = 0; i < 12; ++i) recovery.damage.push_back({"row " + std::to_string(i), "bad", ""});
  recovery.broken.emplace_back("one and one are three");
  const std::string report = report_of(recovery);
  CHECK(report.starts_with("row 0: bad\n"));
  CHECK(report.find("row 9: bad\nand 2 more\nbroken invariant: one and one are three\n") !=
        std::string::npos);
}
