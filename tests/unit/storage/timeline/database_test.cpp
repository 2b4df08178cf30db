#include "storage/timeline/database.hpp"

#include "base/os/files.hpp"
#include "tests/unit/storage/store/samples.hpp"
#include "tests/unit/storage/timeline/scratch_directory.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <random>
#include <set>

#include <doctest/doctest.h>
#include <sys/resource.h>

using namespace tandemq;
using namespace tandemq::timeline;

namespace {

using Entries = std::vector<Entry>;
constexpr Instant kStart{1'800'000'000'000};
constexpr Limits kSmall{.bytes = 1'000'000};

struct Fixture {
  explicit Fixture(Limits limits = {}) { database.emplace(directory.path(), limits); }

  [[nodiscard]] std::string path() const { return directory.path() + "/timeline.db"; }
  void append(const Entries& entries, Instant now = kStart) {
    const Result<void> stored = database->append(entries, now);
    if (!stored) FAIL(stored.error().text);
  }
  Page query(const Query& selection = {}) { return database->query(selection).value(); }
  // Restarts the database, and returns the content of its file.
  std::string restart() {
    REQUIRE(database->version().has_value());
    database.emplace(directory.path());
    return read_file(path()).value();
  }
  void restore(const std::string& content) {
    database.emplace(directory.path());
    REQUIRE(replace_file_unsynced(path(), content, 0600).has_value());
  }
  // Returns the number of batches. Each one arrives twice.
  int send_to(Fixture& peer, Instant now = kStart) {
    Version version = decode_version(encode_version(peer.database->version().value())).value();
    for (int batches = 0;; ++batches) {
      const std::string batch = database->batch_for(version, 500).value();
      if (batch.empty()) return batches;
      for (int copy = 0; copy < 2; ++copy) REQUIRE(peer.database->merge(batch, now).value());
    }
  }

  tests::ScratchDirectory directory;
  std::optional<timeline::Database> database;
};

Entries series(Entry entry, std::size_t count, std::size_t text_bytes = 10) {
  Entries entries;
  entry.text.assign(text_bytes, 't');
  for (; entries.size() < count; entry.at += 1ms) entries.push_back(entry);
  return entries;
}

// The model of Database::query(). `all` is sorted by time.
Page expected_page(const Entries& all, const Query& query) {
  Page page;
  std::set<std::pair<std::string, Kind>> seen;
  for (auto entry = all.rbegin(); entry != all.rend() && !page.has_more; ++entry) {
    if (!is_selected(*entry, query)) continue;
    const bool is_newest = seen.emplace(entry->subject, entry->kind).second;
    if (query.newest_of_each && (!is_newest || entry->subject.empty())) continue;
    page.has_more = page.entries.size() == query.limit;
    if (!page.has_more) page.entries.push_back(*entry);
  }
  std::ranges::reverse(page.entries);
  return page;
}

}  // namespace

TEST_CASE("the timeline answers generated queries like a plain list") {
  std::mt19937_64 random(1);
  const auto any_time = [&] { return kStart + Seconds(random() % 100); };
  const auto any_word = [&] { return std::string(random() % 4, 'w'); };
  const auto any_kind = [&] {
    return static_cast<Kind>(random() % static_cast<unsigned>(Kind::count));
  };
  Entries all;
  for (int i = 0; i < 400; ++i)
    all.push_back({any_time(), i % 9 == 0 ? any_time() : Instant{}, any_kind(), "a", any_word(),
                   any_word(), any_word(), std::to_string(i)});
  Fixture node;
  node.append(all);
  node.restart();
  std::ranges::stable_sort(all, {}, &Entry::at);
  for (int i = 0; i < 400; ++i) {
    CAPTURE(i);
    Query query{.limit = random() % 40, .newest_of_each = random() % 4 == 0};
    if (random() % 2 == 0) query.since = any_time();
    if (random() % 2 == 0) query.until = any_time();
    while (random() % 3 != 0) query.kinds.push_back(any_kind());
    for (auto* field : {&query.subject, &query.topic, &query.code})
      if (random() % 4 == 0) *field = any_word();
    const Page page = node.query(query);
    const Page expected = expected_page(all, query);
    REQUIRE(page.entries == expected.entries);
    REQUIRE(page.has_more == expected.has_more);
  }
}

