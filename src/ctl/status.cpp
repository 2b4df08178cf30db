#include "ctl/status.hpp"

#include <iostream>

namespace tandemq {

void say(const std::string& text) {
  std::cout << text << std::endl;
}

int complain(int status, const std::string& text) {
  std::cerr << "tandemqctl: " << text << "\n";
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
