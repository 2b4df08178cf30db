#include "tests/unit/admin/migrate/mosquitto/mosquitto_fixture.hpp"

#include <algorithm>
#include <utility>

#include <doctest/doctest.h>

namespace tandemq {

MosquittoDb collect(
    const std::function<Result<std::vector<std::string>>(const MosquittoSinks& sinks)>& read) {
  MosquittoDb db;
  const auto report = read({[&](Line&& line) { db.lines.push_back(std::move(line)); },
                            [&](Line&& line) { db.bridges.push_back(std::move(line)); }});
  REQUIRE_MESSAGE(report.has_value(), (report ? "" : report.error().text));
  db.report = *report;
  return db;
}

bool reports(const MosquittoDb& db, std::string_view part) {
  return std::ranges::any_of(db.report, [part](const std::string& sentence) {
    return sentence.find(part) != std::string::npos;
  });
}

SessionLine session_of(const MosquittoDb& db, std::string_view client) {
  for (const SessionLine& line : all_of<SessionLine>(db))
    if (line.client == client) return line;
  FAIL("no session of ", std::string(client));
  return {};
}

std::vector<std::string> deliveries_of(const MosquittoDb& db, std::string_view client) {
  const auto messages = all_of<MessageLine>(db);
  std::vector<std::string> out;
  for (const QueuedLine& line : all_of<QueuedLine>(db)) {
    if (line.client != client) continue;
    const auto message = std::ranges::find_if(
        messages, [&](const MessageLine& stored) { return stored.message->id == line.message; });
    std::string text = message == messages.end() ? "-" : message->message->topic;
    text += "@" + std::to_string(static_cast<int>(line.qos));
    if (line.packet_id != 0) text += (line.released ? " released " : " sent ");
    if (line.packet_id != 0) text += std::to_string(line.packet_id);
    for (const std::uint32_t identifier : line.identifiers)
      text += " #" + std::to_string(identifier);
    out.push_back(text);
  }
  return out;
}

}  // namespace tandemq
