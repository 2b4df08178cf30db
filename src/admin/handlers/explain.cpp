// The handler of `explain`. It turns the events of explain_sources.hpp and the present state of the
// broker into rows and notes.
#include "diagnostics/explain.hpp"
#include "admin/handlers/ask.hpp"
#include "admin/handlers/client_search.hpp"
#include "admin/handlers/explain_sources.hpp"
#include "admin/handlers/handlers.hpp"
#include "admin/handlers/timeline_query.hpp"
#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/ip_address.hpp"
#include "base/shell_word.hpp"
#include "base/text.hpp"
#include "core/clock.hpp"
#include "diagnostics/problem_watch.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kDefaultRows = 20;
constexpr std::uint64_t kRowsMax = 10'000;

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
  const auto period = period_of(arguments);
  if (!period) return tl::unexpected(period.error());
  if (period->since != Instant()) query.since = log_time(period->since);
  if (!period->until.is_never()) query.until = log_time(period->until);
  return query;
}

Json row_json(const HistoryRow& row, bool names_client) {
  Json json{{"at", row.at.ms}, {"event", name(row.kind)}};
  if (row.lsn != 0) json["lsn"] = row.lsn;
  const bool about_message = is_about_message(row.kind);
  if (row.number != 0 && row.kind != HistoryKind::dropped) json["packet_id"] = row.number;
  if (about_message && row.kind != HistoryKind::dropped) json["qos"] = static_cast<int>(row.qos);
  if (row.message != MessageId::none) json["message"] = number(row.message);
  if (about_message && !row.text.empty()) json["topic"] = row.text;
  std::string detail;
  if (names_client) {
    json["client"] = row.client;
    detail =
        row.client.empty() ? "a client that is no longer known" : "client " + quote(row.client);
  }
  if (const std::string own = detail_of(row); !own.empty()) append_item(detail, own);
  if (row.more > 0 && !about_message) append_item(detail, fmt::format("and {} more", row.more));
  if (row.last > row.at) detail += " until " + show_log_time(row.last.ms);
  if (!detail.empty()) json["detail"] = detail;
  return json;
}

std::string search_range_note(const SearchRange& range) {
  std::string sources;
  for (const auto& [source, since] :
       {std::pair("events", range.events_since), std::pair("log", range.records_since),
        std::pair("timeline", range.timeline_since)})
    if (!since.is_never())
      append_item(sources, fmt::format("the {} since {}", source, show_log_time(since.ms)));
  return fmt::format("Searched: {}.", sources.empty() ? "an empty log" : sources);
}

