// Support for the tests of Mosquitto's databases: the parsed contents, and queries on them.
#pragma once

#include "admin/migrate/mosquitto/mosquitto_db_lines.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct MosquittoDb {
  std::vector<Line> lines;
  std::vector<Line> bridges;
  std::vector<std::string> report;
};
// `read` must succeed.
MosquittoDb collect(
    const std::function<Result<std::vector<std::string>>(const MosquittoSinks& sinks)>& read);

template <class Kind>
std::vector<Kind> all_of(const MosquittoDb& db) {
  std::vector<Kind> found;
  for (const Line& line : db.lines)
    if (const auto* kind = std::get_if<Kind>(&line)) found.push_back(*kind);
  return found;
}

bool reports(const MosquittoDb& db, std::string_view part);
SessionLine session_of(const MosquittoDb& db, std::string_view client);
// Formats messages as "topic@qos", plus their in-flight state.
std::vector<std::string> deliveries_of(const MosquittoDb& db, std::string_view client);

}  // namespace tandemq
