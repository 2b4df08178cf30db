#include "ctl/passwd_command.hpp"

#include "access/password_edit.hpp"
#include "access/password_file.hpp"
#include "config/listener_auth.hpp"
#include "config/path_owner.hpp"
#include "ctl/client.hpp"
#include "ctl/printer.hpp"
#include "ctl/service.hpp"
#include "ctl/settings_source.hpp"
#include "ctl/status.hpp"
#include "ctl/terminal.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <string>

#include <fcntl.h>
#include <openssl/rand.h>
#include <pwd.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::size_t kNewSaltSize = 16;
constexpr std::uint32_t kNewScramIterations = 15'000;  // RFC 7677 wants 4,096 at least.
constexpr mode_t kNewFileMode = 0600;

Error failed_to(const char* what, const std::string& path) {
  return {"'" + path + "' cannot be " + what + ": " + std::strerror(errno) + "."};
}

// The terminal shows nothing of what is typed meanwhile.
class Unseen {
 public:
  Unseen() {
    if (::tcgetattr(STDIN_FILENO, &before_) != 0) return;
    termios quiet = before_;
    quiet.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    changed_ = ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet) == 0;
  }
  ~Unseen() {
    if (changed_) ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before_);
  }
  Unseen(const Unseen&) = delete;
  Unseen& operator=(const Unseen&) = delete;

 private:
  termios before_{};
  bool changed_ = false;
};

std::string ask(const char* prompt) {
  std::cerr << prompt << std::flush;
  std::string line;
  std::getline(std::cin, line);
  std::cerr << "\n";
  return line;
}

Result<std::string> read_password() {
  std::string password;
  if (::isatty(STDIN_FILENO) == 1) {
    const Unseen unseen;
    password = ask("Password: ");
    if (ask("Again: ") != password) return failure("The two passwords differ; nothing is changed.");
  } else {
    std::getline(std::cin, password);
  }
  if (password.empty()) return failure("The password is empty; nothing is changed.");
  return password;
}

// A file that is not there is an empty one if one may be made.
Result<std::string> read_file(const std::string& path, bool may_be_missing) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  if (file < 0 && errno == ENOENT && may_be_missing) return std::string();
  if (file < 0 && errno == ELOOP)
    return failure("'" + path + "' is a symbolic link. Name its target with --password-file.");
  if (file < 0) return tl::unexpected(failed_to("read", path));
  Result<std::string> text = std::string();
  std::array<char, 4'096> part{};
  ssize_t size = 0;
  while ((size = ::read(file, part.data(), part.size())) > 0)
    text->append(part.data(), static_cast<std::size_t>(size));
  if (size < 0) text = tl::unexpected(failed_to("read", path));
  ::close(file);
  return text;
}

Result<void> write_all(int file, const std::string& text, const std::string& path) {
  for (std::size_t done = 0; done < text.size();) {
    const ssize_t size = ::write(file, text.data() + done, text.size() - done);
    if (size < 0 && errno != EINTR) return tl::unexpected(failed_to("written", path));
    if (size > 0) done += static_cast<std::size_t>(size);
  }
  if (::fsync(file) != 0) return tl::unexpected(failed_to("written", path));
  return {};
}

// A new file belongs to the broker, which has to read it, if the user of its package exists.
bool take_owner(int file, const struct stat* before) {
  // One that root made for itself alone cannot be read by the broker: it gets the new owner, too.
  const bool is_hidden = before != nullptr && before->st_uid == 0 && ::geteuid() == 0 &&
                         (before->st_mode & (S_IRGRP | S_IROTH)) == 0;
  if (before != nullptr && !is_hidden)
    return ::fchown(file, before->st_uid, before->st_gid) == 0 &&
           ::fchmod(file, before->st_mode & 07777U) == 0;
  const passwd* const user = ::geteuid() == 0 ? ::getpwnam(kBrokerUser) : nullptr;
  return user == nullptr || ::fchown(file, user->pw_uid, user->pw_gid) == 0;
}

// Beside it first, with its owner and mode, then in its place.
Result<void> replace_file(const std::string& path, const std::string& text) {
  const std::string beside = path + ".new";
  ::unlink(beside.c_str());
  const int file = ::open(beside.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, kNewFileMode);
  if (file < 0) return tl::unexpected(failed_to("written", beside));
  struct stat before = {};
  const bool existed = ::lstat(path.c_str(), &before) == 0 && S_ISREG(before.st_mode);
  Result<void> done = take_owner(file, existed ? &before : nullptr)
                          ? write_all(file, text, beside)
                          : tl::unexpected(failed_to("given its owner", beside));
  ::close(file);
  if (done && ::rename(beside.c_str(), path.c_str()) != 0)
    done = tl::unexpected(failed_to("replaced", path));
  if (!done) ::unlink(beside.c_str());
  return done;
}

Result<std::string> new_line(const std::string& user, const std::string& password, bool scram) {
  std::string salt(kNewSaltSize, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(salt.data()), kNewSaltSize) != 1)
    return failure("OpenSSL has no random bytes.");
  return scram ? make_entry(user, password, salt, kNewScramIterations)
               : make_argon2id_entry(user, password, salt);
}

