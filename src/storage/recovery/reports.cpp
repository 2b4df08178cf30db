#include "storage/recovery/reports.hpp"

#include "base/text.hpp"

#include <string>

namespace tandemq {

Json to_json(const StoreInfo& info, Lsn tables_at) {
  Json tables = Json::object();
  for (std::size_t i = 0; i < kTableCount; ++i)
    tables[std::string(name(static_cast<Table>(i)))] = {{"rows", info.tables[i].rows},
                                                        {"bytes", info.tables[i].bytes}};
  return {{"first_lsn", info.first_lsn}, {"last_lsn", info.last_lsn},
          {"log_bytes", info.log_bytes}, {"tables_at", tables_at},
          {"tables", std::move(tables)}, {"store_bytes", info.disk_bytes}};
}

Json counts_json(const State& state) {
  return {{"sessions", state.session_count()},  {"subscriptions", state.subscriptions().size()},
          {"messages", state.message_count()},  {"queued", state.queued_count()},
          {"inflight", state.inflight_count()}, {"retained", state.retained_topics().size()},
          {"wills", state.wills().size()}};
}

Json to_json(const Verification& verification) {
  Json rows = Json::object();
  for (std::size_t i = 0; i < kTableCount; ++i)
    rows[std::string(name(static_cast<Table>(i)))] = verification.rows[i];
  Json damage = Json::array();
  for (const Damage& one : verification.damage)
    damage.push_back({{"location", one.where}, {"reason", one.what}});
  for (const std::string& message : verification.broken)
    damage.push_back({{"location", "invariant"}, {"reason", message}});
  return {{"valid", verification.valid()},
          {"first_lsn", verification.first_lsn},
          {"position", verification.position.lsn},
          {"tables_at", verification.tables_at},
          {"records", verification.records},
          {"replayed", verification.replayed},
          {"rows", std::move(rows)},
          {"sessions", verification.sessions},
          {"messages", verification.messages},
          {"digest", format_hex(verification.digest)},
          {"damaged", damage.size()},
          {"damage", std::move(damage)}};
}

Json to_json(const Backup& backup) {
  return {{"created_at", backup.created_at.ms}, {"node", backup.node},
          {"version", backup.version},          {"position", backup.position.lsn},
          {"sessions", backup.sessions},        {"messages", backup.messages},
          {"digest", format_hex(backup.digest)}};
}

Json to_json(const Restored& restored) {
  Json json{{"position", restored.position.lsn}};
  if (!restored.last_at.is_never()) json["last_at"] = restored.last_at.ms;
  json["backup"] = to_json(restored.backup);
  json["archived"] = restored.archived;
  if (restored.timeline != 0) json["timeline"] = restored.timeline;
  json["sessions"] = restored.sessions;
  json["messages"] = restored.messages;
  json["digest"] = format_hex(restored.digest);
  if (!restored.moved_to.empty()) json["moved_to"] = restored.moved_to;
  return json;
}

}  // namespace tandemq
