#include "recovery/recover.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "store/bodies.hpp"

#include <algorithm>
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
    std::uint64_t count = 0;
    const std::string title(name(table));
    state_.reserve(table, store_.estimated_rows(table));
    const auto read = store_.read_table(table, [&](ByteView key, ByteView value) {
      restore(table, key, value);
      if (++count % kProgressEvery == 0)
        report_progress(fmt::format("loading {}: {}", title, count));
      return true;
    });
    if (!read) add({"table " + title, read.error().text, {}, read.error().cause});
    result_.rows += count;
  }

  // A member that leaves can hand a message to a clean session only from memory, and the delay of a
  // sink is the age of its oldest message.
  [[nodiscard]] std::uint64_t loaded_bytes_max() const {
    constexpr std::uint64_t kOldestBytes = 1U << 20U;
    const bool needs_all = options_.fills_cache || state_.subscriptions().counts().groups > 0 ||
                           !state_.sinks().empty();
    return std::min(options_.message_cache_bytes, needs_all ? UINT64_MAX : kOldestBytes);
  }

  void restore(Table table, ByteView key, ByteView value) {
    const bool has_room = table == Table::messages && state_.body_bytes() < loaded_bytes_max();
    const auto needs_body = [this, has_room](MessageId id) {
      return has_room || std::ranges::binary_search(retained_, id);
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
    if (one.cause == Error::Cause::system)
      return failure(text.substr(0, text.find("; start tandemqd")), one.cause);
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
