#include "sink/postgresql/sink_store.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

using Outcome = Insertion::Kind;

std::string percent_encoded(std::string_view topic) {
  std::string text;
  for (const char letter : topic) {
    const auto byte = static_cast<unsigned char>(letter);
    if (byte < 0x80 && letter != '%') {
      text += letter;
    } else {
      text += fmt::format("%{:02X}", byte);
    }
  }
  return text;
}

// Bisects the rows until each refused one is isolated. Returns false after a failure.
bool store_part(std::span<SinkRow> rows, const SinkTables& tables, StoredRows& all,
                RefusedRows& refused) {
  Insertion result = tables.insert(rows);
  all.rows += result.rows;
  if (result.kind == Outcome::done) return true;
  if (result.kind == Outcome::failed) {
    all.failure = result.with_advice();
    return false;
  }
  if (const std::size_t half = rows.size() / 2; half > 0)
    return store_part(rows.first(half), tables, all, refused) &&
           store_part(rows.subspan(half), tables, all, refused);
  const bool untranslatable = result.kind == Outcome::untranslatable;
  if (untranslatable && !rows.front().json.empty()) {
    rows.front().json.clear();  // The payload is in another column, too.
    return store_part(rows, tables, all, refused);
  }
  SinkRow& kept = refused.rows.emplace_back(rows.front());
  if (untranslatable) kept.topic = percent_encoded(kept.topic);
  refused.reasons.push_back(std::move(result.reason));
  return true;
}

// Returns whether the table accepts rows at all. Otherwise sets the failure.
bool accepts_rows(std::span<SinkRow> rows, const SinkTables& tables, std::size_t attempt,
                  const Insertion& refusal, StoredRows& all) {
  constexpr std::size_t kSamples = 16;
  const std::int64_t time_ms = std::ranges::max_element(rows, {}, &SinkRow::time_ms)->time_ms;
  Insertion probed = tables.probe(time_ms);
  if (probed.rows == 0 && probed.kind != Outcome::failed) {
    // A trigger may refuse the probe only. If the last row passes, the table works now.
    const Insertion last = tables.insert(rows.last(1));
    all.rows += last.rows;
    if (last.kind == Outcome::done) return true;
    if (last.kind == Outcome::failed) {
      all.failure = last.with_advice();
      return false;
    }
    // The table may be empty, or its newest row may break a new rule. Give it another one.
    RefusedRows ignored;
    for (std::size_t i = 0; i < std::min(kSamples, rows.size()) && all.rows == 0; ++i)
      if (!store_part(rows.subspan((attempt * kSamples + i) % rows.size(), 1), tables, all,
                      ignored))
        return false;
    if (all.rows > 0) probed = tables.probe(time_ms);
  }
  if (probed.rows > 0) return true;
  all.failure = (probed.kind == Outcome::done ? refusal : probed).with_advice();
  return false;
}

}  // namespace

StoredRows store_rows(std::span<SinkRow> rows, const SinkTables& tables, std::size_t attempt) {
  StoredRows all;
  if (rows.empty()) return all;
  const Insertion whole = tables.insert(rows);
  if (whole.kind == Outcome::done) return {{}, whole.rows, {}};
  if (whole.kind == Outcome::failed) return {whole.with_advice(), 0, {}};
  RefusedRows refused;
  if (!accepts_rows(rows, tables, attempt, whole, all) || !store_part(rows, tables, all, refused) ||
      refused.rows.empty())
    return all;
  // The table may have begun to refuse everything in the meantime.
  if (!accepts_rows(rows, tables, attempt, whole, all)) return all;
  if (const Insertion kept = tables.keep(refused); kept.kind != Outcome::done) {
    all.failure = fmt::format("a refused row ({}) cannot be kept: {}",
                              excerpt(refused.reasons.front(), 200), kept.with_advice());
    return all;
  }
  all.refused = fmt::format("The database refuses {} of the messages, such as one to '{}': {}",
                            refused.rows.size(), excerpt(refused.rows.front().topic),
                            excerpt(refused.reasons.front()));
  return all;
}

}  // namespace tandemq
