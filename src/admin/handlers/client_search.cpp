#include "admin/handlers/client_search.hpp"

#include "admin/handlers/ask.hpp"
#include "admin/handlers/client_filter.hpp"
#include "topic/name.hpp"
#include "topic/near_miss.hpp"

#include <cstddef>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kSearchedPagesMax = 200;

}  // namespace

std::string similar_client(Runner& runner, const std::string& client_id) {
  if (!is_valid_name(client_id)) return {};  // With '+' or '#' it is not compared.
  SessionCursor cursor;
  for (std::size_t pages = 0; pages < kSearchedPagesMax && !cursor.done; ++pages) {
    auto page = ask_page(runner, cursor, [](const BrokerContext& context, SessionCursor& next) {
      std::vector<std::string> ids;
      if (next.next == 0) ids = context.telemetry.notes.connections.client_ids();
      for (SessionReport& one : list_sessions(context, next))
        ids.push_back(std::move(one.client_id));
      return ids;
    });
    if (!page) return {};
    for (std::string& id : *page)
      if (is_valid_name(id) && near_miss(client_id, id) != NearMiss::none) return std::move(id);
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
