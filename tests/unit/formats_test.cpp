// A sample of the store in each supported format: a log, the rows of the tables, and the digest of
// the State that they hold. TANDEMQ_WRITE_SAMPLE=1 writes the sample of a new format.
//
//   tests/data/store-format-N: text lines "digest NUMBER", "record BYTES", "row TABLE KEY VALUE",
//   bytes in base64
#include "base/base64.hpp"
#include "storage/recovery/recover.hpp"
#include "tests/unit/storage/state/mutations.hpp"
#include "tests/unit/storage/store/memory_store.hpp"

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

std::string sample_path(int format) {
  return "tests/data/store-format-" + std::to_string(format);
}

// Rows of the first half of the steps, records of the second.
void write_sample(int format) {
  tests::RandomSteps steps(7, false);
  State state;
  MemoryStore store;
  RecordDraft draft;
  Position position;
  const auto seal = [&] {
    const Record record = draft.seal(position, Term{1, 0}, Instant{1'700'000'000'000});
    position = record.position;
    store.append({&record, 1});
  };
  for (int i = 1; i <= 400; ++i) {
    for (const Mutation& mutation : steps.next(state)) {
      draft.add(mutation);
      state.apply(mutation);
    }
    if (i % 20 == 0 && !draft.empty()) seal();
    if (i == 200) {
      store.write_tables(state.collect_changes(position));
      state.tables_written();
      store.trim(position.lsn + 1);
    }
  }
  std::ofstream file(sample_path(format));
  file << "digest " << state.digest() << "\n";
  for (std::size_t i = 0; i < kTableCount; ++i) {
    REQUIRE(store.read_table(static_cast<Table>(i), [&](ByteView key, ByteView value) {
      file << "row " << i << " " << encode_base64(key) << " " << encode_base64(value) << "\n";
      return true;
    }));
  }
  REQUIRE(store.read(store.first_lsn(), [&](Lsn, ByteView bytes) {
    file << "record " << encode_base64(bytes) << "\n";
    return true;
  }));
}

// A store with the content of the file; `digest` is what its State must have.
void read_sample(int format, MemoryStore& store, std::uint64_t& digest) {
  std::ifstream file(sample_path(format));
  REQUIRE(file.good());
  TableChanges changes;
  std::string line;
  while (std::getline(file, line)) {
    std::istringstream words(line);
    std::string kind;
    std::string first;
    std::string second;
    words >> kind >> first;
    if (kind == "digest") {
      digest = std::stoull(first);
    } else if (kind == "row") {
      std::string value;
      words >> second >> value;
      const auto table = static_cast<Table>(std::stoi(first));
      changes.puts.push_back({table, *decode_base64(second), *decode_base64(value)});
    } else {
      Record record;
      record.bytes = *decode_base64(first);
      const auto opened = open_record(record.bytes.joined());
      REQUIRE(opened.has_value());
      record.position = opened->position;
      store.append({&record, 1});
    }
  }
  store.write_tables(changes);
}

}  // namespace

TEST_CASE("the sample of each supported format is recovered exactly") {
  if (std::getenv("TANDEMQ_WRITE_SAMPLE") != nullptr && !std::ifstream(sample_path(kTableFormat)))
    write_sample(kTableFormat);
  static_assert(kRecordFormat == 2 && kTableFormat == 8, "add a sample of the new format");
  for (const int format : {8}) {
    INFO("format ", format);
    MemoryStore store;
    std::uint64_t digest = 0;
    read_sample(format, store, digest);
    State state;
    const Recovery recovery = recover(store, state, RecoverOptions{});
    INFO(report_of(recovery));
    CHECK(recovery.damage.empty());
    CHECK(recovery.broken.empty());
    CHECK(recovery.records > 5);
    CHECK(state.session_count() > 0);
    CHECK(state.digest() == digest);

    State lean;  // Without the bodies.
    CHECK(report_of(recover(store, lean, RecoverOptions{0, true, {}})) == "");
    CHECK(lean.digest() == digest);

    store.write_tables(state.collect_changes(recovery.position));
    State again;  // From rows of this version alone.
    CHECK(recover(store, again, RecoverOptions{}).damage.empty());
    CHECK(again.digest() == digest);
  }
}

TEST_CASE("the digest of a QoS 2 PUBLISH is stored, so it must not change") {
  CHECK(publish_digest("a/b", "x") == 580'847'506U);
  CHECK(publish_digest("a/", "bx") != publish_digest("a/b", "x"));
}

TEST_CASE("the digest that two nodes compare must not change") {
  CHECK(State().digest(0, 1) == 238'639'628'236'444'198U);
}

}  // namespace tandemq
