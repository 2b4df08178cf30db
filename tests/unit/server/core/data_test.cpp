#include "server/core/data.hpp"

#include "storage/recovery/verify.hpp"
#include "storage/store/rocks_store.hpp"
#include "storage/store/wal.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

using tests::TempDirectory;

constexpr auto kAnn = static_cast<SessionId>(1);
constexpr auto kBob = static_cast<SessionId>(2);

Config config_of(const TempDirectory& directory) {
  Config config;
  config.data_dir = directory.path();
  return config;
}

Result<Data> opened(const Config& config, bool repair = false) {
  Logger log;
  return open_data(config, repair, log, [](const std::string&) {});
}

Data open_or_fail(const Config& config, bool repair = false) {
  auto data = opened(config, repair);
  REQUIRE_MESSAGE(data.has_value(), (data ? "" : data.error().text));
  return std::move(*data);
}

SessionOpened open_of(SessionId id, std::string client_id) {
  return {id, std::move(client_id), "", 60, Instant{1}, true};
}

// Ann and Bob each wait for a message of their own.
std::vector<Mutation> sample() {
  std::vector<Mutation> mutations = {open_of(kAnn, "ann"), open_of(kBob, "bob")};
  for (std::uint64_t id = 1; id <= 2; ++id) {
    Message message;
    message.id = static_cast<MessageId>(id);
    message.topic = "t";
    message.payload = "text";
    Queued queued;
    queued.session = id == 1 ? kAnn : kBob;
    queued.message = message.id;
    queued.qos = mqtt::QoS::at_least_once;
    mutations.emplace_back(MessageStored{std::make_shared<const Message>(std::move(message))});
    mutations.emplace_back(queued);
  }
  return mutations;
}

// Writes a batch as a primary does.
void write(Data& data, const std::vector<Mutation>& mutations) {
  RecordDraft draft;
  for (const Mutation& mutation : mutations) {
    draft.add(mutation);
    data.state->apply(mutation);
  }
  const Record record = draft.seal(data.position, Term{1, 1}, Instant{1});
  data.store->append({&record, 1});
  data.position = record.position;
}

void write_tables(Data& data) {
  data.store->write_tables(data.state->collect_changes(data.position));
  data.state->tables_written();
  data.store->sync();
}

// A store with the sample in its tables, of which Bob's session row is damaged.
void leave_damaged(const Config& config) {
  Data data = open_or_fail(config);
  write(data, sample());
  write_tables(data);
  std::string key;
  Writer(key).u32(index(kBob));
  TableChanges damage;
  damage.puts.push_back({Table::sessions, key, "damaged"});
  data.store->write_tables(damage);
  data.store->sync();
}

std::vector<std::string> quarantined(const Config& config) {
  std::vector<std::string> directories;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(config.data_dir + "/quarantine", error))
    directories.push_back(entry.path().string());
  return directories;
}

}  // namespace

