// The handler of `explain`. The core thread supplies the client's state and, page by page, its
// events. The log is read and decoded on the request's thread.
#include "diagnostics/explain.hpp"
#include "admin/handlers/ask.hpp"
#include "admin/handlers/client_search.hpp"
#include "admin/handlers/handlers.hpp"
#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "broker/telemetry/problem_notes.hpp"
#include "core/clock.hpp"
#include "diagnostics/problem_watch.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kDefaultRows = 20;
constexpr std::uint64_t kRowsMax = 10'000;
constexpr std::size_t kEventPage = 4'000;          // Events scanned per call to the core.
constexpr std::size_t kRecordPage = 500;           // Records per read.
constexpr std::uint64_t kRecordsRead = 200'000;    // Only this many of the newest records
constexpr std::uint64_t kBytesRead = 256'000'000;  // are read, up to about this size.

struct ExplainQuery {
  std::string client_id;
  std::string topic;  // Empty for all topics.
  Instant since;
  std::size_t rows_max = 0;
};

// The range that was searched, so that an empty result is not misread.
struct SearchRange {
  Instant events_since = Instant::never();  // The oldest event, or never.
  Lsn first_record = 0;                     // 0 if no record was read.
  Instant records_since;
};

Result<ExplainQuery> parse_query(const Json& arguments) {
  ExplainQuery query;
  query.client_id = arguments.value("client", std::string());
  query.topic = arguments.value("topic", std::string());
  const std::uint64_t limit = arguments.value("limit", kDefaultRows);
  // The notes need rows, even if none is shown.
  query.rows_max = static_cast<std::size_t>(limit == 0 ? kDefaultRows : std::min(limit, kRowsMax));
  if (!query.topic.empty() && !is_valid_name(query.topic))
    return failure("'{}' is not a topic name.", query.topic);
  if (query.client_id.empty() && query.topic.empty())
    return failure("Name a client, or a topic with --topic, or both.");
  if (!arguments.contains("since")) return query;
  const std::string text = text_of(arguments, "since");
  const auto age = parse_age(text);
  const auto since = age ? Clock().now() - *age : parse_time(text);
  if (!since) return failure(since.error().text + " An age such as 1h works, too.");
  query.since = log_time(*since);
  return query;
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
  while (more && rows.size() < query.rows_max) {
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
    std::move(page->rows.begin(), page->rows.end(), std::back_inserter(rows));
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

// Finds the first record sealed at or after `since`. Times in the log never decrease.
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
  static_cast<void>(read);  // Unreadable records are treated as absent.
  return records;
}

void add_record(const std::string& bytes, LogTrail& trail, SearchRange& range) {
  const auto record = open_record(bytes);
  if (!record) return;  // `store verify` reports damaged records.
  if (range.first_record == 0) {
    range.first_record = record->position.lsn;
    range.records_since = record->at;
  }
  trail.add_record(*record);
}

LogTrail read_log(const Store& store, const ExplainQuery& query, SessionId session,
                  SearchRange& range) {
  LogTrail trail(query.client_id, session, query.rows_max);
  const Lsn last = store.last_lsn();
  const Lsn first = std::max(store.first_lsn(), Lsn{1});
  if (first > last) return trail;
  const std::uint64_t average = store.log_bytes() / (last - first + 1) + 1;
  const std::uint64_t count = std::min(kRecordsRead, kBytesRead / average + 1);
  Lsn from = last - first >= count ? last - count + 1 : first;
  if (query.since.ms > 0) from = first_since(store, from, last, query.since);
  while (from <= last) {
    const std::vector<std::string> records = read_records(store, from);
    if (records.empty()) {
      if (store.first_lsn() <= from) break;
      from = store.first_lsn();  // It was trimmed meanwhile.
      continue;
    }
    from += records.size();
    for (const std::string& bytes : records) add_record(bytes, trail, range);
  }
  return trail;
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

struct FoundFilters {
  std::vector<SubscriptionReport> matching;
  std::vector<NearFilter> near;
};

std::string_view inner_filter(const std::string& filter) {
  const auto shared = split_shared(filter);
  return shared ? shared->filter : std::string_view(filter);
}

Result<std::vector<SubscriptionReport>> next_subscriptions(Runner& runner,
                                                           const ExplainQuery& query,
                                                           SubscriptionCursor& cursor) {
  return ask_page(runner, cursor, [client_id = query.client_id](const auto& context, auto& next) {
    return list_subscriptions_of(context, client_id, next);
  });
}

Result<FoundFilters> subscriptions_for(Runner& runner, const ExplainQuery& query) {
  FoundFilters found;
  SubscriptionCursor cursor;
  while (!cursor.session.done) {
    auto page = next_subscriptions(runner, query, cursor);
    if (!page) return tl::unexpected(page.error());
    for (SubscriptionReport& one : *page) {
      const std::string_view filter = inner_filter(one.filter);
      const NearMiss miss = near_miss(filter, query.topic);
      if (miss != NearMiss::none) {
        found.near.push_back({one.filter, miss});
      } else if (matches(filter, query.topic)) {
        found.matching.push_back(std::move(one));
      }
    }
  }
  std::stable_sort(found.near.begin(), found.near.end(),
                   [](const NearFilter& a, const NearFilter& b) { return a.miss < b.miss; });
  return found;
}

// ---------------------------------------------------------------- a topic without a client

struct TopicEvent {
  HistoryRow row;
  std::string client;  // Empty if the session has ended.
};

// Returns the recent events of a topic, oldest first.
Result<std::vector<TopicEvent>> topic_events(Runner& runner, const std::string& topic,
                                             std::size_t rows_max) {
  std::vector<TopicEvent> events;
  std::uint64_t before = UINT64_MAX;
  while (before > 0 && events.size() < rows_max) {
    auto page = ask(runner, [topic, before](Primary& primary, Instant) {
      const BrokerContext& context = std::as_const(primary.broker()).context();
      std::uint64_t next = before;
      std::vector<TopicEvent> found;
      for (History::TopicRow& one : context.telemetry.history.page_topic(next, topic, kEventPage)) {
        const Session* session = context.state.session(one.session);
        // The session number may have been reused for another client.
        const bool same = session != nullptr && session->opened_at <= one.row.at;
        found.push_back({std::move(one.row), same ? excerpt(session->client_id) : std::string()});
      }
      return std::pair(std::move(found), next);
    });
    if (!page) return tl::unexpected(page.error());
    before = page->second;
    std::move(page->first.begin(), page->first.end(), std::back_inserter(events));
  }
  if (events.size() > rows_max) events.resize(rows_max);
  std::reverse(events.begin(), events.end());
  return events;
}

Instant last_published(const std::vector<TopicEvent>& events) {
  Instant last;
  for (const TopicEvent& one : events)
    if (one.row.kind == HistoryKind::publish_in) last = one.row.at;
  return last;
}

struct TopicSubscriptions {
  std::vector<std::string> receivers;  // "'hmi-1' by 'hall/#'"
  std::vector<std::string> near;       // "'hmi-2': 'Hall/#' differs in upper case"
  bool whole = false;
};

Result<TopicSubscriptions> subscriptions_of(Runner& runner, const std::string& topic) {
  constexpr std::size_t kPagesMax = 200;
  TopicSubscriptions found;
  SubscriptionCursor cursor;
  for (std::size_t pages = 0; pages < kPagesMax && !cursor.session.done; ++pages) {
    const auto page = ask_page(runner, cursor, [](const auto& context, auto& next) {
      return list_subscriptions(context, next);
    });
    if (!page) return tl::unexpected(page.error());
    for (const SubscriptionReport& one : *page) {
      const std::string_view filter = inner_filter(one.filter);
      const NearMiss miss = near_miss(filter, topic);
      if (miss != NearMiss::none)
        found.near.push_back(fmt::format("'{}': '{}' {}", excerpt(one.client_id),
                                         excerpt(one.filter), describe_near_miss(miss)));
      else if (one.granted && matches(filter, topic))
        found.receivers.push_back(
            fmt::format("'{}' by '{}'", excerpt(one.client_id), excerpt(one.filter)));
    }
  }
  found.whole = cursor.session.done;
  return found;
}

std::string listed(const std::vector<std::string>& names) {
  constexpr std::size_t kNamed = 10;
  return join(names, ", ", kNamed);
}

Json row_json(const HistoryRow& row);

Result<std::vector<std::string>> will_notes(Runner& runner, const ExplainQuery& query) {
  return ask(runner, [query](Primary& primary, Instant) {
    return explain_wills(primary.broker().context().telemetry.wills, query.client_id, query.topic,
                         query.since, show_log_time);
  });
}

Result<std::vector<Json>> explain_for_topic(const AdminContext& admin, const ExplainQuery& query) {
  auto events = topic_events(admin.runner, query.topic, query.rows_max);
  if (!events) return tl::unexpected(events.error());
  std::erase_if(*events, [&](const TopicEvent& one) { return one.row.at < query.since; });
  std::vector<Json> lines;
  const TopicEvent* last = nullptr;
  for (const TopicEvent& one : *events) {
    if (one.row.kind == HistoryKind::publish_in) last = &one;
    Json json = row_json(one.row);
    const std::string detail = json.value("detail", std::string());
    json["client"] = one.client;
    json["detail"] = (one.client.empty() ? "a client whose session has ended"
                                         : fmt::format("client '{}'", one.client)) +
                     (detail.empty() ? "" : ", " + detail);
    lines.push_back(std::move(json));
  }
  const auto subscribed = subscriptions_of(admin.runner, query.topic);
  if (!subscribed) return tl::unexpected(subscribed.error());
  const auto add_note = [&lines](std::string text) {
    lines.push_back(Json{{"note", std::move(text)}});
  };
  const auto wills = will_notes(admin.runner, query);
  if (!wills) return tl::unexpected(wills.error());
  if (last != nullptr) {
    add_note(fmt::format("Published last at {}, by {}.", show_log_time(last->row.at.ms),
                         last->client.empty() ? "a client that has no session any more"
                                              : fmt::format("'{}'", last->client)));
  } else if (wills->empty()) {
    add_note(fmt::format("No message of '{}' is among the remembered events.", query.topic));
  }
  for (const std::string& note : *wills) add_note(note);
  add_note(subscribed->receivers.empty() ? "No client gets it."
                                         : fmt::format("These clients get its next message: {}.",
                                                       listed(subscribed->receivers)));
  const auto full = ask(admin.runner, [topic = query.topic](Primary& primary, Instant) {
    return full_receivers(std::as_const(primary.broker()).context(), topic);
  });
  if (!full) return tl::unexpected(full.error());
  if (!full->empty()) add_note(describe_blocked_topic(BlockedTopic{query.topic, *full}));
  const auto denied = ask(admin.runner, [topic = query.topic](Primary& primary, Instant) {
    std::vector<std::string> clients;
    for (const Problem& one :
         std::as_const(primary.broker()).context().telemetry.notes.problems.list())
      if (one.kind == ProblemKind::denied && one.other == kSubscribeTo &&
          matches(inner_filter(one.detail), topic))
        clients.push_back(
            fmt::format("'{}' has no right to subscribe to '{}'", one.subject, one.detail));
    return clients;
  });
  if (!denied) return tl::unexpected(denied.error());
  if (!denied->empty())
    add_note(fmt::format("These subscriptions were refused: {}.", listed(*denied)));
  if (!subscribed->near.empty())
    add_note(fmt::format("These subscriptions nearly match: {}.", listed(subscribed->near)));
  if (!subscribed->whole) add_note("Only some of the subscriptions were checked.");
  return lines;
}

// ---------------------------------------------------------------- the answer

Json row_json(const HistoryRow& row) {
  Json json{{"at", row.at.ms}, {"event", name(row.kind)}};
  if (row.lsn != 0) json["lsn"] = row.lsn;
  const bool about_message = is_about_message(row.kind);
  if (row.number != 0 && row.kind != HistoryKind::dropped) json["packet_id"] = row.number;
  if (about_message && row.kind != HistoryKind::dropped) json["qos"] = static_cast<int>(row.qos);
  if (row.message != MessageId::none) json["message"] = number(row.message);
  if (about_message && !row.text.empty()) json["topic"] = row.text;
  if (const std::string detail = detail_of(row); !detail.empty()) json["detail"] = detail;
  return json;
}

std::string search_range_note(const SearchRange& range) {
  std::string text = "Searched: ";
  if (!range.events_since.is_never())
    text += fmt::format("the events since {}, and ", show_log_time(range.events_since.ms));
  return text + (range.first_record == 0
                     ? "an empty log."
                     : fmt::format("the log since {}.", show_log_time(range.records_since.ms)));
}

Result<std::vector<std::string>> topic_notes(Runner& runner, const ExplainQuery& query,
                                             const ClientSnapshot& snapshot,
                                             const std::vector<HistoryRow>& rows) {
  const auto filters = subscriptions_for(runner, query);
  if (!filters) return tl::unexpected(filters.error());
  auto notes = explain_subscriptions(snapshot, query.topic, filters->matching, filters->near);
  const auto past = topic_events(runner, query.topic, query.rows_max);
  if (!past) return tl::unexpected(past.error());
  const auto late = explain_late_subscription(snapshot, rows, query.topic, filters->matching,
                                              last_published(*past), show_log_time);
  if (late) notes.push_back(*late);
  return notes;
}

// For a client with few subscriptions, notes topics last published before it subscribed.
Result<std::vector<std::string>> missed_topics(Runner& runner, const ExplainQuery& query,
                                               const ClientSnapshot& snapshot,
                                               const std::vector<HistoryRow>& rows) {
  constexpr std::size_t kSubscriptionsMax = 5;
  SubscriptionCursor cursor;
  const auto page = next_subscriptions(runner, query, cursor);
  if (!page) return tl::unexpected(page.error());
  std::vector<std::string> notes;
  if (!cursor.session.done || page->size() > kSubscriptionsMax) return notes;
  for (const SubscriptionReport& one : *page) {
    if (!is_valid_name(one.filter)) continue;  // It has a wildcard.
    const auto past = topic_events(runner, one.filter, query.rows_max);
    if (!past) return tl::unexpected(past.error());
    const auto late = explain_late_subscription(snapshot, rows, one.filter, {one},
                                                last_published(*past), show_log_time);
    if (late) notes.push_back(*late);
  }
  return notes;
}

std::string address_note(Runner& runner, const std::string& address) {
  std::vector<std::string> clients = clients_at(runner, address);
  for (std::string& id : clients) id = fmt::format("'{}'", id);
  return fmt::format(
      "'{}' is an address, not a client id. {}. See its problems: tandemqctl problems {}", address,
      clients.empty() ? "No client is connected from it now"
                      : "These clients are connected from it: " + listed(clients),
      address);
}

Result<std::vector<Json>> explain_for_client(const AdminContext& admin, const ExplainQuery& query) {
  auto snapshot = ask(admin.runner, [query](Primary& primary, Instant now) {
    return snapshot_client(std::as_const(primary.broker()).context(), query.client_id, query.topic,
                           now);
  });
  if (!snapshot) return tl::unexpected(snapshot.error());
  SearchRange range;
  auto events = read_events(admin.runner, query, snapshot->cursor, range);
  if (!events) return tl::unexpected(events.error());
  const LogTrail trail = read_log(*admin.data.store, query, snapshot->session_id, range);
  std::vector<HistoryRow> rows =
      merge_connection_events(merge(std::move(*events), trail.rows()), snapshot->connection_events);
  if (const auto found = find_topics(admin, rows); !found) return tl::unexpected(found.error());
  std::erase_if(rows, [&](const HistoryRow& row) { return row.at < query.since; });
  if (!snapshot->session && rows.empty())
    snapshot->similar = similar_client(admin.runner, query.client_id);
  std::vector<std::string> notes = explain_client(*snapshot, rows, show_log_time);
  if (!snapshot->session && rows.empty() && parse_ip_address(query.client_id))
    notes.front() = address_note(admin.runner, query.client_id);
  auto more = query.topic.empty() ? missed_topics(admin.runner, query, *snapshot, rows)
                                  : topic_notes(admin.runner, query, *snapshot, rows);
  if (!more) return tl::unexpected(more.error());
  std::move(more->begin(), more->end(), std::back_inserter(notes));
  const auto wills = will_notes(admin.runner, query);
  if (!wills) return tl::unexpected(wills.error());
  notes.insert(notes.end(), wills->begin(), wills->end());
  std::erase_if(rows, [&](const HistoryRow& row) {
    return !query.topic.empty() && !concerns(row, query.topic);
  });
  if (rows.size() > query.rows_max)
    rows.erase(rows.begin(), rows.end() - static_cast<std::ptrdiff_t>(query.rows_max));

  std::vector<Json> lines;
  for (const HistoryRow& row : rows) lines.push_back(row_json(row));
  notes.push_back(search_range_note(range));
  for (std::string& note : notes) lines.push_back(Json{{"note", std::move(note)}});
  return lines;
}

Result<RowSource> explain(const AdminContext& admin, const Json& arguments) {
  const auto query = parse_query(arguments);
  if (!query) return tl::unexpected(query.error());
  auto lines = query->client_id.empty() ? explain_for_topic(admin, *query)
                                        : explain_for_client(admin, *query);
  if (!lines) return tl::unexpected(lines.error());
  if (arguments.value("limit", kDefaultRows) == 0)
    std::erase_if(*lines, [](const Json& line) { return !line.contains("note"); });
  return single_page(std::move(*lines));
}

}  // namespace

void add_explain_handlers(HandlerTable& table) {
  table.add("explain", explain);
}

}  // namespace tandemq
