#include "storage/timeline/database.hpp"

#include "base/checksum.hpp"
#include "base/excerpt.hpp"
#include "base/os/entropy.hpp"
#include "base/os/files.hpp"
#include "base/os/sqlite.hpp"

#include <algorithm>
#include <cstdio>
#include <utility>

namespace tandemq::timeline {
namespace {

constexpr const char* kFileName = "/timeline.db";
constexpr std::uint64_t kFileFormat = 1;
constexpr std::uint64_t kPageBytes = 1'024;  // Each commit writes at least four pages.
// Linux caches the file too. SQLite's default is 2 MB, which a fleet's logins would fill.
constexpr int kCachedPages = 256;

// The parts of Limits::bytes, in per cent. The rest is for one transaction, in the WAL and the
// file.
constexpr std::uint64_t kPagesPercent = 85;
constexpr std::uint64_t kWalPercent = 2;
constexpr std::uint64_t kTransactionPercent = 3;

// One call deletes at most this many entries, and more only to make room for its own.
constexpr std::size_t kDeletionsMax = 10'000;
constexpr std::size_t kRowBytesMin = 16;

// A client is noisy if it already has this many entries of the kind in the period before an entry.
constexpr std::uint64_t kNoisyEntries = 3;
constexpr Milliseconds kNoisyPeriod = 1h;

// The id of a row consists of the origin and the sequence number, so the exchange needs no index.
constexpr std::uint64_t kSequenceMax = (1ULL << 24U) - 1;
constexpr std::uint64_t kOriginMax = (1ULL << 39U) - 1;

std::uint64_t row_id(std::uint64_t origin, std::uint64_t sequence) {
  return origin * (kSequenceMax + 1) + sequence;
}

std::uint64_t last_seen(const Version& version, std::uint64_t origin) {
  const auto found = version.find(origin);
  return found == version.end() ? 0 : found->second;
}

// SQLite stores this hash in four bytes. It protects the blobs.
std::uint64_t short_hash(ByteView bytes) {
  return checksum(bytes) >> 33U;
}

// Returns the value of the column `subject`, which takes six bytes and ends with the kind.
std::uint64_t index_key(std::string_view subject, Kind kind) {
  return (checksum(subject) >> 22U) * kKindsMax + static_cast<std::uint64_t>(kind);
}

// A batch consists of the sender's Retention, if the batch has gaps, and a series of updates.
struct Update {
  std::uint64_t origin = 0;
  std::uint64_t after = 0;  // The sender has no entry between this number and `sequence`.
  std::uint64_t sequence = 0;
  Instant active_at{};  // The time of the origin's last write.
  ByteView entry{};     // Empty if the sender has deleted it.
};

void write_update(Writer& writer, const Update& update) {
  for (const std::uint64_t number : {update.origin, update.after, update.sequence})
    writer.varint(number);
  write_time(writer, update.active_at);
  writer.varint_bytes(update.entry);
}

Update read_update(Reader& reader) {
  const Update update{reader.varint(), reader.varint(), reader.varint(), read_time(reader),
                      reader.varint_bytes()};
  if (update.origin > kOriginMax || update.sequence > kSequenceMax) reader.fail();
  return update;
}

}  // namespace

std::string encode_version(const Version& version) {
  std::string bytes;
  Writer writer(bytes);
  for (const auto& [origin, sequence] : version) writer.u64(row_id(origin, sequence));
  return bytes;
}

std::optional<Version> decode_version(ByteView bytes) {
  Version version;
  Reader reader(bytes);
  while (reader.size() > 0) {
    const std::uint64_t id = reader.u64();
    version[id / (kSequenceMax + 1)] = id & kSequenceMax;
  }
  if (!reader.ok()) return std::nullopt;
  return version;
}

// The open file. The results of its functions are valid only if status() has no error afterwards.
class Database::File {
 public:
  File(const std::string& path, const Limits& limits)
      : sql_(path, Sqlite::Mode::write), limits_(limits) {
    // This mode needs no memory-mapped file, on which a full or failing disk would raise SIGBUS.
    sql_.run("PRAGMA locking_mode = EXCLUSIVE");
    sql_.run("PRAGMA cell_size_check = ON");
    sql_.run("PRAGMA secure_delete = OFF");
    sql_.run("PRAGMA temp_store = MEMORY");
    sql_.run("PRAGMA journal_size_limit = 0");
    if (sql_.run("PRAGMA user_version") == 0) create();
    if (sql_.run("PRAGMA user_version") != kFileFormat) report_damage("Its format is unknown.");
    sql_.run("PRAGMA synchronous = NORMAL");
    sql_.run(fmt::format("PRAGMA cache_size = {}", kCachedPages));
    load();
  }

