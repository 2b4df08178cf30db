#include "storage/recovery/recover.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "storage/state/summary_rows.hpp"
#include "storage/store/bodies.hpp"
#include "storage/store/read_failure.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kProgressEvery = 100'000;  // Rows or records.
constexpr std::uint64_t kEvictEvery = 16;  // The records between two checks of the cache size.
constexpr std::size_t kReportedMax = 10;

// Returns a key for the operator: quoted if it is printable, and in hexadecimal otherwise.
std::string format_key(ByteView key) {
  const bool text = std::all_of(key.begin(), key.end(), [](char c) { return c > ' ' && c < 127; });
  return text ? quote(key) : encode_hex(key);
}

class Recoverer {
 public:
  Recoverer(const Store& store, State& state, const RecoverOptions& options)
      : store_(store), state_(state), options_(options) {}

  Recovery run() {
    load_position();
    list_retained();
    for (std::size_t i = 1; i < kTableCount; ++i) load(static_cast<Table>(i));
    state_.keep_bodies_within(options_.message_cache_bytes);
    state_.finish_restore();
    replay();
    // After a gap in the log, a stored message may have no known receiver.
    if (!result_.damage.empty()) state_.finish_restore();
    if (options_.checks_invariants) result_.broken = state_.check();
    return std::move(result_);
  }

 private:
  void load_position() {
    const auto read = store_.read_table(Table::meta, [this](ByteView key, ByteView value) {
      ++result_.table_rows[static_cast<std::size_t>(Table::meta)];
      const auto at = read_tables_meta(key, value);
      if (!at) {
        add({"table meta", at.error().text, std::string(value), at.error().cause});
        return true;
      }
      result_.position = at->position;
      result_.tables_at = at->position.lsn;
      state_.restore(*at);
      return true;
    });
    if (!read) add({"table meta", read.error().text, {}, read.error().cause});
    // Without the position of the tables, the log is replayed from its beginning. Changes that the
    // tables already include then fail validation.
    if (!result_.damage.empty()) result_.position.lsn = store_.first_lsn() - 1;
  }

  // Errors are left to load(), which reads the table again.
  void list_retained() {
    static_cast<void>(store_.read_table(Table::retained, [this](ByteView key, ByteView value) {
      if (const auto ids = read_retained_row(key, value))
        retained_.insert(retained_.end(), ids->begin(), ids->end());
      return true;
    }));
  }

  void load(Table table) {
    state_.reserve(table, store_.estimated_rows(table));
    const auto read = table == Table::messages ? load_messages() : load_rows(table, {});
    if (read) return;
    add({fmt::format("table {}", name(table)), read.error().text, {}, read.error().cause});
  }

  // Loads the rows from the key `from` on.
  Result<void> load_rows(Table table, ByteView from) {
    return store_.read_table(table, [&](ByteView key, ByteView value) {
      if (key >= from) restore(table, key, value);
      return true;
    });
  }

  Result<void> load_messages() {
    const std::optional<std::string> summarised = store_.summarised_from();
    std::optional<std::string> next;  // The first key that has not been loaded.
    std::uint64_t bytes = 0;
    auto read = store_.read_table(Table::messages, [&](ByteView key, ByteView value) {
      if (summarised && key >= *summarised && bytes >= options_.verified_bytes && !has_room())
        next = key;
      if (!next) restore(Table::messages, key, value);
      bytes += value.size();
      return !next;
    });
    if (!read) return read;
    // Damage in the summaries loses nothing, but only a repair gets rid of it.
    if (options_.verified_bytes == UINT64_MAX)
      return store_.read_summaries({}, [](ByteView, ByteView) {});
    if (!next) return {};
    read = store_.read_summaries(std::string(*next), [&](ByteView key, ByteView value) {
      restore_summary(key, value);
      next = std::string(key) + '\0';
    });
    return read ? read : load_rows(Table::messages, *next);
  }

  void count_row(Table table) {
    ++result_.rows;
    const std::uint64_t count = ++result_.table_rows[static_cast<std::size_t>(table)];
    if (count % kProgressEvery == 0)
      report_progress(fmt::format("loading {}: {}", name(table), count));
  }

  // Falls back on the row itself if that may have a retained message, or the summary is unusable.
  void restore_summary(ByteView key, ByteView value) {
    if (auto packed = read_summary_row(key, value)) {
      const auto retained = std::ranges::lower_bound(retained_, packed->id(0));
      const bool needs_bodies =
          retained != retained_.end() && *retained <= packed->id(packed->size() - 1);
      if (!needs_bodies && state_.restore_packed(key, std::move(*packed)))
        return count_row(Table::messages);
    }
    const Result<TableRow> row = store_.find(Table::messages, key);
    if (!row) return add({"table messages", row.error().text, {}, cause_of(row.error().text)});
    if (row->key == key) restore(Table::messages, key, row->value);
  }

