#include "storage/recovery/diverged.hpp"

#include "base/os/files.hpp"
#include "storage/recovery/backup.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <filesystem>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;

namespace {

// A store that holds records 1 to 6, and a directory for the tail behind record 3.
struct Fork {
  Fork() {
    history.begin();
    history.go_on();
  }
  Result<std::string> cut_off(Lsn from = 4) {
    return export_diverged(store, from, history.position, directory());
  }
  [[nodiscard]] std::string directory() const { return base.path() + "/diverged"; }

  TempDirectory base;
  MemoryStore store;
  RecordedHistory history{store};
};

struct Read {
  std::vector<OpenedRecord> records;
  std::string damage;
};

Read read_all(const std::string& path) {
  Read all;
  DivergedReader reader;
  auto opened = reader.open(path);
  if (!opened) all.damage = opened.error().text;
  while (opened) {
    auto record = reader.next();
    if (!record) all.damage = record.error().text;
    if (!record || !*record) break;
    all.records.push_back(std::move(**record));
  }
  return all;
}

void rewrite(const std::string& path, const std::string& bytes) {
  std::filesystem::remove(path);
  REQUIRE(write_file(path, bytes));
}

}  // namespace

TEST_CASE("a tail is listed with its range, its times and how many messages it holds") {
  Fork fork;
  CHECK(list_diverged(fork.directory())->empty());
  const auto path = fork.cut_off();
  REQUIRE(path);
  CHECK(*path == fork.directory() + "/diverged-1-4");
  const auto tails = list_diverged(fork.directory());
  REQUIRE(tails);
  REQUIRE(tails->size() == 1);
  const DivergedTail& tail = tails->front();
  CHECK(tail.name == "diverged-1-4");
  CHECK(tail.term == 1);
  CHECK(tail.first == 4);
  CHECK(tail.last == 6);
  CHECK(tail.records == 3);
  CHECK(tail.messages == 2);
  CHECK(tail.bytes == std::filesystem::file_size(*path));
  CHECK(tail.first_at == Instant{4'000});
  CHECK(tail.last_at == Instant{6'000});
  CHECK(tail.damage.empty());
}

TEST_CASE("a tail that is read back is what the log held from there on") {
  Fork fork;
  const Read all = read_all(fork.cut_off().value());
  CHECK(all.damage.empty());
  REQUIRE(all.records.size() == 3);
  CHECK(all.records.front().position.lsn == 4);
  CHECK(all.records.back().position == fork.history.position);
  const auto* message = std::get_if<MessageStored>(&all.records[1].mutations.at(0));
  REQUIRE(message != nullptr);
  CHECK(message->message->topic == "b/c");
  CHECK(message->message->payload == "fifth");
}

TEST_CASE("tails are listed by term and first record, and other files are left out") {
  Fork fork;
  REQUIRE(fork.cut_off(5));
  fork.history.position.term.counter = 10;
  REQUIRE(fork.cut_off(3));
  fork.history.position.term.counter = 1;
  REQUIRE(fork.cut_off(4));
  for (const char* other : {"notes", "diverged-1-04", "diverged-1", "diverged-1-6.part"})
    REQUIRE(write_file(fork.directory() + "/" + other, "x"));
  const auto tails = list_diverged(fork.directory());
  REQUIRE(tails);
  std::vector<std::string> names;
  for (const DivergedTail& tail : *tails) names.push_back(tail.name);
  CHECK(names == std::vector<std::string>{"diverged-1-4", "diverged-1-5", "diverged-10-3"});
}

TEST_CASE("a damaged tail is listed with a sentence, and what stands before the damage is read") {
  Fork fork;
  const std::string path = fork.cut_off().value();
  const std::string whole = read_file(path).value();
  SUBCASE("cut short") {
    rewrite(path, whole.substr(0, whole.size() - 1));
    CHECK(read_all(path).records.size() == 2);
    CHECK(read_all(path).damage == path + " is damaged: it is cut short after record 5.");
  }
  SUBCASE("a bit flipped in its last record") {
    std::string flipped = whole;
    flipped[whole.size() - 9] = static_cast<char>(flipped[whole.size() - 9] ^ 1);
    rewrite(path, flipped);
    CHECK(read_all(path).records.size() == 2);
  }
  SUBCASE("a size that is larger than the file") {
    std::string large = whole;
    large[14] = '\x7F';
    rewrite(path, large);
    CHECK(read_all(path).damage == path + " is damaged: it is cut short.");
  }
  SUBCASE("no segment at all") {
    rewrite(path, "not ours, whatever it is");
    CHECK(read_all(path).damage == path + " is not part of an archive.");
  }
  SUBCASE("empty") {
    rewrite(path, "");
    CHECK(read_all(path).records.empty());
  }
  SUBCASE("a first record that is not the one of the header") {
    std::string other = whole;
    other[13] = '\x05';
    rewrite(path, other);
    CHECK(read_all(path).records.empty());
  }
  const auto tails = list_diverged(fork.directory());
  REQUIRE(tails->size() == 1);
  CHECK(tails->front().damage == read_all(path).damage);
  CHECK(tails->front().damage.ends_with('.'));
  CHECK(tails->front().records == read_all(path).records.size());
}

TEST_CASE("a tail is found and deleted by its name and by nothing else") {
  Fork fork;
  const std::string path = fork.cut_off().value();
  CHECK(diverged_path(fork.directory(), "diverged-1-4").value() == path);
  for (const char* name : {"", "..", "../diverged/diverged-1-4", "diverged-1-4/", "diverged-1-4x",
                           "diverged--1-4", "diverged-1-5", "diverged-99999999999999999999-1"}) {
    INFO(name);
    CHECK_FALSE(diverged_path(fork.directory(), name));
    CHECK_FALSE(delete_diverged(fork.directory(), name));
  }
  CHECK(std::filesystem::exists(path));
  CHECK(delete_diverged(fork.directory(), "diverged-1-4"));
  CHECK(list_diverged(fork.directory())->empty());
}

TEST_CASE("all data of a node are kept whole, are a backup, and give their retained messages") {
  const TempDirectory base;
  auto store = RocksStore::open({.directory = base.path() + "/store", .skipped = {}});
  REQUIRE(store);
  RecordedHistory history(**store);
  history.begin();
  const std::string directory = base.path() + "/diverged";
  const Position end = history.position;
  CHECK_FALSE(
      save_diverged_store(**store, {end.term, end.lsn + 1, 0}, directory, "a", Instant{7'000}));
  CHECK(list_diverged(directory)->empty());
  REQUIRE(save_diverged_store(**store, end, directory, "a", Instant{7'000}));
  REQUIRE(
      save_diverged_store(**store, end, directory, "a", Instant{8'000}));  // It is there already.
  const auto kept = list_diverged(directory);
  REQUIRE(kept->size() == 1);
  const DivergedTail& all = kept->front();
  CHECK(all.name == "data-1-3");
  CHECK(all.is_full_copy);
  CHECK(all.last == 3);
  CHECK(all.messages == history.state.message_count());
  CHECK(all.last_at == Instant{7'000});
  CHECK(all.damage.empty());

  const auto path = diverged_path(directory, all.name);
  REQUIRE(path);
  CHECK(read_backup(*path)->digest == history.state.digest());
  const Read read = read_all(*path);
  CHECK(read.damage.empty());
  REQUIRE(read.records.size() == 1);
  const auto& message = std::get<MessageStored>(read.records.front().mutations.front()).message;
  CHECK(message->topic == "kept");
  REQUIRE(delete_diverged(directory, all.name));
  CHECK(list_diverged(directory)->empty());
}
