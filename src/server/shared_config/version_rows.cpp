#include "server/shared_config/version_rows.hpp"

#include <algorithm>

namespace tandemq {

std::vector<Json> list_versions(const ConfigHistory& history, const Json& arguments) {
  constexpr std::size_t kHistoryRows = 50;  // Unless --limit says otherwise.
  const std::vector<ConfigVersion>& all = history.versions();
  std::vector<Json> rows;
  for (std::size_t i = all.size() - std::min(all.size(), arguments.value("limit", kHistoryRows));
       i < all.size(); ++i)
    rows.push_back({{"version", all[i].number},
                    {"at", all[i].at.ms},
                    {"author", all[i].author},
                    {"change", all[i].summary}});
  return rows;
}

}  // namespace tandemq