TEST_CASE("timelines converge after restarts, lost tails, clones and replaced nodes") {
  std::mt19937_64 random(2);
  std::array<Fixture, 2> nodes;
  std::array<std::set<Instant>, 2> models;
  std::vector<std::pair<std::string, std::set<Instant>>> copies(1);  // The first one is empty.
  for (Instant now = kStart; now < kStart + 200s; now += 1s) {
    const std::size_t own = random() % 2;
    const std::uint64_t action = random() % 16;
    if (action == 0) {
      copies.emplace_back(nodes[own].restart(), models[own]);
    } else if (action == 1) {
      const auto& copy = copies[random() % copies.size()];
      nodes[own].restore(copy.first);
      models[own] = copy.second;
    } else if (action < 6) {
      nodes[1 - own].send_to(nodes[own]);
      CHECK(nodes[1 - own].send_to(nodes[own]) == 0);
      models[own].insert(models[1 - own].begin(), models[1 - own].end());
    } else {
      nodes[own].append(series({.at = now}, 1));
      models[own].insert(now);
    }
    REQUIRE(std::ranges::equal(nodes[own].query().entries, models[own], {}, &Entry::at));
  }
}

TEST_CASE("deleted timeline entries do not return, and a new node learns of the gap") {
  Fixture brief(Limits{.age = 1h});
  Fixture lasting;
  Fixture fresh;
  lasting.append(series({.at = kStart}, 3));
  lasting.send_to(brief);
  brief.append({}, kStart + 2h);
  CHECK(lasting.send_to(brief, kStart + 2h) == 0);
  CHECK(brief.query().entries.empty());
  CHECK(brief.send_to(fresh) == 1);
  CHECK(brief.send_to(fresh) == 0);
  CHECK(fresh.query().complete_since == kStart + 3ms);
}

TEST_CASE("a timeline skips unknown kinds, and survives lost and malformed batches") {
  Fixture sender;
  Fixture receiver;
  const Entries entries = series({.at = kStart}, 2);
  sender.append(entries);
  Version version;
  std::string first = sender.database->batch_for(version, 1).value();
  const std::string second = sender.database->batch_for(version, 1).value();
  CHECK_FALSE(receiver.database->merge(second, kStart).value());
  for (std::size_t size = 2; size < first.size(); ++size)
    CHECK_FALSE(receiver.database->merge(first.substr(0, size), kStart).value());
  first[first.find(encode_entry(entries[0]))] = static_cast<char>(Kind::count);
  CHECK(receiver.database->merge(first, kStart).value());
  CHECK(receiver.database->merge(second, kStart).value());
  CHECK(receiver.query().entries == Entries(1, entries[1]));

  std::mt19937_64 random(3);
  for (int i = 0; i < 200; ++i) {
    std::string batch = first;
    for (int k = 0; k < 3; ++k) batch[random() % batch.size()] = static_cast<char>(random());
    REQUIRE(receiver.database->merge(batch, kStart).has_value());
  }
  CHECK_FALSE(decode_version("short").has_value());
}

TEST_CASE("after very many restarts, both timelines forget the same origins") {
  std::string batch(1, '\0');
  Writer writer(batch);
  for (std::uint64_t origin = 1; origin <= kOriginsMax + 5; ++origin) {
    writer.varint(origin);
    writer.varint(0);
    writer.varint(1);
    write_time(writer, kStart - Seconds(origin));
    writer.varint_bytes(encode_entry({.at = kStart}));
  }
  Fixture first;
  Fixture second;
  REQUIRE(first.database->merge(batch, kStart).value());
  first.send_to(second);
  second.append({});
  first.send_to(second);
  for (Fixture* node : {&first, &second}) {
    node->append({});
    CHECK(node->database->version().value().size() == kOriginsMax);
    CHECK(node->query({.limit = SIZE_MAX}).entries.size() == kOriginsMax + 5);
  }
  CHECK(first.send_to(second) + second.send_to(first) == 0);
}

