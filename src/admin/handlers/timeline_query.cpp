#include "admin/handlers/timeline_query.hpp"

#include "admin/handlers/ask.hpp"
#include "base/format.hpp"
#include "os/moment.hpp"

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

}  // namespace tandemq