  [[nodiscard]] const Result<void>& status() const { return sql_.status(); }
  [[nodiscard]] const Version& version() const { return version_; }

  // Returns the number of entries that were committed, which is valid even after an error.
  std::size_t append(std::span<const Entry> entries, Instant now) {
    begin_writing(now);
    for (Entry entry : entries) {
      std::uint64_t after = last_seen(version_, origin_);
      if (after == 0 || after == kSequenceMax) {
        origin_ = unused_origin();
        after = 0;
      }
      shorten(entry);
      apply({origin_, after, after + 1, now, encode_entry(entry)});
    }
    forget_old_origins();
    end_writing();
    return committed_;
  }

  bool merge(ByteView batch, Instant now) {
    if (batch.empty()) return true;
    Reader reader(batch);
    const Retention gaps = reader.u8() != 0 ? Retention::read(reader) : Retention();
    begin_writing(now);
    while (reader.size() > 0) {
      const Update update = read_update(reader);
      const std::uint64_t seen = last_seen(version_, update.origin);
      if (update.after > seen) reader.fail();
      if (reader.ok() && update.sequence > seen) apply(update);
    }
    if (reader.ok()) retention_.note_gaps_of(gaps);
    end_writing();
    return reader.ok();
  }

  std::string batch_for(Version& peer, std::size_t bytes_max) {
    std::string updates;
    Writer update_writer(updates);
    bool has_gaps = false;
    for (const auto& [origin, last] : version_) {
      if (last_seen(peer, origin) >= last || updates.size() > bytes_max) continue;
      std::uint64_t& sent = peer[origin];
      const Instant active_at{static_cast<std::int64_t>(
          sql_.run("SELECT active_at FROM origins WHERE id = ?", {origin}))};
      SqliteRows rows(sql_,
                      "SELECT body, hash, id FROM entries WHERE id > ? AND id <= ? ORDER BY id",
                      {row_id(origin, sent), row_id(origin, last)});
      while (sent < last && updates.size() <= bytes_max) {
        Update update{origin, sent, last, active_at};
        if (rows.next()) {
          update.sequence = rows.number<std::uint64_t>(2) & kSequenceMax;
          update.entry = body_of(rows);
        }
        has_gaps = has_gaps || update.entry.empty() || update.sequence != sent + 1;
        write_update(update_writer, update);
        sent = update.sequence;
      }
    }
    if (updates.empty()) return updates;
    std::string header;
    Writer writer(header);
    writer.u8(has_gaps ? 1 : 0);
    if (has_gaps) retention_.write(writer);
    return header + updates;
  }

  Page select(const Query& query) {
    const bool has_subject = query.subject && !query.subject->empty();
    Instant since = std::max(query.since, Instant{});
    Milliseconds longest_sum{};
    Newest newest;
    for (const auto& [id, partition] : retention_.partitions()) {
      if (!may_match(id, query)) continue;
      longest_sum = std::max(longest_sum, partition.longest_sum);
      if (!has_subject && !query.newest_of_each)
        collect("part", id, since - partition.longest_sum, query, newest);
    }
    since = since - longest_sum;
    if (has_subject) {
      for (std::uint8_t number = 0; Kind{number} < Kind::count; ++number)
        if (is_selected(Kind{number}, query))
          collect("subject", index_key(excerpt(*query.subject), Kind{number}), since, query,
                  newest);
    } else if (query.newest_of_each) {
      for (std::uint64_t key = index_key_after(0); key != 0; key = index_key_after(key))
        if (is_selected(static_cast<Kind>(key % kKindsMax), query))
          collect("subject", key, since, query, newest);
    }
    Page page;
    page.complete_since = retention_.complete_since(query);
    page.has_more = newest.size() > query.limit;
    if (page.has_more) newest.erase(newest.begin());
    for (auto& [order, entry] : newest) page.entries.push_back(std::move(entry));
    return page;
  }

