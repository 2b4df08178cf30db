// Runs `import mosquitto`: translates the configuration, and passes the database to
// cli/data/mosquitto_import.
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "cli/data/mosquitto_conf_files.hpp"
#include "cli/data/mosquitto_import.hpp"
#include "cli/data/transfer.hpp"
#include "cli/output.hpp"
#include "cli/terminal.hpp"
#include "config/files.hpp"
#include "config/mosquitto_mount.hpp"
#include "migrate/mosquitto/mosquitto_conf.hpp"
#include "os/files.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr const char* kMosquittoConf = "/etc/mosquitto/mosquitto.conf";
constexpr const char* kTranslatedConf = "/etc/tandemq/conf.d/60-mosquitto.conf";
constexpr std::string_view kTranslatedFrom = "# Translated from ";

struct TranslationPaths {
  std::string conf;  // Mosquitto's configuration; empty: none is read.
  std::string out;   // The translation; empty: it is printed.
};

// Returns the configuration that a translation names as its source, or "".
std::string source_of_translation(const std::string& path) {
  const std::string text = read_text_file(path).value_or("");
  for (std::string_view line : split_lines(text)) {
    if (!line.starts_with(kTranslatedFrom) || !line.ends_with('.')) continue;
    line.remove_suffix(1);
    return std::string(line.substr(kTranslatedFrom.size()));
  }
  return {};
}

// Fills in the paths that the arguments leave open. An import of data also updates the installed
// translation, because rights may have been revoked since it was written.
TranslationPaths translation_paths(const Json& arguments) {
  TranslationPaths paths{text_of(arguments, "conf"), text_of(arguments, "out")};
  const bool is_mounted = has_mounted_mosquitto_conf();
  const std::string installed = is_mounted ? kMountedTranslation : kTranslatedConf;
  const std::string source = is_mounted ? kMountedMosquittoConf : source_of_translation(installed);
  if (paths.conf.empty() && !arguments.contains("db"))
    return {source.empty() ? kMosquittoConf : source, paths.out.empty() ? installed : paths.out};
  std::error_code ignored;
  const bool updates =
      paths.out.empty() && !arguments.contains("config") && !arguments.value("no_db", false) &&
      !is_missing(installed) &&
      std::filesystem::equivalent(paths.conf.empty() ? source : paths.conf, source, ignored);
  return updates ? TranslationPaths{source, installed} : paths;
}

// Returns the files that an include_dir includes, sorted by name.
Result<std::vector<MosquittoText>> read_include_dir(const std::string& directory) {
  const auto names = list_directory(directory);
  if (!names) return tl::unexpected(names.error());
  std::vector<MosquittoText> texts;
  for (const std::string& name : *names) {
    const std::filesystem::path path = std::filesystem::path(directory) / name;
    if (path.extension() != ".conf") continue;
    auto text = read_text_file(path);
    if (!text) return tl::unexpected(std::move(text.error()));
    texts.push_back({path.string(), std::move(*text), directory});
  }
  return texts;
}

Result<MosquittoConf> read_conf(const std::string& path, const MosquittoTarget& target) {
  auto main_text = read_text_file(path);
  if (!main_text) return tl::unexpected(std::move(main_text.error()));
  const std::vector<std::string> directories = included_directories(*main_text);
  std::vector<MosquittoText> texts = {{path, std::move(*main_text), {}}};
  for (const std::string& directory : directories) {
    auto included = read_include_dir(directory);
    if (!included) return tl::unexpected(std::move(included.error()));
    std::ranges::move(*included, std::back_inserter(texts));
  }
  return translate_mosquitto_conf(texts, target);
}

std::string translated_text(const MosquittoConf& conf, const TranslationPaths& paths) {
  std::string text =
      fmt::format("{}{}.\n", kTranslatedFrom, std::filesystem::absolute(paths.conf).string());
  if (paths.out == kMountedTranslation) text += "# This closes the image's listener.\nlistener =\n";
  for (const std::string& line : conf.lines) text += line + "\n";
  return text;
}

// Reports the files that a repeated import has changed, and lets a running broker apply them. The
// broker reloads even if no file has changed, because it may have refused the last reload.
Result<void> apply_update(const AdminClient& client, const Json& arguments,
                          const std::vector<std::string>& changed) {
  if (!changed.empty())
    print_note(
        fmt::format("Mosquitto's configuration has changed since the last import. Updated: {}.",
                    join(changed)));
  if (arguments.contains("config") || !client.ask("status")) return {};
  const auto rows = client.ask_rows("config reload");
  if (!rows) return failure("The running broker has not applied these files. " + rows.error().text);
  for (const Json& row : *rows) print_note(text_of(row, "change"));
  return {};
}

bool is_public_listener(const std::string& line) {
  return line.starts_with("listener = ") && line.find("://127.") == std::string::npos &&
         line.find("://[::1]") == std::string::npos;
}

