#include "cli/terminal.hpp"

#include "base/platform.hpp"
#include "base/utf8.hpp"

#include <cstdlib>
#include <iostream>
#include <string_view>

#include <pwd.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

namespace tandemq {
namespace {

// Turns off the terminal's echo until the end of the scope.
class EchoOff {
 public:
  EchoOff() {
    if (::tcgetattr(STDIN_FILENO, &before_) != 0) return;
    termios quiet = before_;
    quiet.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    changed_ = ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet) == 0;
  }
  ~EchoOff() {
    if (changed_) ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before_);
  }
  EchoOff(const EchoOff&) = delete;
  EchoOff& operator=(const EchoOff&) = delete;

 private:
  termios before_{};
  bool changed_ = false;
};

std::string prompt_for(const char* prompt) {
  std::cerr << prompt << std::flush;
  std::string line;
  std::getline(std::cin, line);
  std::cerr << "\n";
  return line;
}

}  // namespace

bool is_interactive() {
  return ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1;
}

bool user_confirms(const std::string& question) {
  std::cerr << sanitize_lines(question) << " [y/N] " << std::flush;
  std::string reply;
  std::getline(std::cin, reply);
  return reply == "y" || reply == "yes";
}

Result<std::string> read_password() {
  std::string password;
  if (::isatty(STDIN_FILENO) == 1) {
    const EchoOff echo_off;
    password = prompt_for("Password: ");
    if (prompt_for("Again: ") != password)
      return failure("The two passwords differ; nothing is changed.");
  } else if (!std::getline(std::cin, password)) {
    return failure("The password is empty; nothing is changed. Give it on the standard input{}.",
                   in_container() ? ", or add -it after 'exec' to type it" : "");
  }
  if (password.empty()) return failure("The password is empty; nothing is changed.");
  return password;
}

Screen stdout_screen() {
  constexpr std::size_t kDefaultColumns = 80;
  if (::isatty(STDOUT_FILENO) == 0) return {};
  winsize size{};
  const bool known = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  const char* term = std::getenv("TERM");
  const char* plain = std::getenv("NO_COLOR");
  const bool dumb = term == nullptr || std::string_view(term) == "dumb";
  return {known ? size.ws_col : kDefaultColumns, !dumb && (plain == nullptr || *plain == '\0')};
}

std::string read_passphrase() {
  const EchoOff echo_off;
  return prompt_for("Passphrase: ");
}

std::string login_name() {
  const char* const person = std::getenv("SUDO_USER");
  if (person != nullptr && *person != '\0') return person;
  const passwd* const entry = ::getpwuid(::getuid());
  return entry == nullptr ? std::to_string(::getuid()) : entry->pw_name;
}

}  // namespace tandemq
