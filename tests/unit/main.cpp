// The entry of build/FLAVOUR/unit_tests; the cases are in the directories beside this file.
#include "base/os/process_limits.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>
#include <unistd.h>

namespace {

// Removes the caller's variables, such as settings of tandemqd or of a proxy. Only those remain
// that locate programs and files, or that control the tests.
void clear_environment() {
  constexpr std::string_view kKeptPrefixes[] = {"PATH=",
                                                "TMPDIR=",
                                                "LD_LIBRARY_PATH=",
                                                "TEST_KUBERNETES_",
                                                "TANDEMQ_ROOT=",
                                                "TANDEMQ_SIM_",
                                                "TANDEMQ_WRITE_",
                                                "TANDEMQ_LOG_SEED=",
                                                "TANDEMQ_LOG_SEEDS=",
                                                "TANDEMQ_CONFIG_SEEDS="};
  std::vector<std::string> names;
  for (char** entry = ::environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    if (std::ranges::none_of(kKeptPrefixes, [text](auto kept) { return text.starts_with(kept); }))
      names.emplace_back(text.substr(0, text.find('=')));
  }
  for (const std::string& name : names) ::unsetenv(name.c_str());
}

}  // namespace

int main(int argc, char** argv) {
  clear_environment();
  tandemq::raise_open_files_max();  // As in the daemon. A login shell allows only 1,024.
  std::signal(SIGPIPE, SIG_IGN);    // As in the daemon.
  return doctest::Context(argc, argv).run();
}
