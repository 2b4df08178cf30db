#include "cli/data/imported_database.hpp"

#include "base/json.hpp"
#include "base/os/files.hpp"
#include "config/mosquitto_mount.hpp"

#include <cstdint>

namespace tandemq {

Result<ImportedDatabases> read_imported_databases(const std::string& data_dir) {
  const std::string path = data_dir + kImportedDatabasesFile;
  ImportedDatabases all;
  if (is_missing(path)) return all;
  const auto json = read_file(path).and_then(parse_json);
  if (!json)
    return failure("The list of earlier imports, {}, is unusable: {}", path, json.error().text);
  for (const Json& row : *json)
    all[text_of(row, "path")] = {Instant{row.value("written_at", std::int64_t{0})},
                                 row.value("clients", std::set<std::string>()),
                                 row.value("topics", std::set<std::string>())};
  return all;
}

Result<void> save_imported_databases(const std::string& data_dir, const ImportedDatabases& all) {
  Json rows = Json::array();
  for (const auto& [path, database] : all)
    rows.push_back({{"path", path},
                    {"written_at", database.written_at.ms},
                    {"clients", database.clients},
                    {"topics", database.topics}});
  return replace_file(data_dir + kImportedDatabasesFile, json_text(rows));
}

Result<std::size_t> remove_imported(const AdminClient& client, const ImportedDatabase& items) {
  std::size_t count = 0;
  for (const std::string& name : items.clients) {
    const auto session = client.ask("clients show", {{"client", name}});
    if (!session && session.error().cause == Error::Cause::no_broker)
      return tl::unexpected(session.error());
    if (!session || session->value("connected", true) ||
        session->value("opened_at", std::int64_t{0}) != items.written_at.ms)
      continue;
    if (auto done = client.ask("sessions delete", {{"client", name}, {"force", true}}); !done)
      return tl::unexpected(done.error());
    ++count;
  }
  for (const std::string& topic : items.topics) {
    const TRY(rows, client.ask_rows("retained list", {{"filter", topic}}));
    if (rows->empty() || rows->front().value("published_at", INT64_MAX) > items.written_at.ms)
      continue;
    if (auto done = client.ask("retained delete", {{"filter", topic}}); !done)
      return tl::unexpected(done.error());
    ++count;
  }
  return count;
}

}  // namespace tandemq
