#include "failover/vip/vip_command.hpp"

#include "tests/store/samples.hpp"

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

using Verb = VipCommand::Verb;
using tests::TempDirectory;

// A script that says what it was told; told to fail, it fails.
std::vector<std::string> script_in(const TempDirectory& directory) {
  const std::string path = directory.path() + "/move";
  std::ofstream(path) << "#!/bin/sh\necho \"$@\"\n[ \"$1\" != fail ]\n";
  fs::permissions(path, fs::perms::owner_all);
  return {path};
}

}  // namespace

TEST_CASE("vip.command is told take or release, and the address") {
  const TempDirectory directory;
  asio::io_context io;
  std::vector<std::string> said;
  VipCommand command(io, script_in(directory), {"192.0.2.10"},
                     [&](Verb verb, const CommandExit& end) {
                       CHECK(end.succeeded);
                       said.push_back(std::string(name_of(verb)) + ": " + end.output);
                       if (verb == Verb::take) command.run(Verb::release);
                     });
  command.run(Verb::take);
  CHECK(command.is_busy());
  io.run();
  CHECK_FALSE(command.is_busy());
  CHECK(said ==
        std::vector<std::string>{"take: take 192.0.2.10\n", "release: release 192.0.2.10\n"});
}

TEST_CASE("what is asked for while vip.command runs comes after it, and only the last of it") {
  const TempDirectory directory;
  asio::io_context io;
  std::vector<Verb> done;
  std::vector<bool> busy;
  VipCommand command(io, script_in(directory), {"192.0.2.10"}, [&](Verb verb, const CommandExit&) {
    done.push_back(verb);
    busy.push_back(command.is_busy());
  });
  command.run(Verb::take);
  command.run(Verb::release);
  command.run(Verb::take);
  command.run(Verb::release);
  io.run();
  CHECK(done == std::vector<Verb>{Verb::take, Verb::release});
  CHECK(busy == std::vector<bool>{true, false});
}

TEST_CASE("a vip.command that fails is told, and the next one runs all the same") {
  const TempDirectory directory;
  asio::io_context io;
  std::vector<std::string> words = script_in(directory);
  words.emplace_back("fail");
  std::vector<std::string> ends;
  VipCommand command(io, words, {"192.0.2.10"}, [&](Verb, const CommandExit& end) {
    CHECK_FALSE(end.succeeded);
    ends.push_back(end.description + ": " + end.output);
  });
  command.run(Verb::take);
  command.run(Verb::release);
  io.run();
  REQUIRE(ends.size() == 2);
  CHECK(ends[0] == "it ended with exit code 1: fail take 192.0.2.10\n");
  CHECK(ends[1] == "it ended with exit code 1: fail release 192.0.2.10\n");
}

TEST_CASE("a take that fails is repeated until it succeeds") {
  const TempDirectory directory;
  const std::vector<std::string> words = script_in(directory);
  std::ofstream(words[0]) << "#!/bin/sh\necho >> \"$0.runs\"\n[ $(wc -l < \"$0.runs\") = 3 ]\n";
  asio::io_context io;
  std::vector<bool> results;
  VipCommand command(io, words, {"192.0.2.10"},
                     [&](Verb, const CommandExit& end) { results.push_back(end.succeeded); });
  command.run(Verb::take);
  io.run();
  CHECK(results == std::vector<bool>{false, false, true});
}

TEST_CASE("a release ends the repeats of a take, and is not repeated itself") {
  const TempDirectory directory;
  std::vector<std::string> words = script_in(directory);
  words.emplace_back("fail");
  asio::io_context io;
  std::vector<Verb> done;
  VipCommand command(io, words, {"192.0.2.10"}, [&](Verb verb, const CommandExit&) {
    done.push_back(verb);
    if (done.size() == 2) command.run(Verb::release);
  });
  command.run(Verb::take);
  io.run();
  CHECK(done == std::vector<Verb>{Verb::take, Verb::take, Verb::release});
}

TEST_CASE("who hears of the end of vip.command may let go of it") {
  const TempDirectory directory;
  asio::io_context io;
  std::unique_ptr<VipCommand> command;
  int ends = 0;
  command =
      std::make_unique<VipCommand>(io, script_in(directory), std::vector<std::string>{"192.0.2.10"},
                                   [&](Verb, const CommandExit&) {
                                     ++ends;
                                     command.reset();
                                   });
  command->run(Verb::take);
  command->run(Verb::release);
  io.run();
  CHECK(ends == 1);
}

}  // namespace tandemq