 private:
  // The newest matches by time and row id; at most one more than Query::limit.
  using Newest = std::map<std::pair<std::int64_t, std::uint64_t>, Entry>;

  void create() {
    sql_.run("PRAGMA synchronous = OFF");
    sql_.run(fmt::format("PRAGMA page_size = {}", kPageBytes));
    sql_.run("PRAGMA auto_vacuum = FULL");
    sql_.run("PRAGMA journal_mode = WAL");
    sql_.run("BEGIN");
    sql_.run("CREATE TABLE entries (id INTEGER PRIMARY KEY, part, at, subject, hash, body)");
    sql_.run("CREATE INDEX by_part ON entries (part, at)");
    sql_.run("CREATE INDEX by_subject ON entries (subject, at) WHERE subject IS NOT NULL");
    sql_.run("CREATE TABLE origins (id INTEGER PRIMARY KEY, sequence, active_at)");
    sql_.run("CREATE TABLE retention (id INTEGER PRIMARY KEY, hash, body)");
    sql_.run(fmt::format("PRAGMA user_version = {}", kFileFormat));
    commit();
  }

  void load() {
    SqliteRows origins(sql_, "SELECT id, sequence FROM origins");
    while (origins.next()) {
      const auto origin = origins.number<std::uint64_t>(0);
      const auto sequence = origins.number<std::uint64_t>(1);
      if (origin > kOriginMax || sequence > kSequenceMax) report_damage("An origin is not valid.");
      version_[origin] = sequence;
    }
    SqliteRows rows(sql_, "SELECT body, hash FROM retention");
    Reader reader(rows.next() ? body_of(rows) : ByteView());
    retention_ = Retention::read(reader);
    if (!reader.ok()) report_damage("Its list of partitions is missing.");
  }

  void report_damage(const char* text) { sql_.fail(text, Error::Cause::damage); }

  // Returns the blob of a row that begins with `body, hash`. SQLite has no checksums of its own.
  ByteView body_of(const SqliteRows& rows) {
    const ByteView body = rows.bytes(0);
    if (short_hash(body) != rows.number<std::uint64_t>(1)) report_damage("A checksum is wrong.");
    return body;
  }

  // Returns the next larger index_key() of any entry, or 0 if there is none.
  std::uint64_t index_key_after(std::uint64_t key) {
    const std::uint64_t next =
        sql_.run("SELECT min(subject) FROM entries WHERE subject > ?", {key});
    if (next != 0 && next <= key) report_damage("An index is out of order.");
    return next;
  }

  // Adds the matches among the rows that have `key` in the indexed column.
  void collect(std::string_view column, std::uint64_t key, Instant since, const Query& query,
               Newest& newest) {
    SqliteRows rows(sql_,
                    fmt::format("SELECT body, hash, id FROM entries WHERE {} = ? "
                                "AND at BETWEEN ? AND ? ORDER BY at DESC, id DESC",
                                column),
                    {key, since.ms, query.until.ms});
    while (rows.next()) {
      std::optional<Entry> entry = decode_entry(body_of(rows));
      if (!entry) continue;  // A later version has stored a new kind.
      const std::pair order(entry->at.ms, rows.number<std::uint64_t>(2));
      const bool is_full = newest.size() > query.limit;
      if (is_full && order < newest.begin()->first) return;
      if (!is_selected(*entry, query)) continue;
      if (is_full) newest.erase(newest.begin());
      newest.emplace(order, std::move(*entry));
      if (query.newest_of_each) return;
    }
  }

  [[nodiscard]] std::uint64_t unused_origin() const {
    Entropy entropy;
    std::uint64_t origin = 0;
    while (origin == 0 || version_.contains(origin)) origin = entropy.take_number() & kOriginMax;
    return origin;
  }

