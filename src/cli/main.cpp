// tandemqctl: looks at a running tandemqd and operates it, or at the data of one that does not run.
// Exit status 0: done, 1: the broker says no, the data are damaged, or it was not possible, 2: the
// command line is wrong or no broker answers.
#include "base/components.hpp"
#include "base/version.hpp"
#include "cli/client.hpp"
#include "cli/command_line.hpp"
#include "cli/completion.hpp"
#include "cli/config_command.hpp"
#include "cli/data/backup_create.hpp"
#include "cli/data/backup_restore.hpp"
#include "cli/data/backup_schedule.hpp"
#include "cli/data/offline.hpp"
#include "cli/data/transfer.hpp"
#include "cli/doctor/doctor.hpp"
#include "cli/drill_command.hpp"
#include "cli/manual.hpp"
#include "cli/passwd_command.hpp"
#include "cli/printer.hpp"
#include "cli/restart_command.hpp"
#include "cli/role_commands.hpp"
#include "cli/setup/keepalived_command.hpp"
#include "cli/setup/pair_command.hpp"
#include "cli/setup/pair_set_command.hpp"
#include "cli/setup/site_command.hpp"
#include "cli/setup/tls_issue_command.hpp"
#include "cli/setup/vip_command.hpp"
#include "cli/status.hpp"
#include "cli/status_screen.hpp"
#include "cli/terminal.hpp"
#include "config/text_files.hpp"
#include "os/path_owner.hpp"

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <iterator>
#include <string>
#include <vector>

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::chrono::seconds kTimeout{1};
constexpr const char* kDefaultSocket = "/run/tandemq/admin.sock";

Instant now() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return Instant{std::chrono::duration_cast<std::chrono::milliseconds>(since).count()};
}

void print(const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
  std::fflush(stdout);
}

// With sudo, that of the person.
std::string own_name() {
  const char* const person = std::getenv("SUDO_USER");
  if (person != nullptr && *person != '\0') return person;
  const passwd* const entry = ::getpwuid(::getuid());
  return entry == nullptr ? std::to_string(::getuid()) : entry->pw_name;
}

std::string socket_of(const Request& request) {
  if (!request.socket.empty()) return request.socket;
  const char* named = std::getenv("TANDEMQ_SOCKET");
  return named != nullptr && *named != '\0' ? named : kDefaultSocket;
}

Result<void> take_payload_file(Request& request) {
  if (request.file.empty() && !request.payload_stdin) return {};
  const bool standard = request.payload_stdin || request.file == "-";
  std::ifstream file;
  if (auto opened = open_input(standard ? "-" : request.file, file); !opened) return opened;
  std::istream& input = standard ? std::cin : file;
  const std::string bytes((std::istreambuf_iterator<char>(input)),
                          std::istreambuf_iterator<char>());
  if (input.bad()) return failure("'" + request.file + "' cannot be read.");
  put_payload(request.arguments, "payload", bytes);
  return {};
}

// The broker may have no access to the directory of the operator.
Result<void> take_bridge_file(Request& request) {
  if (request.command->name != "bridge apply" || request.arguments.contains("text")) return {};
  const OwnedPath file(text_of(request.arguments, "file"));
  const auto text = file.for_root().and_then(read_text_file);
  if (!text) return failure(file.shown(text.error().text));
  request.arguments["text"] = *text;
  return {};
}

int run(const Request& request) {
  const bool live =
      request.command->answer == Command::Answer::live || request.arguments.value("follow", false);
  // The columns of a table that soon ends are made to fit all its rows.
  const bool row_by_row = live && request.command->name != "bridge test";
  Printer printer(*request.command, request.json, row_by_row, screen_of_output());
  const auto done =
      AdminClient(socket_of(request))
          .run(request.command->name, request.arguments, live, [&](std::string_view line) {
            print(printer.take(line, now()));
            return printer.error().empty() && std::ferror(stdout) == 0;
          });
  print(printer.finish(done.has_value(), now()));
  if (!printer.error().empty()) return complain(kRefused, printer.error());
  return done ? kDone : complain(done.error());
}

// The short form of `status`; the problems come from a command of their own.
int run_status(const Request& request) {
  const AdminClient client(socket_of(request));
  const auto status = client.ask("status", Json::object());
  if (!status) return complain(status.error());
  std::vector<Json> problems;
  const auto listed =
      client.run("problems", Json::object(), false, [&problems](std::string_view line) {
        if (Result<Json> row = parse_json(line)) problems.push_back(std::move(*row));
        return true;
      });
  if (!listed) return complain(listed.error());
  print(status_screen(*status, problems, screen_of_output()));
  return kDone;
}

// Returns a function that prints the steps of a command once that command has run for a second.
std::function<void(const std::string&)> late_progress() {
  return [begin = std::chrono::steady_clock::now()](const std::string& text) {
    if (std::chrono::steady_clock::now() - begin >= kTimeout) inform(text);
  };
}

