#include "admin/handlers/timeline_query.hpp"

#include "admin/handlers/ask.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/os/moment.hpp"
#include "base/text.hpp"
#include "server/core/clock.hpp"

#include <utility>

namespace tandemq {

Result<timeline::Query> period_of(const Json& arguments) {
  const Instant now = Clock().wall();
  timeline::Query query;
  for (const auto& [key, end] :
       {std::pair("since", &query.since), std::pair("until", &query.until)}) {
    if (!arguments.contains(key)) continue;
    const auto moment = parse_moment(text_of(arguments, key), now, query.since);
    if (!moment) return failure("--{}: {}", key, moment.error().text);
    *end = *moment;
  }
  if (query.since <= query.until) return query;
  return failure("--until ({}) is before --since ({}).", format_time(query.until),
                 format_time(query.since));
}

Result<timeline::Page> read_timeline(const AdminContext& admin, const timeline::Query& query) {
  const auto drained = ask_core(admin.io, [&admin] {
    admin.node.drain_recorder();
    return true;
  });
  if (!drained) return tl::unexpected(drained.error());
  return admin.timeline_service.query(query);
}

std::vector<timeline::Entry> in_log_time(std::vector<timeline::Entry> entries) {
  for (timeline::Entry& entry : entries) {
    entry.at = log_time(entry.at);
    if (entry.last != Instant()) entry.last = log_time(entry.last);
  }
  return entries;
}

std::vector<std::string> gap_notes(const AdminContext& admin, const timeline::Query& query,
                                   const timeline::Page& page) {
  constexpr std::size_t kGapEntriesMax = 10'000;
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
  constexpr std::size_t kVisitorsMin = 10'000;
  timeline::Query query;
  query.kinds = {timeline::Kind::connected, timeline::Kind::disconnected, timeline::Kind::refused};
  query.limit = kVisitorsMin * query.kinds.size();
  query.newest_of_each = true;
  TRY(page, read_timeline(admin, query));
  return std::make_shared<LastVisits>(last_visits(in_log_time(std::move(page->entries))));
}

}  // namespace tandemq