  // Both nodes forget the same origins, because they agree on `active_at`.
  void forget_old_origins() {
    while (version_.size() > kOriginsMax && status()) {
      const std::uint64_t origin =
          sql_.run("SELECT id FROM origins ORDER BY active_at, id LIMIT 1");
      sql_.run("DELETE FROM origins WHERE id = ?", {origin});
      if (version_.erase(origin) == 0) report_damage("An origin is not valid.");
    }
  }

  [[nodiscard]] std::uint64_t part_of_limit(std::uint64_t percent) const {
    return limits_.bytes / 100 * percent;
  }

  void begin_writing(Instant now) {
    now_ = now;
    applied_ = committed_ = 0;
    deletions_left_ = kDeletionsMax;
    expiry_ = retention_.advance(now, limits_.age);
    sql_.run(
        fmt::format("PRAGMA wal_autocheckpoint = {}",
                    std::min<std::uint64_t>(part_of_limit(kWalPercent) / kPageBytes + 1, 1'000)));
    sql_.run("BEGIN");
  }

  void end_writing() {
    for (const auto& [id, partition] : retention_.partitions()) {
      bool has_more = partition.bytes > 0;
      while (has_more && deletions_left_ > 0) has_more = delete_oldest(id, Instant{}, expiry_);
    }
    make_room();
    commit();
  }

  void commit() {
    std::string body;
    Writer writer(body);
    retention_.write(writer);
    sql_.run("REPLACE INTO retention VALUES (0, ?, ?)", {short_hash(body), ByteView(body)});
    sql_.run("COMMIT");
    changed_bytes_ = 0;
    if (status()) committed_ = applied_;
  }

  // Accounts for a changed row, and splits a large transaction so that the WAL stays small. Returns
  // whether it has committed.
  bool commit_if_large(std::size_t row_bytes) {
    changed_bytes_ += row_bytes + 2 * kPageBytes;
    if (changed_bytes_ < part_of_limit(kTransactionPercent)) return false;
    commit();
    sql_.run("BEGIN");
    return true;
  }

  void apply(const Update& update) {
    ++applied_;
    deletions_left_ += 1 + update.entry.size() / kRowBytesMin;
    version_[update.origin] = update.sequence;
    sql_.run("REPLACE INTO origins VALUES (?, ?, ?)",
             {update.origin, update.sequence, update.active_at.ms});
    const std::optional<Entry> entry = decode_entry(update.entry);
    if (!entry) return;
    const PartitionId partition = partition_of(*entry, is_noisy(*entry));
    const SqliteValue subject = entry->subject.empty()
                                    ? SqliteValue()
                                    : SqliteValue(index_key(entry->subject, entry->kind));
    // The row may exist if its origin was forgotten.
    sql_.run("INSERT OR IGNORE INTO entries VALUES (?, ?, ?, ?, ?, ?)",
             {row_id(update.origin, update.sequence), partition, entry->at.ms, subject,
              short_hash(update.entry), update.entry});
    if (sql_.run("SELECT changes()") == 0) return;
    retention_.note_stored(partition, *entry, update.entry.size());
    if (commit_if_large(update.entry.size())) make_room();
  }

  bool is_noisy(const Entry& entry) {
    if (!is_about_client(entry.kind)) return false;
    return sql_.run(
               "SELECT 1 FROM entries WHERE subject = ? AND at BETWEEN ? AND ? LIMIT 1 OFFSET ?",
               {index_key(entry.subject, entry.kind), (entry.at - kNoisyPeriod).ms, entry.at.ms,
                kNoisyEntries - 1}) != 0;
  }

  void make_room() {
    const std::uint64_t pages_max = part_of_limit(kPagesPercent) / kPageBytes;
    while (status() && deletions_left_ > 0 &&
           sql_.run("PRAGMA page_count") > pages_max + sql_.run("PRAGMA freelist_count")) {
      const std::optional<PartitionId> partition = retention_.most_oversized();
      if (!partition) return;
      // Entries that a wrong clock has dated ahead go first, or they would push out all new ones.
      if (delete_oldest(*partition, now_ + Retention::kClockJump, Instant::never())) continue;
      if (!delete_oldest(*partition, Instant{}, Instant::never()))
        report_damage("An index is incomplete.");
    }
  }

  // Deletes the partition's oldest entry in the period. Returns false if there is none.
  bool delete_oldest(PartitionId partition, Instant since, Instant before) {
    std::uint64_t id = 0;
    std::size_t size = 0;
    {
      SqliteRows rows(sql_,
                      "SELECT body, hash, id FROM entries WHERE part = ? AND at >= ? AND at < ? "
                      "ORDER BY at LIMIT 1",
                      {partition, since.ms, before.ms});
      if (!rows.next()) return false;
      const ByteView body = body_of(rows);
      id = rows.number<std::uint64_t>(2);
      size = body.size();
      retention_.note_deleted(partition, decode_entry(body).value_or(Entry()), size);
    }
    sql_.run("DELETE FROM entries WHERE id = ?", {id});
    if (sql_.run("SELECT changes()") == 0) report_damage("An index names a missing entry.");
    --deletions_left_;
    commit_if_large(size);
    return true;
  }

  Sqlite sql_;
  const Limits& limits_;
  Retention retention_;
  Version version_;                  // A copy of the table `origins`.
  std::uint64_t origin_ = 0;         // The origin of this node's entries; 0 before the first one.
  Instant now_{};                    // The wall time of the current write.
  Instant expiry_{};                 // The current write deletes the entries before this time.
  std::uint64_t changed_bytes_ = 0;  // An estimate of the open transaction's size.
  std::size_t applied_ = 0;          // The number of updates in the current write.
  std::size_t committed_ = 0;        // The number of those updates that are committed.
  std::size_t deletions_left_ = 0;
};

Database::Database(std::string directory, Limits limits)
    : directory_(std::move(directory)), limits_(limits) {}

Database::~Database() = default;

template <class Operation>
auto Database::with_file(Operation operation) {
  using Outcome = Result<decltype(operation(*file_))>;
  const std::string path = directory_ + kFileName;
  if (file_ && is_missing(path)) {
    file_.reset();
    return Outcome(failure(path + " was deleted. A new timeline begins.", Error::Cause::damage));
  }
  if (!file_) {
    if (const Result<void> made = make_private_directory(directory_); !made)
      return Outcome(failure(made.error().text, Error::Cause::system));
    file_ = std::make_unique<File>(path, limits_);
  }
  Outcome outcome = operation(*file_);
  if (!file_->status()) return Outcome(tl::unexpected(close_after(file_->status().error())));
  return outcome;
}

Error Database::close_after(const Error& error) {
  const std::string path = directory_ + kFileName;
  Error report{fmt::format("{} cannot be used. {}", path, error.text), error.cause};
  file_.reset();
  if (report.cause != Error::Cause::damage) return report;
  std::remove((path + "-wal").c_str());
  if (const Result<void> moved = rename_file(path, path + ".damaged"); !moved)
    return {report.text + " " + moved.error().text, Error::Cause::system};
  report.text += " It was renamed to timeline.db.damaged, and a new timeline begins.";
  return report;
}

Result<void> Database::append(std::span<const Entry> entries, Instant now) {
  appended_ = 0;
  const auto stored = with_file([&](File& file) { return appended_ = file.append(entries, now); });
  if (stored) return {};
  if (stored.error().cause == Error::Cause::damage) appended_ = 0;
  return tl::unexpected(stored.error());
}

Result<Page> Database::query(const Query& query) {
  return with_file([&](File& file) { return file.select(query); });
}

Result<Version> Database::version() {
  return with_file([](const File& file) { return file.version(); });
}

Result<std::string> Database::batch_for(Version& peer, std::size_t bytes_max) {
  Version advanced = peer;
  auto batch = with_file([&](File& file) { return file.batch_for(advanced, bytes_max); });
  if (batch) peer = std::move(advanced);
  return batch;
}

Result<bool> Database::merge(ByteView batch, Instant now) {
  return with_file([&](File& file) { return file.merge(batch, now); });
}

}  // namespace tandemq::timeline
