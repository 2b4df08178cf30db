#include "cli/status.hpp"

#include "base/utf8.hpp"

#include <iostream>

namespace tandemq {

void say(const std::string& text) {
  std::cout << harmless_lines(text) << std::endl;
}

void inform(const std::string& text) {
  std::cerr << harmless_lines(text) << "\n";
}

int complain(int status, const std::string& text) {
  inform("tandemqctl: " + text);
  return status;
}

int complain(const CommandFailure& failure) {
  const bool refused = failure.kind == CommandFailure::Kind::refused;
  return complain(refused ? kRefused : kWrongUse, failure.text);
}

int refuse(const std::vector<std::string>& reasons) {
  for (const std::string& one : reasons) complain(kRefused, one);
  return complain(kRefused, "Nothing was changed.");
}

}  // namespace tandemq
