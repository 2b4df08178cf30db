#include "admin/handlers/explain_sources.hpp"

#include "admin/handlers/ask.hpp"
#include "admin/handlers/client_search.hpp"
#include "admin/handlers/timeline_query.hpp"
#include "base/excerpt.hpp"
#include "core/clock.hpp"
#include "diagnostics/topic_trail.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kEventPage = 4'000;          // Events scanned per call to the core.
constexpr std::size_t kRecordPage = 500;           // Records per read.
constexpr std::uint64_t kRecordsRead = 200'000;    // Only this many of the newest records
constexpr std::uint64_t kBytesRead = 256'000'000;  // are read, up to about this size.
constexpr std::size_t kEntriesRead = 10'000;

bool is_outside(const ExplainQuery& query, const HistoryRow& row) {
  return std::max(row.at, row.last) < query.since || row.at > query.until;
}

void add_gap(SearchRange& range, std::string note) {
  if (std::find(range.gaps.begin(), range.gaps.end(), note) == range.gaps.end())
    range.gaps.push_back(std::move(note));
}

// Returns the client's events, newest first.
Result<std::vector<HistoryRow>> read_events(Runner& runner, const ExplainQuery& query,
                                            HistoryCursor cursor, SearchRange& range) {
  struct Page {
    std::vector<HistoryRow> rows;
    HistoryCursor cursor;
    Instant oldest;
  };
  std::vector<HistoryRow> rows;
  bool more = !cursor.done;
  while (more && rows.size() <= query.rows_max) {
    auto page = ask(runner, [cursor](Primary& primary, Instant) {
      const BrokerContext& context = std::as_const(primary.broker()).context();
      Page next{{}, cursor, Instant{}};
      next.rows =
          context.telemetry.history.page(next.cursor, kEventPage, primary.effects().next_lsn);
      next.oldest = next.cursor.oldest;
      return next;
    });
    if (!page) return tl::unexpected(page.error());
    cursor = std::move(page->cursor);
    range.events_since = page->oldest;
    more = !cursor.done && page->oldest >= query.since;
    for (HistoryRow& row : page->rows)
      if (row.at <= query.until) rows.push_back(std::move(row));
  }
  return rows;
}

// Returns the time of the first record at or after `lsn`, if there is one.
std::optional<Instant> sealed_at(const Store& store, Lsn lsn) {
  std::optional<Instant> at;
  const auto read = store.read(lsn, [&](Lsn, ByteView bytes) {
    if (const auto record = open_record(bytes)) at = record->at;
    return !at;
  });
  return read ? at : std::nullopt;
}

// Returns the first record before `last` that was sealed at or after `since`, or else `last`. Times
// in the log never decrease.
Lsn first_since(const Store& store, Lsn first, Lsn last, Instant since) {
  while (first < last) {
    const Lsn middle = first + (last - first) / 2;
    const auto at = sealed_at(store, middle);
    if (at && *at < since) {
      first = middle + 1;
    } else {
      last = middle;
    }
  }
  return first;
}

// Reads the next records without decoding them: an in-memory store blocks writes while it is read.
std::vector<std::string> read_records(const Store& store, Lsn from) {
  std::vector<std::string> records;
  const auto read = store.read(from, [&](Lsn, ByteView bytes) {
    records.emplace_back(bytes);
    return records.size() < kRecordPage;
  });
  static_cast<void>(read);  // The caller notices that records are missing.
  return records;
}

