// tandemq-sink-postgresql writes the messages of the local broker to a PostgreSQL table. It exits
// with status 0 after a signal or a completed option, and 1 if the configuration is invalid.
#include "base/components.hpp"
#include "base/fmt.hpp"
#include "base/version.hpp"
#include "config/text_files.hpp"
#include "sink/postgresql/postgresql_settings.hpp"
#include "sink/postgresql/sink_columns.hpp"
#include "sink/postgresql/sink_service.hpp"
#include "sink/sink_link.hpp"
#include "sink/sink_process.hpp"

#include <string>
#include <string_view>

#include <asio/io_context.hpp>

namespace tandemq {
namespace {

constexpr std::string_view kProgram = "tandemq-sink-postgresql";
constexpr std::string_view kConfig = "/etc/tandemq/sink-postgresql.conf";
constexpr std::string_view kHelp =
    "Usage: tandemq-sink-postgresql [--config=FILE] [OPTION]\n"
    "Writes the messages of the local tandemq broker to a PostgreSQL table.\n\n"
    "  --config=FILE   read the settings from FILE, not from /etc/tandemq/sink-postgresql.conf\n"
    "  --check-config  check the settings; exit with status 1 on an error\n"
    "  --print-schema  print the SQL that creates the tables\n"
    "  --version       print the version; with --verbose, also the libraries and their licences\n"
    "  --help          print this help\n";

Result<int> run(int argc, char** argv) {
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
      return failure("'{}' is not expected; try --help", word);
    }
  }
  if (verbose && action != "--version") return failure("--verbose needs --version");
  if (action == "--help") return sink_print(kHelp);
  if (action == "--version")
    return sink_print(fmt::format("{} {}\n{}", kProgram, kVersion, verbose ? kComponents : ""));
  const TRY(text, read_text_file(path));
  const TRY(settings, parse_postgresql_settings(*text, path));
  if (action == "--check-config") {
    if (const auto tls = make_broker_tls(settings->session); !tls)
      return tl::unexpected(tls.error());
    return sink_print("The configuration is valid.\n");
  }
  if (action == "--print-schema")
    return sink_print(create_statement(settings->table) +
                      create_refused_statement(refused_table(settings->table)));
  asio::io_context io;
  SinkService service(io, *settings);
  service.start();
  run_sink(io);
}

}  // namespace
}  // namespace tandemq

int main(int argc, char** argv) {
  return tandemq::sink_main(tandemq::kProgram, tandemq::run, argc, argv);
}