TEST_CASE("floods in the timeline push out neither other kinds, other problems nor quiet clients") {
  Fixture node(kSmall);
  Entries rare;
  for (std::uint8_t number = 0; Kind{number} < Kind::sample; ++number)
    rare.push_back({.at = kStart, .kind = Kind{number}, .subject = "quiet", .code = "rare"});
  node.append(rare);
  const auto floods = {Kind::sample, Kind::disconnected, Kind::dropped, Kind::problem, Kind::alert};
  for (const Kind kind : floods) {
    node.append(series({.at = kStart + 1s, .kind = kind, .subject = "noisy"}, 500, 1'900));
    CHECK(directory_bytes(node.directory.path()) <= kSmall.bytes);
  }
  CHECK(node.query({.subject = "quiet"}).entries == rare);
  CHECK(node.query({.kinds = {Kind::role}}).complete_since == kStart);
  for (const Kind kind : floods) {
    const Instant since = node.query({.kinds = {kind}}).complete_since;
    const Page page = node.query({.since = since, .kinds = {kind}});
    CHECK(page.entries.size() >= 10);
    CHECK(since + Milliseconds(page.entries.size()) == kStart + 1'500ms);
  }
}

TEST_CASE("a timeline shrinks to a lower limit, and entries from a wrong clock give way") {
  Fixture node;
  node.append(series({.at = kStart + Days(900)}, 1'000, 1'900), kStart + Days(900));
  node.database->set_limits(kSmall);
  node.append(series({.at = kStart}, 50, 1'900));
  CHECK(node.query({.until = kStart + 1h}).entries.size() == 50);
  CHECK(directory_bytes(node.directory.path()) <= kSmall.bytes);
}

TEST_CASE("a jump of the clock neither wipes the timeline nor ends its expiry") {
  for (const Days jump : {Days(40), Days(9'000), Days(-9'000)}) {
    for (const bool is_corrected : {true, false}) {
      if (jump < 0ms && !is_corrected) continue;
      Fixture node;
      node.append(series({.at = kStart}, 1));
      node.append({}, kStart + jump);
      node.restart();
      node.append({}, kStart + jump + 5h);
      const Instant base = (is_corrected ? kStart : kStart + jump) + 6h;
      for (int day = 0; day <= 31; ++day) {
        node.append({}, base + Days(day));
        if (day < (is_corrected ? 30 : 15)) CHECK(node.query().entries.size() == 1);
      }
      CHECK(node.query().entries.empty());
    }
  }
}

TEST_CASE("a damaged timeline is set aside, invents nothing, and is refilled by the peer") {
  Fixture node;
  Fixture peer;
  const Entries entries = series({.at = kStart, .subject = "pump"}, 40, 300);
  node.append(entries);
  node.send_to(peer);
  const std::string intact = node.restart();
  std::vector<std::string> files = {intact.substr(0, intact.size() / 2), intact};
  files.back()[intact.rfind(entries[0].text)] = 'x';
  for (std::size_t offset = 0; offset < intact.size(); offset += 2'048)
    files.push_back(std::string(intact).replace(offset, 2'048, tests::noise(offset, 2'048)));
  std::size_t detected = 0;
  for (const std::string& file : files) {
    node.restore(file);
    for (const Query& query : {Query{}, Query{.subject = "pump"}}) {
      if (const Result<Page> page = node.database->query(query); !page) {
        ++detected;
        CHECK(page.error().cause == Error::Cause::damage);
        CHECK(list_directory(node.directory.path()).value() == FileNames{"timeline.db.damaged"});
        peer.send_to(node);
      }
      CHECK(node.query(query).entries == entries);
    }
  }
  CHECK(detected == files.size());
}

TEST_CASE("a timeline on a full disk says how many entries it has stored, and keeps them") {
  Fixture node(kSmall);
  const Entries entries = series({.at = kStart}, 200, 1'900);
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_FSIZE, &before) == 0);
  const rlimit small{100'000, before.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ::setrlimit(RLIMIT_FSIZE, &small);
  const Result<void> stored = node.database->append(entries, kStart);
  ::setrlimit(RLIMIT_FSIZE, &before);
  std::signal(SIGXFSZ, handler);

  REQUIRE_FALSE(stored.has_value());
  CHECK(stored.error().cause == Error::Cause::system);
  const auto appended = static_cast<std::ptrdiff_t>(node.database->appended());
  CHECK(appended > 0);
  node.append(Entries(entries.begin() + appended, entries.end()));
  CHECK(node.query().entries == entries);
}

TEST_CASE("a timeline that is in use is not damaged, and a deleted one is reported") {
  Fixture node;
  node.append(series({.at = kStart}, 1));
  const Result<Version> locked = timeline::Database(node.directory.path()).version();
  REQUIRE_FALSE(locked.has_value());
  CHECK(locked.error().cause == Error::Cause::system);
  CHECK(node.query().entries.size() == 1);

  std::filesystem::remove(node.path());
  CHECK_FALSE(node.database->version().has_value());
  node.append(series({.at = kStart}, 2));
  CHECK(node.query().entries.size() == 2);
}
