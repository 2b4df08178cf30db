#include "storage/recovery/backup.hpp"

#include "base/os/files.hpp"
#include "storage/recovery/archive.hpp"
#include "storage/recovery/recover.hpp"
#include "storage/recovery/restore.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <filesystem>
#include <memory>
#include <set>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using namespace tandemq::tests::in_history;
namespace fs = std::filesystem;

namespace {

std::unique_ptr<RocksStore> open_store(const std::string& directory) {
  RocksOptions options;
  options.directory = directory;
  auto store = RocksStore::open(std::move(options));
  REQUIRE_MESSAGE(store.has_value(), store.error().text);
  return std::move(*store);
}

struct Fixture {
  Fixture() { history.begin(); }

  TempDirectory directory;
  std::string data_dir = directory.path() + "/data";
  std::string target = directory.path() + "/target";
  std::string backup = directory.path() + "/backup";
  std::unique_ptr<RocksStore> store =
      (fs::create_directory(data_dir), open_store(data_dir + "/store"));
  RecordedHistory history{*store};

  Result<Backup> create() {
    return create_backup(*store, backup, "a", Instant{9'000}, [](const std::string&) {});
  }
  Result<Restored> restore(RestoreRequest order = {}) {
    order.backup = backup;
    order.data_dir = target;
    order.now = Instant{10'000};
    return restore_backup(order, [](const std::string&) {});
  }
  void archive_all() {
    Archive archive(directory.path() + "/archive", *store, history.position,
                    {[](const std::string&) {}, [](const std::string& text) { FAIL(text); }});
    while (archive.advance()) continue;
  }
  [[nodiscard]] std::uint64_t restored_digest() const {
    const auto opened = open_store(target + "/store");
    State state;
    CHECK(recover(*opened, state, {}).damage.empty());
    return state.digest();
  }
  [[nodiscard]] RestoreRequest until(std::int64_t ms) const {
    RestoreRequest order;
    order.archive = directory.path() + "/archive";
    order.until = Instant{ms};
    return order;
  }
};

template <class T>
std::string problem(const Result<T>& result) {
  return result ? "" : result.error().text;
}

}  // namespace

TEST_CASE("a backup of a store in use is restored to the state that it had") {
  Fixture fixture;
  fixture.history.go_on();
  const auto backup = fixture.create();
  REQUIRE_MESSAGE(backup, problem(backup));
  CHECK(backup->position == fixture.history.position);
  CHECK(backup->sessions == 2);
  CHECK(backup->digest == fixture.history.state.digest());
  const std::uint64_t digest = fixture.history.state.digest();
  fixture.history.record({SessionEnded{kBob}});  // After it.
  const auto restored = fixture.restore();
  REQUIRE_MESSAGE(restored, problem(restored));
  CHECK(restored->position == backup->position);
  CHECK(restored->last_at == Instant{6'000});
  CHECK(restored->digest == digest);
  CHECK(restored->moved_to.empty());
  CHECK(fixture.restored_digest() == digest);
  CHECK_FALSE(fs::exists(fixture.target + "/restore.tmp"));
}

TEST_CASE("backup.json says what the backup is, and without it there is none") {
  Fixture fixture;
  const auto created = fixture.create();
  REQUIRE_MESSAGE(created, problem(created));
  const auto read = read_backup(fixture.backup);
  REQUIRE_MESSAGE(read, problem(read));
  CHECK(read->created_at == Instant{9'000});
  CHECK(read->node == "a");
  CHECK(read->position == created->position);
  CHECK(read->sessions == 2);
  CHECK(read->messages == created->messages);
  CHECK(read->digest == created->digest);
  fs::remove(fixture.backup + "/backup.json");
  CHECK(problem(fixture.restore()).find("holds no backup") != std::string::npos);
  REQUIRE(write_file(fixture.backup + "/backup.json", "{\"format\": 77}"));
  CHECK(problem(fixture.restore()).find("has format 77") != std::string::npos);
}

TEST_CASE("a backup is not made where something is already") {
  Fixture fixture;
  fs::create_directory(fixture.backup);
  REQUIRE(fixture.create());
  CHECK(problem(fixture.create()).find("is not empty") != std::string::npos);
  CHECK(read_backup(fixture.backup));
}

TEST_CASE("a store that is there is replaced only on demand, and kept") {
  Fixture fixture;
  REQUIRE(fixture.create());
  fixture.target = fixture.data_dir;
  CHECK(problem(fixture.restore()).find("holds a store already; --replace") != std::string::npos);
  fixture.history.go_on();
  fixture.store.reset();
  RestoreRequest order;
  order.replace = true;
  const auto restored = fixture.restore(order);
  REQUIRE_MESSAGE(restored, problem(restored));
  CHECK(restored->position.lsn == 3);
  CHECK(open_store(fixture.data_dir + "/store")->last_lsn() == 3);
  CHECK(restored->moved_to == fixture.data_dir + "/quarantine/10000");
  CHECK(open_store(restored->moved_to + "/store")->last_lsn() == 6);
}

TEST_CASE("a restore that cannot move the old store moves everything else back") {
  Fixture fixture;
  REQUIRE(fixture.create());
  for (const char* const name : {"/store/old", "/store.new/older", "/quarantine/10000/store/taken"})
    fs::create_directories(fixture.target + name);
  REQUIRE(write_file(fixture.target + "/config.bases", "bases"));
  const auto paths = [&] {
    return std::set<fs::path>(fs::recursive_directory_iterator(fixture.target), {});
  };
  const std::set<fs::path> before = paths();
  RestoreRequest order;
  order.replace = true;
  const auto refused = fixture.restore(order);
  REQUIRE_FALSE(refused);
  CHECK(problem(refused).find("/store cannot be moved to") != std::string::npos);
  CHECK(refused.error().cause == Error::Cause::other);
  CHECK(paths() == before);

  fs::remove_all(fixture.target + "/quarantine");
  REQUIRE(fixture.restore(order));
  CHECK_FALSE(fs::exists(fixture.target + "/config.bases"));
  CHECK_FALSE(fs::exists(fixture.target + "/config.bases.old"));
}

TEST_CASE("a damaged backup changes nothing") {
  Fixture fixture;
  REQUIRE(fixture.create());
  damage_row(*open_store(fixture.backup + "/store"), Table::sessions, std::string("\0\0\0\1", 4));
  CHECK(problem(fixture.restore()).find("the backup is damaged:\nsessions row") == 0);
  CHECK_FALSE(fs::exists(fixture.target + "/store"));
  CHECK_FALSE(fs::exists(fixture.target + "/restore.tmp"));
}

TEST_CASE("the archive takes a backup on to a point in time, exactly") {
  Fixture fixture;
  REQUIRE(fixture.create());
  fixture.history.record({SessionEnded{kBob}}, 10'000);
  const std::uint64_t digest = fixture.history.state.digest();
  fixture.history.record({SessionEnded{kAnn}}, 10'001);
  fixture.archive_all();
  const auto restored = fixture.restore(fixture.until(10'000));
  REQUIRE_MESSAGE(restored, problem(restored));
  CHECK(restored->position.lsn == 4);
  CHECK(restored->archived == 1);
  CHECK(restored->last_at == Instant{10'000});
  CHECK(restored->timeline == 1);
  CHECK(fixture.restored_digest() == digest);
}

TEST_CASE("without a time the archive is followed to its end") {
  Fixture fixture;
  REQUIRE(fixture.create());
  fixture.history.go_on();
  fixture.archive_all();
  RestoreRequest order = fixture.until(0);
  order.until.reset();
  const auto restored = fixture.restore(order);
  REQUIRE_MESSAGE(restored, problem(restored));
  CHECK(restored->position == fixture.history.position);
  CHECK(restored->digest == fixture.history.state.digest());
}

TEST_CASE("an archive that ends before the time is an error, and changes nothing") {
  Fixture fixture;
  REQUIRE(fixture.create());
  fixture.history.go_on();
  fixture.archive_all();
  CHECK(problem(fixture.restore(fixture.until(6'001)))
            .ends_with("use --until=1970-01-01T00:00:06.000Z"));
  CHECK_FALSE(fs::exists(fixture.target + "/store"));
  CHECK(fixture.restore(fixture.until(6'000)).value().archived == 3);
}

TEST_CASE("a backup is not taken back to a time before it") {
  Fixture fixture;
  REQUIRE(fixture.create());
  fixture.archive_all();
  CHECK(problem(fixture.restore(fixture.until(2'999))).find("use an older one") !=
        std::string::npos);
  CHECK(fixture.restore(fixture.until(3'000)));
}

TEST_CASE("a gap in the archive before the time is an error, and changes nothing") {
  Fixture fixture;
  REQUIRE(fixture.create());
  fixture.history.go_on();
  fixture.store->trim(6);
  fixture.archive_all();
  CHECK(problem(fixture.restore(fixture.until(6'000)))
            .find("the archive lacks the records before 6") == 0);
  CHECK_FALSE(fs::exists(fixture.target + "/store"));
}

TEST_CASE("what a restore left that was interrupted is in nobody's way") {
  Fixture fixture;
  REQUIRE(fixture.create());
  fs::create_directories(fixture.target + "/restore.tmp");
  REQUIRE(write_file(fixture.target + "/restore.tmp/CURRENT", "half of it"));
  const auto restored = fixture.restore();
  CHECK_MESSAGE(restored, problem(restored));
}