// Writes the translation `conf`, which was made for `target`.
Result<void> install_conf(const AdminClient& client, const Json& arguments,
                          const MosquittoConf& conf, const TranslationPaths& paths,
                          const MosquittoTarget& target) {
  std::string unreadable;
  const auto read = [&](const std::string& path) {
    return target.read(path).or_else([&](const Error& error) { unreadable = error.text; });
  };
  const auto source = read_conf(paths.conf, {read, target.files, target.host});
  if (!source) return tl::unexpected(source.error());
  // Otherwise an update would close a listener, and a container would start without one.
  const bool is_repeated = !is_missing(paths.out);
  if (!unreadable.empty() && (is_repeated || paths.out == kMountedTranslation))
    return failure("Nothing was imported: {}", unreadable);
  const auto changed = write_mosquitto_conf(conf, paths.out, translated_text(conf, paths),
                                            translated_text(*source, paths));
  if (!changed) return tl::unexpected(changed.error());
  if (paths.out == kMountedTranslation && std::ranges::none_of(conf.lines, is_public_listener))
    print_note(
        "warning: no listener can be reached from outside the container. Add one to "
        "Mosquitto's configuration, and import again.");
  if (!is_repeated && changed->empty()) return {};
  return apply_update(client, arguments, *changed);
}

// Translates the configuration, and writes or prints the result.
Result<MosquittoConf> import_conf(const AdminClient& client, const Request& request,
                                  const TranslationPaths& paths) {
  const Json& arguments = request.arguments;
  const MosquittoTarget target = mosquitto_target(client, paths.out, text_of(arguments, "config"));
  auto conf = read_conf(paths.conf, target);
  if (!conf) return conf;
  const std::string report = report_of(*conf);
  for (const std::string_view line : split_lines(report)) print_note(std::string(line));
  if (!paths.out.empty() && !arguments.value("dry_run", false))
    return install_conf(client, arguments, *conf, paths, target).and_then([&] { return conf; });
  const std::string text = translated_text(*conf, paths);
  const bool is_terminal = stdout_screen().columns > 0;  // A file needs the exact bytes.
  const std::string shown = is_terminal ? sanitize_lines(text) : text;
  print_text(request.json ? json_text(Json{{"config", text}}) + "\n" : shown);
  if (paths.out.empty() && !conf->files.empty())
    print_note("\nSome of these files are new. --out=FILE writes them.");
  return conf;
}

// Returns Mosquitto's max_queued_messages: the configured value, or else the default.
std::size_t queue_max_of(const MosquittoConf& conf) {
  constexpr std::string_view kKey = "limits.max_queued_messages = ";
  std::size_t count = MosquittoDbOptions().queue_max;
  for (const std::string& line : conf.lines)
    if (line.starts_with(kKey))
      count = leading_number<std::size_t>(line.substr(kKey.size())).value_or(count);
  return count;
}

// Returns the process id of the Mosquitto that uses this configuration, or an empty string.
std::string running_mosquitto(const std::string& conf_path) {
  for (const std::string& pid : list_directory("/proc").value_or(FileNames())) {
    std::ifstream file(fmt::format("/proc/{}/cmdline", pid), std::ios::binary);
    std::vector<std::string> words;
    for (std::string word; std::getline(file, word, '\0');) words.push_back(word);
    if (words.empty() || !words[0].ends_with("mosquitto")) continue;
    if (std::ranges::find(words, conf_path) != words.end()) return pid;
  }
  return {};
}

}  // namespace

int run_import_mosquitto(const AdminClient& client, const Request& request) {
  const Json& arguments = request.arguments;
  const TranslationPaths paths = translation_paths(arguments);
  std::string db_path = arguments.value("db", std::string());
  const bool is_dry = arguments.value("dry_run", false);
  MosquittoDbOptions info;
  info.now = request.now;
  if (!paths.conf.empty()) {
    const auto conf = import_conf(client, request, paths);
    if (!conf) return print_error(conf.error());
    if (db_path.empty()) db_path = conf->database;
    info.queue_max = queue_max_of(*conf);
    info.bridges = conf->bridge_sessions;
  }
  if (arguments.value("no_db", false)) return kExitOk;
  if (db_path.empty() && !paths.out.empty()) {
    print_note("Mosquitto's persistence is off, so there are no sessions or messages to import.");
    return kExitOk;
  }
  if (db_path.empty())
    return print_error(
        "The configuration names no mosquitto.db: either persistence is off, or you need to name "
        "the file with --db.");
  // A database that was named with --db may be a copy.
  const std::string process =
      is_dry || arguments.contains("db") ? std::string() : running_mosquitto(paths.conf);
  if (!process.empty())
    return print_error(
        fmt::format("Mosquitto is running (process {}), so its database is not complete. Stop it "
                    "and run this command again: systemctl disable --now mosquitto",
                    process));
  return import_mosquitto_db(client, request, db_path, info);
}

}  // namespace tandemq