// Passes the records of the query's period to `add`, in order.
void read_log(const Store& store, const ExplainQuery& query, SearchRange& range,
              const std::function<void(const OpenedRecord&)>& add) {
  constexpr const char* kUnreadableLog =
      "The answer is incomplete, because a part of the log cannot be read: tandemqctl store verify";
  Lsn end = store.last_lsn() + 1;
  const Lsn first = std::max(store.first_lsn(), Lsn{1});
  if (first >= end) return;
  const std::uint64_t average = store.log_bytes() / (end - first) + 1;
  const std::uint64_t count = std::min(kRecordsRead, kBytesRead / average + 1);
  if (!query.until.is_never()) end = first_since(store, first, end, query.until + 1ms);
  const Lsn earliest = end - first > count ? end - count : first;
  Lsn next = query.since.ms > 0 ? first_since(store, earliest, end, query.since) : earliest;
  range.records_since =
      std::max(query.since, sealed_at(store, earliest).value_or(Instant::never()));
  if (next == earliest && earliest > 1 && (query.since.ms > 0 || next == end))
    add_gap(range,
            "The answer is incomplete: the log was not read back to the start of the period, so "
            "earlier messages are missing.");
  while (next < end) {
    const std::vector<std::string> records = read_records(store, next);
    if (records.empty()) {
      if (store.first_lsn() <= next) return add_gap(range, kUnreadableLog);
      next = store.first_lsn();  // It was trimmed meanwhile.
    }
    for (auto bytes = records.begin(); bytes != records.end() && next < end; ++bytes, ++next) {
      if (const auto record = open_record(*bytes)) {
        add(*record);
      } else {
        add_gap(range, kUnreadableLog);
      }
    }
  }
}

// Fills in the topics of rows that have only a message id.
Result<void> find_topics(const AdminContext& admin, std::vector<HistoryRow>& rows) {
  std::map<MessageId, std::string> topics;
  for (const HistoryRow& row : rows)
    if (row.message != MessageId::none && row.text.empty()) topics.emplace(row.message, "");
  auto found = ask(admin.runner, [topics](Primary& primary, Instant) {
    std::map<MessageId, std::string> known = topics;
    for (auto& [id, topic] : known) {
      if (const MessageRef body = primary.broker().state().body(id))
        topic = body->topic.substr(0, History::kTextMax);
    }
    return known;
  });
  if (!found) return tl::unexpected(found.error());
  std::vector<MessageId> on_disk;
  for (const auto& [id, topic] : *found)
    if (topic.empty()) on_disk.push_back(id);
  for (const MessageRef& message : read_bodies(*admin.data.store, on_disk).bodies)
    (*found)[message->id] = message->topic.substr(0, History::kTextMax);
  for (HistoryRow& row : rows)
    if (row.message != MessageId::none && row.text.empty()) row.text = (*found)[row.message];
  return {};
}

// Returns the topic's events in the History, newest first.
Result<std::vector<History::TopicRow>> topic_events(Runner& runner, const ExplainQuery& query) {
  std::vector<History::TopicRow> events;
  for (std::uint64_t before = UINT64_MAX; before > 0 && events.size() <= query.rows_max;) {
    auto page = ask_page(runner, before,
                         [topic = query.topic](const BrokerContext& context, std::uint64_t& next) {
                           return context.telemetry.history.page_topic(next, topic, kEventPage);
                         });
    if (!page) return tl::unexpected(page.error());
    for (History::TopicRow& one : *page)
      if (!is_outside(query, one.row)) events.push_back(std::move(one));
  }
  return events;
}

// Names the clients whose sessions still exist.
void name_clients(const State& state, std::vector<History::TopicRow>& events) {
  for (History::TopicRow& one : events) {
    const Session* session = one.session == SessionId::none ? nullptr : state.session(one.session);
    // The session number may have been reused for another client.
    if (one.row.client.empty() && session != nullptr && session->opened_at <= one.row.at)
      one.row.client = excerpt(session->client_id);
  }
}

}  // namespace