Result<Json> set_user(const std::string& path, const std::string& user, bool scram) {
  const auto text = read_file(path, true);
  if (!text) return tl::unexpected(text.error());
  const auto password = read_password();
  if (!password) return tl::unexpected(password.error());
  const auto line = new_line(user, *password, scram);
  if (!line) return tl::unexpected(line.error());
  const auto edit = with_user(*text, user, *line);
  if (!edit) return tl::unexpected(edit.error());
  if (auto written = replace_file(path, edit->file); !written)
    return tl::unexpected(written.error());
  return Json{{"user", user},
              {"kind", scram ? "scram-sha-256" : "argon2id"},
              {"done", edit->replaced ? "replaced" : "added"}};
}

Result<Json> delete_user(const std::string& path, const std::string& user) {
  const auto text = read_file(path, false);
  if (!text) return tl::unexpected(text.error());
  const auto edited = without_user(*text, user);
  if (!edited) return tl::unexpected(edited.error());
  if (!*edited) return failure("'" + user + "' is not in '" + path + "'.");
  if (auto written = replace_file(path, **edited); !written) return tl::unexpected(written.error());
  return Json{{"user", user}, {"done", "deleted"}};
}

struct EditedFile {
  std::string path;
  UnixUser editor;
};

// Returns the file of the running broker, otherwise that of the configuration. Root edits it with
// its own rights only if /etc/tandemq names it. The broker may name any file, so
// others are edited as the broker's user.
Result<EditedFile> file_in_force(const AdminClient& client) {
  const LoadedConfig loaded = load_config(kConfigFile, {});
  const Config& own = loaded.config;
  auto settings = ask_settings(client);
  const UnixUser broker = settings ? client.broker_user() : owner_of(own.data_dir);
  if (!settings) {
    if (settings.error().kind != CommandFailure::Kind::no_broker)
      return failure(settings.error().text);
    if (any_error(loaded.findings)) return failure("\n" + report_of(loaded.findings));
    settings = loaded;
  }
  const std::vector<std::string> files = password_files(settings->config);
  if (files.size() == 1) {
    const std::vector<std::string> configured = password_files(own);
    const bool is_configured = std::ranges::find(configured, files.front()) != configured.end();
    return EditedFile{files.front(), is_configured ? UnixUser() : broker};
  }
  if (files.empty())
    return failure(std::string("auth.password_file is not set. Set it in ") + kConfigFile +
                   ", or name a file with --password-file.");
  std::string all;
  for (const std::string& file : files) all += (all.empty() ? "" : ", ") + file;
  return failure("The listeners have different password files: " + all +
                 ". Name one with --password-file, and run 'tandemqctl config reload' afterwards.");
}

// Where the change is in force, as a sentence.
Result<std::string> put_in_force(const AdminClient& client) {
  const auto status = client.ask("status", Json::object());
  if (!status) return std::string("No broker runs here. The change is in force when it starts.");
  const std::string node = text_of(*status, "node");
  const bool has_peer = status->contains("peer");
  const auto reloaded =
      client.run("config reload", Json::object(), false, [](std::string_view) { return true; });
  if (!reloaded) return failure("The file is changed, but not in force: " + reloaded.error().text);
  return "In force on " + node +
         (has_peer ? " only: make the same change on the other node." : ".");
}

Result<std::vector<Json>> rows_of(const Request& request, const std::string& path) {
  const std::string user = text_of(request.arguments, "user");
  if (request.command->name == "passwd list") {
    const auto text = read_file(path, false);
    if (!text) return tl::unexpected(text.error());
    const auto users = password_users(*text);
    if (!users) return tl::unexpected(users.error());
    std::vector<Json> rows;
    for (const PasswordUser& one : *users) rows.push_back({{"user", one.name}, {"kind", one.kind}});
    return rows;
  }
  const bool sets = request.command->name == "passwd set";
  const bool scram = text_of(request.arguments, "kind") == "scram";
  auto row = sets ? set_user(path, user, scram) : delete_user(path, user);
  if (!row) return tl::unexpected(row.error());
  return std::vector<Json>{*std::move(row)};
}

Result<std::vector<Json>> edit_file(const Request& request, const EditedFile& file) {
  const ActingAs acting(file.editor);
  const OwnedPath directory(parent_directory(file.path));
  const auto safe = directory.for_root();
  if (!safe) return tl::unexpected(safe.error());
  auto rows = rows_of(request, *safe + "/" + std::filesystem::path(file.path).filename().string());
  if (rows) return rows;
  std::string text = directory.shown(rows.error().text);
  if (file.editor.uid != ::getuid())
    text += std::string(" The broker names this file, but ") + kConfigFile +
            " does not, so only the rights of the broker's user apply. If the file is the right "
            "one, name it with --password-file.";
  return failure(std::move(text));
}

}  // namespace

int run_passwd(const std::string& socket, const Request& request, Instant now) {
  const AdminClient client(socket);
  const std::string named = text_of(request.arguments, "password_file");
  const auto file = named.empty() ? file_in_force(client) : EditedFile{named, {}};
  if (!file) return complain(kRefused, file.error().text);
  const auto rows = edit_file(request, *file);
  if (!rows) return complain(kRefused, rows.error().text);
  Printer printer(*request.command, request.json, false, screen_of_output());
  for (const Json& row : *rows) std::cout << printer.take(json_text(row), now);
  std::cout << printer.finish(true, now) << std::flush;
  if (request.command->name == "passwd list") return kDone;
  if (!named.empty()) {
    if (!request.json)
      std::cerr << "To apply this to a running broker, run 'tandemqctl config reload'.\n";
    return kDone;
  }
  const auto where = put_in_force(client);
  if (!where) return complain(kRefused, where.error().text);
  inform(*where);
  return kDone;
}

}  // namespace tandemq