int run_backup(const AdminClient& client, const Request& request) {
  const std::string_view name = request.command->name;
  const Json& arguments = request.arguments;
  Result<Json> record;
  if (name == "backup create") {
    const auto created =
        create_backup_file(client, text_of(arguments, "file"),
                           !arguments.value("store_only", false), now(), late_progress());
    if (!created) return complain(created.error());
    record = *created;
  }
  if (name == "backup schedule") record = schedule_backups(arguments, now());
  if (name == "backup run") record = run_scheduled_backup(client, now(), late_progress());
  if (name == "backup restore")
    record = restore_from_backup(client, arguments, now(), late_progress());
  if (!record) return complain(kRefused, record.error().text);
  Printer printer(*request.command, request.json, false, screen_of_output());
  print(printer.take(json_text(*record), now()));
  return kDone;
}

int run_offline(const Request& request) {
  const Result<OfflineAnswer> answer =
      answer_offline(*request.command, request.arguments, late_progress());
  if (!answer) return complain(kRefused, answer.error().text);
  Printer printer(*request.command, request.json, false, screen_of_output());
  print(printer.take(json_text(answer->record), now()));
  for (const std::string& finding : answer->findings) complain(kRefused, finding);
  return answer->findings.empty() ? kDone : kRefused;
}

// The broker may stand in another directory than the operator.
void make_paths_absolute(Request& request) {
  for (const CommandArgument& argument : request.command->arguments) {
    const auto found = request.arguments.find(std::string(argument.name));
    if (argument.type != CommandArgument::Type::path || found == request.arguments.end()) continue;
    *found = std::filesystem::absolute(found->get<std::string>()).lexically_normal().string();
  }
}

void add_author(Request& request) {
  for (const CommandArgument& argument : request.command->arguments)
    if (argument.name == "author") request.arguments.emplace("author", own_name());
}

int help(const Request& request) {
  const std::string text = help_text(request.topic);
  if (text.empty())
    return complain(kWrongUse,
                    "Unknown command '" + request.topic + "'. Run 'tandemqctl --help' for a list.");
  print(text);
  return kDone;
}

// For the completion scripts of shells, which give the words of the line after --.
int complete(const std::vector<std::string>& words) {
  for (const std::string& word : completions({words.begin() + 2, words.end()})) print(word + "\n");
  return kDone;
}

int run(const std::vector<std::string>& words) {
  if (words.size() > 1 && words[0] == "completion" && words[1] == "--") return complete(words);
  Result<Request> request = parse_words(words);
  if (!request) return complain(kWrongUse, request.error().text);
  if (request->action == Request::Action::help) return help(*request);
  if (request->action == Request::Action::version) {
    print("tandemqctl " + std::string(kVersion) + "\n");
    if (request->verbose) print(kComponents);
    return kDone;
  }
  if (request->command->name == "wait") return run_wait(socket_of(*request), *request, now());
  if (request->command->name == "health") return run_health(socket_of(*request), *request, now());
  if (request->command->name == "verify") return run_verify(socket_of(*request), *request, now());
  if (request->command->name == "console" && !request->arguments.contains("user"))
    request->arguments["user"] = own_name();
  if (request->command->name == "fence") return run_fence(socket_of(*request), *request, now());
  if (request->command->name == "drill") return run_drill(socket_of(*request), *request);
  if (request->command->name == "restart") return run_restart(socket_of(*request), *request, now());
  if (request->command->name.starts_with("pair ") && !is_pair_setting(request->command->name))
    return run_pair(socket_of(*request), *request, now());
  const AdminClient client(socket_of(*request));
  if (request->command->name == "export") return run_export(client, *request);
  if (request->command->name == "import") return run_import(client, *request, now());
  if (request->command->name == "import mosquitto")
    return run_import_mosquitto(client, *request, now());
  for (const auto take : {take_payload_file, take_bridge_file})
    if (const Result<void> taken = take(*request); !taken)
      return complain(kWrongUse, taken.error().text);
  make_paths_absolute(*request);
  if (request->command->name.starts_with("backup ") && !is_for_broker(*request->command))
    return run_backup(client, *request);
  if (request->command->name == "doctor") return run_doctor(socket_of(*request), *request, now());
  if (request->command->name == "tls issue") return run_tls_issue(client, *request, now());
  if (request->command->name.starts_with("vip ") && !is_for_broker(*request->command))
    return run_vip_change(client, *request);
  if (request->command->name.starts_with("site ") && !is_for_broker(*request->command))
    return run_site(client, *request);
  if (is_pair_setting(request->command->name)) return run_pair_setting(client, *request);
  if (request->command->name == "keepalived-config")
    return run_keepalived_config(socket_of(*request), *request);
  add_author(*request);
  if (is_config_command(request->command->name)) return run_config(client, *request, now());
  if (request->command->name.starts_with("passwd ") && !is_for_broker(*request->command))
    return run_passwd(client, *request, own_name(), now());
  if (request->command->name == "status" && !request->json && !request->arguments.contains("all"))
    return run_status(*request);
  const Command::Place place = request->command->place;
  const bool offline = place == Command::Place::offline ||
                       (place == Command::Place::either && request->arguments.contains("data_dir"));
  return offline ? run_offline(*request) : run(*request);
}

}  // namespace
}  // namespace tandemq

int main(int argc, char** argv) {
  ::umask(0077);  // Exports and backups hold messages and users.
  try {
    return tandemq::run({argv + 1, argv + argc});
  } catch (const std::exception& exception) {
    return tandemq::complain(tandemq::kWrongUse, exception.what());
  }
}
