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
#include "migrate/mosquitto/mosquitto_conf.hpp"
#include "os/files.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr const char* kMosquittoConf = "/etc/mosquitto/mosquitto.conf";
constexpr const char* kTranslatedConf = "/etc/tandemq/conf.d/60-mosquitto.conf";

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

std::string translated_text(const MosquittoConf& conf, const std::string& path) {
  std::string text = fmt::format("# Translated from {}.\n", path);
  for (const std::string& line : conf.lines) text += line + "\n";
  return text;
}

// Writes the translation to `out`, or prints it.
Result<void> output_conf(const MosquittoConf& conf, const std::string& path, const std::string& out,
                         bool is_dry) {
  std::cerr << sanitize_lines(report_of(conf));
  const std::string text = translated_text(conf, path);
  if (!out.empty() && !is_dry) return write_mosquitto_conf(conf, out, text);
  const bool is_terminal = stdout_screen().columns > 0;  // A file needs the exact bytes.
  std::cout << (is_terminal ? sanitize_lines(text) : text) << std::flush;
  if (out.empty() && !conf.files.empty())
    std::cerr << "\nSome of these files are new. --out=FILE writes them.\n";
  return {};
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
  std::string conf_path = arguments.value("conf", std::string());
  std::string db_path = arguments.value("db", std::string());
  std::string out = arguments.value("out", std::string());
  const bool is_dry = arguments.value("dry_run", false);
  const bool uses_defaults = conf_path.empty() && db_path.empty();
  if (uses_defaults) conf_path = kMosquittoConf;
  if (uses_defaults && out.empty()) out = kTranslatedConf;
  MosquittoDbOptions info;
  info.now = request.now;
  if (!conf_path.empty()) {
    const auto conf =
        read_conf(conf_path, mosquitto_target(client, out, text_of(arguments, "config")));
    if (!conf) return print_error(conf.error());
    // An existing translation is kept, because the operator may have edited it.
    if (uses_defaults && !is_dry && std::filesystem::exists(out))
      std::cerr << out << " already exists, and is left unchanged.\n";
    else if (auto put = output_conf(*conf, conf_path, out, is_dry); !put)
      return print_error(put.error());
    if (db_path.empty()) db_path = conf->database;
    info.queue_max = queue_max_of(*conf);
    info.bridges = conf->bridge_sessions;
  }
  if (arguments.value("no_db", false)) return kExitOk;
  if (db_path.empty())
    return print_error(
        "The configuration names no mosquitto.db: either persistence is off, or you need to name "
        "the file with --db.");
  // A database that was named with --db may be a copy.
  const std::string process =
      is_dry || arguments.contains("db") ? std::string() : running_mosquitto(conf_path);
  if (!process.empty())
    return print_error(
        fmt::format("Mosquitto is running (process {}), so its database is not complete. Stop it "
                    "and run this command again: systemctl disable --now mosquitto",
                    process));
  return import_mosquitto_db(client, request, db_path, info);
}

}  // namespace tandemq
