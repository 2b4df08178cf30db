#include "storage/recovery/backup.hpp"

#include "base/json.hpp"
#include "base/os/files.hpp"
#include "base/version.hpp"
#include "storage/recovery/verify.hpp"

#include <filesystem>
#include <system_error>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

std::string text_of(const Backup& backup) {
  const Json json{{"format", kBackupFormat},
                  {"created_at", backup.created_at.ms},
                  {"node", backup.node},
                  {"version", backup.version},
                  {"position",
                   {{"term", backup.position.term.counter},
                    {"term_node", backup.position.term.node},
                    {"lsn", backup.position.lsn},
                    {"chain", backup.position.chain}}},
                  {"sessions", backup.sessions},
                  {"messages", backup.messages},
                  {"digest", backup.digest}};
  return json_text(json, 2) + "\n";
}

std::uint64_t number_of(const Json& json, const char* key) {
  const auto found = json.find(key);
  return found != json.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

std::string string_of(const Json& json, const char* key) {
  const auto found = json.find(key);
  return found != json.end() && found->is_string() ? found->get<std::string>() : std::string();
}

Result<Backup> fill(const RocksStore& store, const std::string& directory, const std::string& node,
                    Instant now, const std::function<void(const std::string&)>& progress) {
  const std::string copy = directory + "/store";
  progress("copying the store");
  if (auto copied = store.checkpoint(copy); !copied) return tl::unexpected(copied.error());
  progress("verifying the copy");
  const TRY(verified, verify_directory(copy, progress));
  if (!verified->valid())
    return failure("the copy is damaged, and so is the store: " + report_of(*verified));
  Backup backup;
  backup.created_at = now;
  backup.node = node;
  backup.version = kVersion;
  backup.position = verified->position;
  backup.sessions = verified->sessions;
  backup.messages = verified->messages;
  backup.digest = verified->digest;
  Result<void> written = sync_directory(copy);
  if (written) written = write_file(directory + "/backup.json", text_of(backup));
  if (written) written = sync_directory(directory);
  if (!written) return tl::unexpected(written.error());
  return backup;
}

}  // namespace

Result<Backup> create_backup(const RocksStore& store, const std::string& directory,
                             const std::string& node, Instant now,
                             const std::function<void(const std::string&)>& progress) {
  TRY(made, make_empty_directory(directory));
  auto backup = fill(store, directory, node, now, progress);
  if (!backup) {
    std::error_code ignored;  // A leftover copy without backup.json is not a backup.
    fs::remove_all(directory + "/store", ignored);
    fs::remove(directory + "/backup.json", ignored);
  }
  return backup;
}

Result<Backup> read_backup(const std::string& directory) {
  const std::string path = directory + "/backup.json";
  const Result<std::string> text = read_file(path);
  if (!text) return failure("{} holds no backup: {}", directory, text.error().text);
  return parse_backup(*text, path);
}

Result<Backup> parse_backup(const std::string& text, const std::string& path) {
  const Json json = parse_json(text).value_or(Json());
  if (!json.is_object()) return failure(path + " cannot be parsed: it is not a JSON object");
  if (const std::uint64_t format = number_of(json, "format"); format != kBackupFormat)
    return failure("{} has format {}, but only format {} is supported", path, format,
                   kBackupFormat);
  const Json position = json.value("position", Json::object());
  Backup backup;
  backup.created_at.ms = static_cast<std::int64_t>(number_of(json, "created_at"));
  backup.node = string_of(json, "node");
  backup.version = string_of(json, "version");
  backup.position.term = {number_of(position, "term"), number_of(position, "term_node")};
  backup.position.lsn = number_of(position, "lsn");
  backup.position.chain = number_of(position, "chain");
  backup.sessions = number_of(json, "sessions");
  backup.messages = number_of(json, "messages");
  backup.digest = number_of(json, "digest");
  return backup;
}

}  // namespace tandemq