std::vector<timeline::Entry> read_entries(const AdminContext& admin, const ExplainQuery& query,
                                          timeline::Query selection, SearchRange& range) {
  if (query.since != Instant()) selection.since.ms = wall_ms(query.since.ms);
  if (!query.until.is_never()) selection.until.ms = wall_ms(query.until.ms);
  selection.limit = kEntriesRead;
  auto page = read_timeline(admin, selection);
  if (!page) {
    add_gap(range,
            "The answer is incomplete, because the timeline cannot be read. " + page.error().text);
    return {};
  }
  for (std::string& note : gap_notes(admin, selection, *page)) add_gap(range, std::move(note));
  const Instant since = log_time(page->has_more && !page->entries.empty()
                                     ? page->entries.front().at
                                     : std::max(selection.since, page->complete_since));
  if (range.timeline_since.is_never() || range.timeline_since < since) range.timeline_since = since;
  return in_log_time(std::move(page->entries));
}

Result<std::vector<HistoryRow>> read_client_rows(const AdminContext& admin,
                                                 const ExplainQuery& query,
                                                 const ClientSnapshot& snapshot,
                                                 SearchRange& range) {
  auto events = read_events(admin.runner, query, snapshot.cursor, range);
  if (!events) return tl::unexpected(events.error());
  // Before the session was opened, its number may have belonged to another client.
  const bool had_session = snapshot.session && snapshot.session->opened_at <= query.until;
  LogTrail trail(query.client_id, had_session ? snapshot.session_id : SessionId::none,
                 query.rows_max + 1);
  read_log(*admin.data.store, query, range,
           [&trail](const OpenedRecord& record) { trail.add_record(record); });
  std::vector<HistoryRow> rows = merge(std::move(*events), trail.rows());
  if (const auto found = find_topics(admin, rows); !found) return tl::unexpected(found.error());
  const timeline::Query selection{
      .kinds = {timeline::Kind::connected, timeline::Kind::disconnected, timeline::Kind::refused,
                timeline::Kind::denied, timeline::Kind::dropped},
      .subject = excerpt(query.client_id)};
  std::erase_if(rows, [&](const HistoryRow& row) {
    // The History may sum the drops of several topics, which the timeline keeps apart.
    const bool is_drop_sum = row.kind == HistoryKind::dropped && row.number > 0;
    return is_outside(query, row) || (is_drop_sum && !query.topic.empty());
  });
  rows = merge_timeline(std::move(rows), read_entries(admin, query, selection, range));
  const timeline::Query outages{.kinds = {timeline::Kind::outage}};
  return merge_timeline(std::move(rows), read_entries(admin, query, outages, range));
}

Result<TopicRows> read_topic_rows(const AdminContext& admin, const ExplainQuery& query,
                                  SearchRange& range) {
  auto ring = topic_events(admin.runner, query);
  if (!ring) return tl::unexpected(ring.error());
  TopicTrail trail(query.topic, query.rows_max + 1);
  read_log(*admin.data.store, query, range,
           [&trail](const OpenedRecord& record) { trail.add_record(record); });
  const auto events =
      std::make_shared<std::vector<History::TopicRow>>(trail.merge(std::move(*ring)));
  const auto oldest = ask(admin.runner, [events](Primary& primary, Instant) {
    name_clients(primary.broker().state(), *events);
    return primary.broker().context().telemetry.history.oldest_at();
  });
  if (!oldest) return tl::unexpected(oldest.error());
  range.events_since = *oldest;
  std::vector<HistoryRow> rows;
  for (History::TopicRow& one : *events)
    if (!is_outside(query, one.row)) rows.push_back(std::move(one.row));
  const timeline::Query selection{.kinds = {timeline::Kind::dropped},
                                  .topic = excerpt(query.topic)};
  return TopicRows{merge_timeline(std::move(rows), read_entries(admin, query, selection, range)),
                   trail.last_published()};
}

Result<Instant> last_published(Runner& runner, const std::string& topic, std::size_t rows_max) {
  const auto events = topic_events(runner, {{}, topic, {}, Instant::never(), rows_max});
  if (!events) return tl::unexpected(events.error());
  for (const History::TopicRow& one : *events)
    if (one.row.kind == HistoryKind::publish_in) return one.row.at;
  return Instant();
}

}  // namespace tandemq