  // A member that leaves can hand a message to a clean session only from memory, and the delay of a
  // sink is the age of its oldest message.
  [[nodiscard]] bool has_room() const {
    constexpr std::uint64_t kOldestBytes = 1U << 20U;
    const bool needs_all = options_.fills_cache || state_.subscriptions().counts().groups > 0 ||
                           !state_.sinks().empty();
    return state_.body_bytes() <
           std::min(options_.message_cache_bytes, needs_all ? UINT64_MAX : kOldestBytes);
  }

  void restore(Table table, ByteView key, ByteView value) {
    count_row(table);
    const bool needs_all = table == Table::messages && has_room();
    const auto needs_body = [this, needs_all](MessageId id) {
      return needs_all || std::ranges::binary_search(retained_, id);
    };
    const auto restored = table == Table::messages ? state_.restore_messages(key, value, needs_body)
                                                   : state_.restore(table, key, value);
    if (restored) return;
    const std::string where = fmt::format("{} row {}", name(table), format_key(key));
    add({where, restored.error().text, std::string(value), restored.error().cause});
  }

  void replay() {
    const Lsn from = result_.position.lsn + 1;
    check_log_joins(from);
    if (store_.last_lsn() < from) return;
    const auto read =
        store_.read(std::max(from, store_.first_lsn()), [this](Lsn lsn, ByteView bytes) {
          replay_record(lsn, bytes);
          return true;
        });
    if (!read) add({"the log", read.error().text, {}, read.error().cause});
    state_.keep_bodies_within(options_.message_cache_bytes);
  }

  // The log must continue from the tables. Only a store from write_full_state() has no log yet.
  void check_log_joins(Lsn from) {
    const Lsn first = store_.first_lsn();
    const Lsn last = store_.last_lsn();
    if (last == 0 || (first <= from && from <= last + 1)) return;
    add({"the log",
         fmt::format("{}, but the tables end with record {}",
                     first > from ? fmt::format("it begins with record {}", first)
                                  : fmt::format("it ends with record {}", last),
                     from - 1),
         {}});
  }

  void replay_record(Lsn lsn, ByteView bytes) {
    const std::string where = fmt::format("record {}", lsn);
    auto record = open_record(bytes, result_.position);
    if (!record) {
      add({where, record.error().text, std::string(bytes), record.error().cause});
      record = open_record(bytes);  // After a gap, the record itself may be intact.
      if (!record) return;
    }
    for (const Mutation& mutation : record->mutations) apply(where, mutation);
    result_.position = record->position;
    result_.last_at = record->at;
    if (++result_.records % kProgressEvery == 0)
      report_progress(fmt::format("replaying the log: {} of {}", result_.records,
                                  store_.last_lsn() - result_.tables_at));
    if (result_.records % kEvictEvery == 0) state_.keep_bodies_within(options_.message_cache_bytes);
  }

  // An import may retain a message that an earlier record has stored.
  void read_body(MessageId id) {
    if (state_.body(id) || !state_.holds(id)) return;
    const BodiesRead read = read_bodies(store_, {id});
    for (const MessageRef& body : read.bodies) state_.restore_body(body);
  }

  void apply(const std::string& where, const Mutation& mutation) {
    if (const auto* retained = std::get_if<RetainedSet>(&mutation)) read_body(retained->message);
    const std::string_view error = state_.validation_error(mutation);
    if (error.empty()) return state_.apply(mutation);
    std::string bytes;
    Writer writer(bytes);
    write_mutation(writer, mutation);
    add({where, std::string(error), std::move(bytes)});
  }

  void add(Damage damage) { result_.damage.push_back(std::move(damage)); }
  void report_progress(const std::string& text) const {
    if (options_.progress) options_.progress(text);
  }

  const Store& store_;
  State& state_;
  const RecoverOptions& options_;
  std::vector<MessageId> retained_;  // The retained messages of the tables, in order.
  Recovery result_;
};

}  // namespace

Recovery recover(const Store& store, State& state, const RecoverOptions& options) {
  return Recoverer(store, state, options).run();
}

Result<void> check_repairable(const Recovery& recovery) {
  for (const Damage& one : recovery.damage) {
    const std::string text = fmt::format("{}: {}", one.where, one.what);
    if (one.cause == Error::Cause::system) return failure(text, one.cause);
    if (one.cause == Error::Cause::other_format)
      return failure(fmt::format("the data were written by another version of tandemq ({}). "
                                 "Install that version again",
                                 text),
                     one.cause);
  }
  return {};
}

void write_full_state(Store& new_store, State& state, const Position& at) {
  state.mark_all();
  new_store.write_tables(state.collect_changes(at));
  new_store.flush_tables();
  state.tables_written();
}

std::string report_of(const Recovery& recovery) {
  std::string text;
  for (std::size_t i = 0; i < recovery.damage.size() && i < kReportedMax; ++i)
    text += fmt::format("{}: {}\n", recovery.damage[i].where, recovery.damage[i].what);
  if (recovery.damage.size() > kReportedMax)
    text += fmt::format("and {} more\n", recovery.damage.size() - kReportedMax);
  for (std::size_t i = 0; i < recovery.broken.size() && i < kReportedMax; ++i)
    text += fmt::format("broken invariant: {}\n", recovery.broken[i]);
  return text;
}

}  // namespace tandemq
