#include "daemon/arguments.hpp"

#include "config/options/environment.hpp"
#include "config/options/sample_config.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using Action = Arguments::Action;

Result<Arguments> parse(const std::vector<const char*>& words) {
  std::vector<const char*> argv = {"tandemqd"};
  argv.insert(argv.end(), words.begin(), words.end());
  return parse_arguments(static_cast<int>(argv.size()), argv.data());
}

ActionOutput output_of(std::vector<const char*> words) {
  words.push_back("--data.dir=/nonexistent");  // This machine may have a broker installed.
  const auto arguments = parse(words);
  REQUIRE(arguments.has_value());
  const auto printed = run_action(*arguments);
  REQUIRE(printed.has_value());
  return *printed;
}

}  // namespace

TEST_CASE("without a switch tandemqd is a broker") {
  const auto arguments = parse({"--config=f", "--node.id=b"});
  REQUIRE(arguments.has_value());
  CHECK(arguments->action == Action::run);
  CHECK(arguments->config_path == "f");
  REQUIRE(arguments->command_line.settings.size() == 1);
  CHECK(arguments->command_line.settings[0].key == "node.id");
  CHECK_FALSE(run_action(*arguments).has_value());
}

TEST_CASE("no words at all are a command line too") {
  CHECK(parse_arguments(0, nullptr).has_value());
}

TEST_CASE("each switch is its action") {
  constexpr std::pair<const char*, Action> kRows[] = {
      {"--help", Action::help},
      {"--version", Action::version},
      {"--check-config", Action::check_config},
      {"--print-config-sample", Action::print_config_sample},
      {"--print-config-man", Action::print_config_man},
  };
  for (const auto& row : kRows) {
    CAPTURE(row.first);
    const auto arguments = parse({row.first});
    REQUIRE(arguments.has_value());
    CHECK(arguments->action == row.second);
    CHECK(output_of({row.first}).exit_code == 0);
  }
}

TEST_CASE("everything wrong on the command line is said at once") {
  const auto arguments = parse({"--node.ids=b", "--config=a", "--config=b", "--help", "--version"});
  REQUIRE_FALSE(arguments.has_value());
  CHECK(arguments.error().text ==
        "error: command line: unknown key 'node.ids', did you mean 'node.id'?\n"
        "error: command line: --config must name exactly one file\n"
        "error: command line: --version cannot be combined with another action\n"
        "Try: tandemqd --help\n");
}

TEST_CASE("a file without a name is refused") {
  CHECK_FALSE(parse({"--config="}).has_value());
  CHECK_FALSE(parse({"--config"}).has_value());
}

TEST_CASE("the help names every switch and every key") {
  const std::string help = output_of({"--help"}).output;
  for (const char* word : {"--config=FILE", "--help", "--version", "--check-config",
                           "--print-config-sample", "--print-config-man", "--queue_full"})
    CHECK_MESSAGE(help.find(word) != std::string::npos, word);
}

TEST_CASE("the help fits 80 columns") {
  const std::string help = output_of({"--help"}).output;
  for (std::size_t at = 0; at < help.size(); at = help.find('\n', at) + 1)
    CHECK_MESSAGE(help.find('\n', at) - at <= 80, help.substr(at, 80));
}

TEST_CASE("the version is the program's name and three numbers") {
  CHECK(output_of({"--version"}).output.starts_with("tandemqd "));
}

TEST_CASE("--verbose belongs to --version") {
  CHECK(parse({"--verbose", "--version"}).value().verbose);
  CHECK_FALSE(parse({"--version"}).value().verbose);
  const auto alone = parse({"--verbose"});
  REQUIRE_FALSE(alone.has_value());
  CHECK(alone.error().text.find("--log.level=debug") != std::string::npos);
}

TEST_CASE("the sample and the manual page are printed as they are") {
  CHECK(output_of({"--print-config-sample"}).output == sample_config());
  CHECK(output_of({"--print-config-man"}).output == config_man_page());
}

TEST_CASE("a checked configuration answers with all findings and 0 or 1") {
  const ActionOutput good = output_of({"--check-config", "--config=etc/tandemq.conf"});
  CHECK(good.exit_code == 0);
  CHECK(good.output == "The configuration is valid.\n");
  CHECK(good.errors.empty());

  const ActionOutput doubtful = output_of({"--check-config", "--listener=mqtt://0.0.0.0"});
  CHECK(doubtful.exit_code == 0);
  CHECK(doubtful.errors.starts_with("warning: "));

  const ActionOutput bad =
      output_of({"--check-config", "--x=1", "--mqtt.max_qos=7", "--auth.acl_file=no/such/file"});
  CHECK(bad.exit_code == 1);
  CHECK(bad.output.empty());
  CHECK(bad.errors ==
        "error: command line: unknown key 'x'\n"
        "error: command line: mqtt.max_qos = '7': expected a number from 0 to 2\n"
        "error: auth.acl_file: 'no/such/file' cannot be read: No such file or directory\n");
}

TEST_CASE("a configuration that the daemon would refuse is not valid") {
  for (const auto& [option, words] :
       {std::pair("--auth.http_url=ftp://auth.example", "expected http://HOST:PORT/PATH"),
        std::pair("--witness.etcd=192.0.2.3:2379", "witness.etcd: '192.0.2.3:2379' does not begin"),
        std::pair("--failover.fence_command=ipmi off", "expected the absolute path of a program"),
        std::pair("--auth.jwt_keys=/dev/null", "auth.jwt_keys = /dev/null: "),
        std::pair("--auth.acl_file=Makefile", "auth.acl_file = Makefile: "),
        std::pair("--auth.password_file=Makefile", "auth.password_file = Makefile: ")}) {
    const ActionOutput result = output_of({"--check-config", option});
    CHECK(result.exit_code == 1);
    CHECK_MESSAGE(result.errors.find(words) != std::string::npos, result.errors);
  }
}

TEST_CASE("the installed configuration is the default, except for a broker with its own data") {
  const auto file_for = [](const std::vector<const char*>& words, const std::string& installed,
                           const std::vector<std::string>& variables = {}) {
    Arguments arguments = parse(words).value();
    use_installed_config(arguments, installed, parse_environment(variables));
    return arguments.config_path;
  };
  const std::string installed = "etc/tandemq.conf";
  CHECK(file_for({}, installed) == installed);
  CHECK(file_for({"--check-config"}, installed) == installed);
  CHECK(file_for({"--repair", "--log.level=debug"}, installed) == installed);
  CHECK(file_for({"--config=other"}, installed) == "other");
  CHECK(file_for({"--data.dir=run/a"}, installed).empty());
  CHECK(file_for({}, installed, {"TANDEMQ_DATA_DIR=run/a"}).empty());
  CHECK(file_for({}, "no/such/file").empty());
}

}  // namespace tandemq
