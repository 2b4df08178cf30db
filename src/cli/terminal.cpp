#include "cli/terminal.hpp"

#include <cstdlib>
#include <string_view>

#include <pwd.h>
#include <sys/ioctl.h>
#include <unistd.h>

namespace tandemq {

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

std::string login_name() {
  const char* const person = std::getenv("SUDO_USER");
  if (person != nullptr && *person != '\0') return person;
  const passwd* const entry = ::getpwuid(::getuid());
  return entry == nullptr ? std::to_string(::getuid()) : entry->pw_name;
}

}  // namespace tandemq
