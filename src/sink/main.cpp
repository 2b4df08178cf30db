// tandemq-sink-postgresql writes the messages of the local broker to a PostgreSQL table. It exits
// with status 0 after a signal or a completed option, and 1 if the configuration is invalid.
#include "base/components.hpp"
#include "base/utf8.hpp"
#include "base/version.hpp"
#include "config/text_files.hpp"
#include "sink/sink_columns.hpp"
#include "sink/sink_link.hpp"
#include "sink/sink_service.hpp"
#include "sink/sink_settings.hpp"

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>
#include <string_view>

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <fmt/core.h>
#include <systemd/sd-daemon.h>

namespace tandemq {
namespace {

constexpr std::string_view kConfig = "/etc/tandemq/sink-postgresql.conf";
constexpr std::string_view kHelp =
    "Usage: tandemq-sink-postgresql [--config=FILE] [OPTION]\n"
    "Writes the messages of the local tandemq broker to a PostgreSQL table.\n\n"
    "  --config=FILE   read the settings from FILE, not from /etc/tandemq/sink-postgresql.conf\n"
    "  --check-config  check the settings; exit with status 1 on an error\n"
    "  --print-schema  print the SQL that creates the tables\n"
    "  --version       print the version; with --verbose, also the libraries and their licences\n"
    "  --help          print this help\n";

int fail(const std::string& text) {
  std::fprintf(stderr, "tandemq-sink-postgresql: %s\n", sanitize_lines(text).c_str());
  return 1;
}

// The journal reads the severity from the start of each line. Topics come from clients, so control
// characters are escaped to keep them from starting a new line.
void log(const char* severity, const std::string& text) {
  const bool to_journal = std::getenv("JOURNAL_STREAM") != nullptr;
  std::fprintf(stderr, "%s%s\n", to_journal ? severity : "", sanitize(text).c_str());
}

int serve(const SinkSettings& settings) {
  std::signal(SIGPIPE, SIG_IGN);  // Writing to a closed socket must fail, not kill the process.
  asio::io_context io;
  SinkService service(io, settings,
                      {[](const std::string& text) { log(SD_INFO, text); },
                       [](const std::string& text) { log(SD_WARNING, text); },
                       [](const std::string& text) {
                         ::sd_notify(0, ("READY=1\nSTATUS=" + sanitize(text)).c_str());
                       }});
  asio::signal_set signals(io, SIGTERM, SIGINT);
  // Exit at once instead of waiting for a database that may hang. A running transaction ends on its
  // own, and the broker resends all unacknowledged messages.
  signals.async_wait([](const asio::error_code&, int) {
    log(SD_INFO, "Stopped.");
    std::_Exit(0);
  });
  service.start();
  io.run();
  return 0;
}

int run(int argc, char** argv) {
  std::string path(kConfig);
  std::string_view action;
  bool verbose = false;
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    constexpr std::string_view kPath = "--config=";
    if (word.starts_with(kPath)) {
      path = word.substr(kPath.size());
    } else if (word == "--verbose") {
      verbose = true;
    } else if (action.empty() && (word == "--check-config" || word == "--print-schema" ||
                                  word == "--version" || word == "--help")) {
      action = word;
    } else {
      return fail(fmt::format("'{}' is not expected; try --help", word));
    }
  }
  if (verbose && action != "--version") return fail("--verbose needs --version");
  if (action == "--help") return std::fputs(kHelp.data(), stdout) < 0 ? 1 : 0;
  if (action == "--version") {
    const char* const components = verbose ? kComponents : "";
    return std::printf("tandemq-sink-postgresql %s\n%s", kVersion.data(), components) < 0 ? 1 : 0;
  }
  const auto text = read_text_file(path);
  if (!text) return fail(text.error().text);
  const auto settings = parse_sink_settings(*text, path);
  if (!settings) return fail(settings.error().text);
  if (action == "--check-config") {
    if (settings->broker_tls)
      if (const auto tls = make_broker_tls(*settings); !tls) return fail(tls.error().text);
    return std::puts("The configuration is valid.") < 0 ? 1 : 0;
  }
  if (action == "--print-schema") {
    const std::string schema = create_statement(settings->table) +
                               create_refused_statement(refused_table(settings->table));
    return std::fputs(schema.c_str(), stdout) < 0 ? 1 : 0;
  }
  return serve(*settings);
}

}  // namespace
}  // namespace tandemq

int main(int argc, char** argv) {
  try {
    return tandemq::run(argc, argv);
  } catch (const std::exception& error) {  // Out of memory, or thrown by a library.
    return tandemq::fail(error.what());
  }
}
