#include "failover/vip/vip_command.hpp"

#include "tests/unit/storage/store/samples.hpp"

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
                       CHECK(end.succeeded());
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
    CHECK_FALSE(end.succeeded());
    ends.push_back(end.description + ": " + end.output);
  });
  command.run(Verb::take);
  command.run(Verb::release);
  io.run();
  REQUIRE(ends.size() == 2);
  CHECK(ends[0] == "it ended with exit code 1: fail take 192.0.2.10\n");
  CHECK(ends[1] == "it ended with exit code 1: fail release 192.0.2.10\n");
}

TEST_CASE("a scheduled run takes place unless another run is requested first") {
  const TempDirectory directory;
  asio::io_context io;
  std::vector<Verb> done;
  VipCommand command(io, script_in(directory), {"192.0.2.10"}, [&](Verb verb, const CommandExit&) {
    done.push_back(verb);
    if (verb == Verb::release) command.schedule(Verb::check, 1ms);
  });
  command.schedule(Verb::take, 1ms);
  command.run(Verb::release);
  io.run();
  CHECK(done == std::vector<Verb>{Verb::release, Verb::check});
}

TEST_CASE("a take does not wait for a check that hangs") {
  const TempDirectory directory;
  const std::vector<std::string> words = script_in(directory);
  std::ofstream(words[0]) << "#!/bin/sh\n[ $1 = take ] || exec sleep 1000\n";
  asio::io_context io;
  std::vector<Verb> done;
  VipCommand command(io, words, {"192.0.2.10"},
                     [&](Verb verb, const CommandExit&) { done.push_back(verb); });
  command.run(Verb::check);
  command.run(Verb::take);
  io.run();
  CHECK(done == std::vector<Verb>{Verb::take});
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
