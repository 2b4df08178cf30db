#include "admin/handlers/client_search.hpp"

#include "admin/handlers/ask.hpp"
#include "admin/handlers/client_filter.hpp"
#include "admin/handlers/timeline_query.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"
#include "core/clock.hpp"
#include "topic/name.hpp"
#include "topic/near_miss.hpp"

#include <cstddef>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kSearchedPagesMax = 200;
constexpr std::size_t kVisitorsMin = 10'000;
constexpr std::size_t kGapEntriesMax = 10'000;

}  // namespace

std::vector<timeline::Entry> in_log_time(std::vector<timeline::Entry> entries) {
  for (timeline::Entry& entry : entries) {
    entry.at = log_time(entry.at);
    if (entry.last != Instant()) entry.last = log_time(entry.last);
  }
  return entries;
}

std::vector<std::string> gap_notes(const AdminContext& admin, const timeline::Query& query,
                                   const timeline::Page& page) {
  std::vector<std::string> notes;
  if ((query.since == Instant() ? query.until : query.since) < page.complete_since)
    notes.push_back(fmt::format("The answer is incomplete: the timeline only goes back to {}.",
                                format_time(page.complete_since)));
  if (const std::string problem = admin.timeline_service.problem(); !problem.empty())
    notes.push_back("The answer may be incomplete. " + problem);
  if (!query.subject && !query.topic) return notes;
  timeline::Query wider = query;
  wider.limit = kGapEntriesMax;
  wider.topic.reset();
  wider.subject.reset();
  if (!query.topic) wider.subject.emplace();
  const auto others = read_timeline(admin, wider);
  if (!others) return {"The answer may be incomplete. " + others.error().text};
  std::uint64_t unnamed = 0;
  for (const timeline::Entry& entry : others->entries) {
    const bool may_be_client =
        !query.subject || entry.subject.empty() || entry.subject == query.subject;
    const bool lacks_topic = entry.topic.empty() && (entry.kind == timeline::Kind::dropped ||
                                                     entry.kind == timeline::Kind::denied);
    if (may_be_client && (query.topic ? lacks_topic : timeline::is_about_client(entry.kind)))
      unnamed += entry.count;
  }
  if (unnamed > 0)
    notes.push_back(
        fmt::format("The answer may be incomplete: for {} in this period, the timeline "
                    "has only a total, without the {}.",
                    plural(unnamed, "event"), query.topic ? "topic" : "client"));
  return notes;
}

Result<std::shared_ptr<LastVisits>> read_last_visits(const AdminContext& admin) {
  timeline::Query query;
  query.kinds = {timeline::Kind::connected, timeline::Kind::disconnected, timeline::Kind::refused};
  query.limit = kVisitorsMin * query.kinds.size();
  query.newest_of_each = true;
  auto page = read_timeline(admin, query);
  if (!page) return tl::unexpected(page.error());
  return std::make_shared<LastVisits>(last_visits(in_log_time(std::move(page->entries))));
}

std::string similar_client(const AdminContext& admin, const std::string& client_id) {
  if (!is_valid_name(client_id)) return {};  // With '+' or '#' it is not compared.
  const auto is_similar = [&client_id](const std::string& id) {
    return is_valid_name(id) && near_miss(client_id, id) != NearMiss::none;
  };
  if (const auto visits = read_last_visits(admin))
    for (const auto& [id, visit] : **visits)
      if (is_similar(id)) return id;
  SessionCursor cursor;
  for (std::size_t pages = 0; pages < kSearchedPagesMax && !cursor.done; ++pages) {
    const auto page = ask_page(admin.runner, cursor, &tandemq::list_sessions);
    if (!page) return {};
    for (const SessionReport& one : *page)
      if (is_similar(one.client_id)) return one.client_id;
  }
  return {};
}

std::vector<std::string> clients_at(Runner& runner, const std::string& address) {
  std::vector<std::string> all;
  const auto filter = ClientFilter::from(Json{{"address", address}});
  SessionCursor cursor;
  for (std::size_t pages = 0; filter && pages < kSearchedPagesMax && !cursor.done; ++pages) {
    const auto page = ask(runner, [filter = *filter, cursor](Primary& primary, Instant now) {
      const BrokerContext& context = std::as_const(primary.broker()).context();
      std::vector<std::string> ids;
      SessionCursor next = cursor;
      for (const ClientReport& one : list_clients(context, next))
        if (filter.accepts(context, one, now)) ids.push_back(one.client_id);
      return std::pair(std::move(ids), next);
    });
    if (!page) break;
    cursor = page->second;
    all.insert(all.end(), page->first.begin(), page->first.end());
  }
  return all;
}

}  // namespace tandemq