// Returns the newest rows, the notes, and then the limits of the search.
std::vector<Json> explanation_lines(const ExplainQuery& query, const std::vector<HistoryRow>& rows,
                                    std::vector<std::string> notes, const SearchRange& range) {
  std::vector<Json> lines;
  const std::size_t first = rows.size() - std::min(rows.size(), query.rows_max);
  for (std::size_t i = first; i < rows.size(); ++i)
    lines.push_back(row_json(rows[i], query.client_id.empty()));
  notes.insert(notes.end(), range.gaps.begin(), range.gaps.end());
  notes.push_back(search_range_note(range));
  if (first > 0) notes.back() += " Older rows were left out: use --until or --limit.";
  for (std::string& note : notes) lines.push_back(Json{{"note", std::move(note)}});
  return lines;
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

Result<std::vector<std::string>> will_notes(Runner& runner, const ExplainQuery& query) {
  return ask(runner, [query](Primary& primary, Instant) {
    return explain_wills(primary.broker().context().telemetry.wills, query.client_id, query.topic,
                         query.since, query.until, show_log_time);
  });
}

// Returns a note on the clients that were denied to publish the topic, and one on the subscribers.
std::vector<std::string> denial_notes(const std::vector<timeline::Entry>& denials,
                                      const std::string& topic) {
  std::set<std::string> publishers;
  std::set<std::string> subscribers;
  for (const timeline::Entry& one : denials) {
    if (one.code == "publish" && one.topic == excerpt(topic)) publishers.insert(quote(one.subject));
    if (one.code == "subscribe" && matches(inner_filter(one.topic), topic))
      subscribers.insert(
          fmt::format("'{}' has no right to subscribe to '{}'", one.subject, one.topic));
  }
  std::vector<std::string> notes;
  if (!publishers.empty())
    notes.push_back(fmt::format("The access rules denied the messages of these publishers: {}.",
                                listed(std::vector(publishers.begin(), publishers.end()))));
  if (!subscribers.empty())
    notes.push_back(fmt::format("These subscriptions were refused: {}.",
                                listed(std::vector(subscribers.begin(), subscribers.end()))));
  return notes;
}

Result<std::vector<Json>> explain_for_topic(const AdminContext& admin, const ExplainQuery& query) {
  SearchRange range;
  const auto past = read_topic_rows(admin, query, range);
  if (!past) return tl::unexpected(past.error());
  const HistoryRow* last = nullptr;
  for (const HistoryRow& row : past->rows)
    if (row.kind == HistoryKind::publish_in) last = &row;
  const auto subscribed = subscriptions_of(admin.runner, query.topic);
  if (!subscribed) return tl::unexpected(subscribed.error());
  const auto wills = will_notes(admin.runner, query);
  if (!wills) return tl::unexpected(wills.error());
  std::vector<std::string> notes;
  if (last != nullptr) {
    notes.push_back(fmt::format("Published last at {}{}.", show_log_time(last->at.ms),
                                last->client.empty() ? "" : ", by " + quote(last->client)));
  } else if (past->last_logged != Instant()) {
    notes.push_back(fmt::format("Published last at {}.", show_log_time(past->last_logged.ms)));
  } else if (wills->empty()) {
    notes.push_back(
        fmt::format("No message of '{}' was found. The log has only messages that were retained or "
                    "kept for a persistent session.",
                    query.topic));
  }
  add_losses(past->rows, show_log_time, notes);
  for (const std::string& note : *wills) notes.push_back(note);
  notes.push_back(
      subscribed->receivers.empty()
          ? "No client gets it."
          : fmt::format("These clients get its next message: {}.", listed(subscribed->receivers)));
  const auto full = ask(admin.runner, [topic = query.topic](Primary& primary, Instant) {
    return full_receivers(std::as_const(primary.broker()).context(), topic);
  });
  if (!full) return tl::unexpected(full.error());
  if (!full->empty()) notes.push_back(describe_blocked_topic(BlockedTopic{query.topic, *full}));
  const auto denials = read_entries(admin, query, {.kinds = {timeline::Kind::denied}}, range);
  for (const std::string& note : denial_notes(denials, query.topic)) notes.push_back(note);
  if (!subscribed->near.empty())
    notes.push_back(fmt::format("These subscriptions nearly match: {}.", listed(subscribed->near)));
  if (!subscribed->whole) notes.push_back("Only some of the subscriptions were checked.");
  return explanation_lines(query, past->rows, std::move(notes), range);
}

// ---------------------------------------------------------------- a client

Result<std::vector<std::string>> topic_notes(Runner& runner, const ExplainQuery& query,
                                             const ClientSnapshot& snapshot,
                                             const std::vector<HistoryRow>& rows) {
  const auto filters = subscriptions_for(runner, query);
  if (!filters) return tl::unexpected(filters.error());
  auto notes = explain_subscriptions(snapshot, query.topic, filters->matching, filters->near);
  const auto past = last_published(runner, query.topic, query.rows_max);
  if (!past) return tl::unexpected(past.error());
  const auto late = explain_late_subscription(snapshot, rows, query.topic, filters->matching, *past,
                                              show_log_time);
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
    const auto past = last_published(runner, one.filter, query.rows_max);
    if (!past) return tl::unexpected(past.error());
    const auto late =
        explain_late_subscription(snapshot, rows, one.filter, {one}, *past, show_log_time);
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

// Returns a note for each of the client's latest problems in the period that `snapshot` lacks, and
// for each outage after which the client did not return.
std::vector<std::string> incident_notes(const AdminContext& admin, const ExplainQuery& query,
                                        const ClientSnapshot& snapshot, SearchRange& range) {
  constexpr std::size_t kIncidentsMax = 10;
  const timeline::Query selection{
      .kinds = {timeline::Kind::problem, timeline::Kind::resolved, timeline::Kind::missing},
      .subject = std::string(Problems::cut(query.client_id))};
  std::vector<std::string> notes;
  for (const timeline::Entry& entry : read_entries(admin, query, selection, range)) {
    const auto is_same = [&entry](const Problem& problem) {
      return entry.code == rule_of(problem.kind).name && entry.at >= problem.since - 1s;
    };
    if (std::any_of(snapshot.problems.begin(), snapshot.problems.end(), is_same)) continue;
    const char* const incident = entry.kind == timeline::Kind::missing
                                     ? "It was missing after the outage"
                                 : entry.kind == timeline::Kind::problem ? "A problem began"
                                                                         : "A problem ended";
    notes.push_back(fmt::format("{} at {}: {}", incident, show_log_time(entry.at.ms), entry.text));
  }
  if (notes.size() > kIncidentsMax) {
    notes.erase(notes.begin(), notes.end() - std::ptrdiff_t{kIncidentsMax});
    notes.push_back("See its earlier problems: tandemqctl events --client=" +
                    shell_word(query.client_id));
  }
  return notes;
}

Result<std::vector<Json>> explain_for_client(const AdminContext& admin, const ExplainQuery& query) {
  auto snapshot = ask(admin.runner, [query](Primary& primary, Instant now) {
    return snapshot_client(std::as_const(primary.broker()).context(), query.client_id, query.topic,
                           now);
  });
  if (!snapshot) return tl::unexpected(snapshot.error());
  SearchRange range;
  auto found = read_client_rows(admin, query, *snapshot, range);
  if (!found) return tl::unexpected(found.error());
  std::vector<HistoryRow>& rows = *found;
  std::erase_if(snapshot->problems, [&query](const Problem& problem) {
    return problem.since > query.until || (problem.resolved && problem.last < query.since);
  });
  if (!snapshot->session && rows.empty())
    snapshot->similar = similar_client(admin, query.client_id);
  std::vector<std::string> notes = explain_client(*snapshot, rows, show_log_time);
  if (!snapshot->session && rows.empty() && parse_ip_address(query.client_id))
    notes.front() = address_note(admin.runner, query.client_id);
  for (std::string& note : incident_notes(admin, query, *snapshot, range))
    notes.push_back(std::move(note));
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
  return explanation_lines(query, rows, std::move(notes), range);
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
