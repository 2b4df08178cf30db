#include "cli/program.hpp"

#include "base/fmt.hpp"
#include "base/os/platform_detection.hpp"
#include "base/platform.hpp"
#include "base/text.hpp"
#include "base/version.hpp"
#include "cli/command_line.hpp"
#include "cli/completion.hpp"
#include "cli/dispatch.hpp"
#include "cli/manual.hpp"
#include "cli/output.hpp"

#include <algorithm>
#include <exception>
#include <string>
#include <utility>
#include <vector>

#include <sys/stat.h>

namespace tandemq {
namespace {

int print_help_topic(const Request& request) {
  const std::string text = help_text(request.topic);
  if (text.empty()) {
    const auto words = split(request.topic, ' ');
    return print_usage_error(
        unknown_command_error(std::vector<std::string>(words.begin(), words.end())));
  }
  print_text(text);
  return kExitOk;
}

// Prints the candidates for a shell's completion script, which passes the typed words after "--".
int print_completions(const std::vector<std::string>& words) {
  for (const std::string& word : completions({words.begin() + 2, words.end()}, rows_for_completion))
    print_text(word + "\n");
  return kExitOk;
}

int run_words(const std::vector<std::string>& words, const char* components) {
  if (words.size() > 1 && words[0] == "completion" && words[1] == "--")
    return print_completions(words);
  // This comes before parsing, so that a mistake in the command line is reported in JSON too.
  if (std::count(words.begin(), std::find(words.begin(), words.end(), "--"), "--json") > 0)
    use_json_for_errors();
  Result<Request> request = parse_request(words);
  if (!request) return print_usage_error(request.error().text);
  if (request->action == Request::Action::help) return print_help_topic(*request);
  if (request->action == Request::Action::version) {
    print_text(fmt::format("tandemqctl {}\n", kVersion));
    if (request->verbose) print_text(components);
    return kExitOk;
  }
  return run_command(std::move(*request));
}

}  // namespace

int run_tandemqctl(int argc, char** argv, const char* components) {
  ::umask(0077);  // Exports and backups hold messages and users.
  set_platform(detect_platform());
  try {
    return run_words({argv + 1, argv + argc}, components);
  } catch (const std::exception& exception) {
    return print_usage_error(exception.what());
  }
}

}  // namespace tandemq