TEST_CASE("a start leaves the bodies of a long queue on disk, unless something needs them") {
  const TempDirectory directory;
  Config config = config_of(directory);
  {
    Data data = open_or_fail(config);
    std::vector<Mutation> mutations = {open_of(kAnn, "ann")};
    for (std::uint64_t id = 1; id <= 100; ++id) {
      mutations.emplace_back(tests::in_history::stored(id, "t", std::string(50'000, 'x')));
      mutations.emplace_back(tests::in_history::queued(kAnn, id, id));
    }
    write(data, mutations);
    write_tables(data);
  }
  CHECK(open_or_fail(config).state->packed_message_count() == 79);
  SUBCASE("dead letters") {
    config.mqtt.dead_letter_topic = "dead";
  }
  SUBCASE("a shared subscription") {
    Data data = open_or_fail(config);
    write(data, {Subscribed{kAnn, "$share/g/t", 1, 0}});
    write_tables(data);
  }
  CHECK(open_or_fail(config).state->packed_message_count() == 0);
}

TEST_CASE("reusable data are not loaded again, unless damage is known") {
  const TempDirectory directory;
  const Config config = config_of(directory);
  Data data = open_or_fail(config);
  write(data, sample());
  write_tables(data);
  data.is_reusable = true;
  data.state->apply(SiteNamed{7});  // Tells this State from a loaded one.
  bool is_kept = false;
  SUBCASE("they are intact") {
    is_kept = true;
  }
  SUBCASE("the store has reported damage") {
    data.store->damage().report("a file is damaged");
  }
  Logger log;
  const auto again = open_data(
      config, false, log, [](const auto&) {}, false, std::move(data));
  REQUIRE(again.has_value());
  CHECK(again->state->site().has_value() == is_kept);
  CHECK(again->state->queued_count() == 2);
  CHECK(again->tables_at == again->position.lsn);
  CHECK_FALSE(again->is_reusable);
}

TEST_CASE("in a directory without data a node begins with nothing") {
  const TempDirectory directory;
  const Data data = open_or_fail(config_of(directory));
  CHECK(data.state->session_count() == 0);
  CHECK(data.position == Position{});
  CHECK(data.tables_at == 0);
  CHECK(data.store->last_lsn() == 0);
}

TEST_CASE("what was written is there again, from the log and from the tables") {
  const TempDirectory directory;
  const Config config = config_of(directory);
  std::uint64_t digest = 0;
  Position position;
  bool tables = false;
  SUBCASE("from the log") {}
  SUBCASE("from both") {
    tables = true;
  }
  {
    Data data = open_or_fail(config);
    write(data, sample());
    if (tables) write_tables(data);
    write(data, {SessionSuspended{kAnn, 60, Instant{5}}});
    data.store->sync();
    digest = data.state->digest();
    position = data.position;
  }
  const Data again = open_or_fail(config);
  CHECK(again.state->digest() == digest);
  CHECK(again.position == position);
  CHECK(again.tables_at == (tables ? 1 : 0));
  CHECK(again.store->last_lsn() == 2);
}

TEST_CASE("damage stops the start, and says what it is and what to do") {
  const TempDirectory directory;
  const Config config = config_of(directory);
  leave_damaged(config);
  for (int time = 0; time < 2; ++time) {
    const auto refused = opened(config);
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().text.find("sessions row 00000002") != std::string::npos);
    CHECK(refused.error().text.find("--repair") != std::string::npos);
    CHECK(quarantined(config).empty());
  }
}

TEST_CASE("a single node advises a repair once, whichever part of its store is damaged") {
  const TempDirectory directory;
  const Config config = config_of(directory);
  const std::string store = config.data_dir + "/store";
  leave_damaged(config);
  SUBCASE("a row") {}
  SUBCASE("the name of the manifest") {
    std::ofstream(store + "/CURRENT") << "nonsense";
  }
  SUBCASE("the end of the log") {
    std::ofstream(store + "/log-end") << "nonsense";
  }
  SUBCASE("the whole log") {
    for (const auto& entry : fs::directory_iterator(store))
      if (Wal::is_wal_file(entry.path())) fs::remove(entry.path());
  }
  const auto refused = opened(config);
  REQUIRE_FALSE(refused.has_value());
  const std::string& text = refused.error().text;
  CHECK(text.find("--repair") != std::string::npos);
  CHECK(text.find("--repair") == text.rfind("--repair"));
}

TEST_CASE("damage is set aside if that is wanted, and all else goes on") {
  const TempDirectory directory;
  Config config = config_of(directory);
  leave_damaged(config);
  bool repair = false;
  SUBCASE("by --repair") {
    repair = true;
  }
  SUBCASE("by store.on_damage") {
    config.store.on_damage = "quarantine";
  }
  std::uint64_t digest = 0;
  {
    Data data = open_or_fail(config, repair);
    CHECK(data.state->find_session("ann") != nullptr);
    CHECK(data.state->find_session("bob") == nullptr);
    CHECK(data.state->message_count() == 1);
    CHECK(data.state->check().empty());
    CHECK(data.position.lsn == 1);
    CHECK(data.tables_at == 1);
    write(data, {SessionSuspended{kAnn, 60, Instant{5}}});
    data.store->sync();
    digest = data.state->digest();
  }
  const std::vector<std::string> aside = quarantined(config);
  REQUIRE(aside.size() == 1);
  CHECK(fs::exists(aside[0] + "/store"));
  std::ifstream file(aside[0] + "/damage.jsonl");
  const std::string damage((std::istreambuf_iterator<char>(file)), {});
  CHECK(damage.find("sessions row 00000002") != std::string::npos);
  CHECK_FALSE(fs::exists(config.data_dir + "/store.new"));
  const Data again = open_or_fail(config_of(directory));
  CHECK(again.state->digest() == digest);
  CHECK(again.position.lsn == 2);
}

TEST_CASE("to repair what is sound changes nothing") {
  const TempDirectory directory;
  const Config config = config_of(directory);
  std::uint64_t digest = 0;
  {
    Data data = open_or_fail(config);
    write(data, sample());
    data.store->sync();
    digest = data.state->digest();
  }
  CHECK(open_or_fail(config, true).state->digest() == digest);
  CHECK(quarantined(config).empty());
}

TEST_CASE("a store that another process has open is not repaired") {
  const TempDirectory directory;
  const Config config = config_of(directory);
  Data data = open_or_fail(config);
  write(data, sample());
  CHECK_FALSE(opened(config).has_value());
  CHECK_FALSE(opened(config, true).has_value());
  CHECK(quarantined(config).empty());
  data.store->sync();
  const std::uint64_t digest = data.state->digest();
  data.store.reset();
  CHECK(open_or_fail(config).state->digest() == digest);
}

TEST_CASE("a repair that ended between its two renames is finished at the next start") {
  const TempDirectory directory;
  const Config config = config_of(directory);
  std::uint64_t digest = 0;
  {
    Data data = open_or_fail(config);
    write(data, sample());
    write_tables(data);
    digest = data.state->digest();
  }
  fs::rename(config.data_dir + "/store", config.data_dir + "/store.new");
  CHECK(open_or_fail(config).state->digest() == digest);
  CHECK_FALSE(fs::exists(config.data_dir + "/store.new"));
}

TEST_CASE("a repair that ended before its first rename begins anew") {
  const TempDirectory directory;
  const Config config = config_of(directory);
  leave_damaged(config);
  fs::create_directories(config.data_dir + "/store.new");
  std::ofstream(config.data_dir + "/store.new/CURRENT") << "half of a store";
  REQUIRE_FALSE(opened(config).has_value());
  const Data data = open_or_fail(config, true);
  CHECK(data.state->session_count() == 1);
  CHECK_FALSE(fs::exists(config.data_dir + "/store.new"));
}

TEST_CASE("a hole in the log is set aside with what depends on it") {
  const TempDirectory directory;
  const Config config = config_of(directory);
  {
    Data data = open_or_fail(config);
    const Position before = data.position;
    write(data, {open_of(kAnn, "ann")});
    // Not the record that the next one follows.
    data.store->cut(1);
    RecordDraft other;
    other.add(open_of(kBob, "bob"));
    const Record record = other.seal(before, Term{1, 1}, Instant{2});
    data.store->append({&record, 1});
    write(data, {SessionSuspended{kAnn, 60, Instant{5}}});
    Message message;
    message.id = static_cast<MessageId>(1);
    message.topic = "t";
    Queued queued;
    queued.session = kAnn;
    queued.message = message.id;
    queued.qos = mqtt::QoS::at_least_once;
    write(data, {MessageStored{std::make_shared<const Message>(std::move(message))}, queued});
    data.store->sync();
  }
  REQUIRE_FALSE(opened(config).has_value());
  const Data data = open_or_fail(config, true);
  CHECK(data.state->find_session("bob") != nullptr);
  CHECK(data.state->find_session("ann") == nullptr);
  CHECK(data.state->message_count() == 0);
  CHECK(data.position.lsn == 3);
  CHECK(quarantined(config).size() == 1);
}

TEST_CASE("bodies beyond memory.message_cache_bytes stay on disk, those of topics come to memory") {
  const TempDirectory directory;
  Config config = config_of(directory);
  {
    Data data = open_or_fail(config);
    write(data, sample());
    Message message;
    message.id = static_cast<MessageId>(3);
    message.topic = "kept";
    write(data, {MessageStored{std::make_shared<const Message>(std::move(message))},
                 RetainedSet{MessageId{3}}});
    write_tables(data);
  }
  config.memory.message_cache_bytes = 1;
  const Data data = open_or_fail(config);
  CHECK(data.state->find_retained("kept") != nullptr);
  CHECK(data.state->session(kAnn)->outgoing[0].on_disk());
  CHECK(data.state->check().empty());
}

TEST_CASE("a node of a pair notes any damage, keeps the damaged store, and starts") {
  const TempDirectory directory;
  Config config = config_of(directory);
  config.replication.peer = "b:1885";
  const std::string store = config.data_dir + "/store";
  {
    Data data = open_or_fail(config);
    write(data, sample());
    write_tables(data);
    data.node.term_seen = {1, 1};
    data.node.role = NodeState::Role::solo;
    REQUIRE(write_node_state(config.data_dir, data.node).has_value());
    CHECK_FALSE(opened(config).has_value());  // A lock is no damage.
    CHECK(**read_node_state(config.data_dir) == data.node);
  }
  Lsn needed = 1;
  bool is_kept = true;
  SUBCASE("CURRENT") {
    std::ofstream(store + "/CURRENT") << "nonsense";
  }
  SUBCASE("node.state") {
    std::ofstream(config.data_dir + "/node.state") << "nonsense";
    is_kept = false;
  }
  SUBCASE("all files of the log") {
    for (const auto& file : tests::files_in(store))
      if (Wal::is_wal_file(file.first)) fs::remove(store + "/" + file.first);
    needed = LogRescue::kUnknownEnd;
  }
  SUBCASE("the whole store, which an operator then tries to verify") {
    fs::remove_all(store);
    CHECK_FALSE(verify_directory(store, [](const std::string&) {}).has_value());
    needed = LogRescue::kUnknownEnd;
    is_kept = false;
  }
  for (int start = 0; start < 2; ++start) {
    const Data data = open_or_fail(config);
    CHECK(data.node.damage == NodeState::Damage::incomplete);
    CHECK(data.node.needed_end.lsn == needed);
    CHECK(data.rescue->end().lsn == (needed == 1 ? 1 : 0));
    CHECK(**read_node_state(config.data_dir) == data.node);
    CHECK(fs::exists(store + ".damaged/store") == is_kept);
  }
  config.replication.peer.clear();
  CHECK_FALSE(opened(config).has_value());
  CHECK_FALSE(open_or_fail(config, true).missing.empty());
}

TEST_CASE("a node of a pair repairs itself, so its log does not advise --repair") {
  const TempDirectory directory;
  Config config = config_of(directory);
  config.replication.peer = "b:1885";
  leave_damaged(config);
  SUBCASE("a row") {}
  SUBCASE("CURRENT") {
    std::ofstream(config.data_dir + "/store/CURRENT") << "nonsense";
  }
  std::ostringstream text;
  Logger log([&text](LogLevel, std::string_view line) { text << line << '\n'; });
  REQUIRE(open_data(config, false, log, [](const std::string&) {}).has_value());
  CHECK(text.str().find("set aside") != std::string::npos);
  CHECK(text.str().find("--repair") == std::string::npos);
}

TEST_CASE("damage that was found at run time is still known after a restart") {
  const TempDirectory directory;
  Config config = config_of(directory);
  config.replication.peer = "b:1885";
  NodeState node = open_or_fail(config).node;
  node.damage = NodeState::Damage::found;
  REQUIRE(write_node_state(config.data_dir, node).has_value());
  const Data data = open_or_fail(config);
  CHECK(data.store->damage().found());
  CHECK(data.node == node);
}

}  // namespace tandemq
