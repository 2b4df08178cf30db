#include "failover/external_command.hpp"

#include "tests/unit/storage/store/samples.hpp"

#include <fstream>
#include <memory>
#include <optional>
#include <string>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tandemq {
namespace {

using tests::TempDirectory;

constexpr Milliseconds kTimeout = 20s;

std::vector<std::string> shell(const std::string& script) {
  return {"/bin/sh", "-c", script};
}

CommandExit end_of(const std::vector<std::string>& words) {
  asio::io_context io;
  ExternalCommand command(io);
  std::optional<CommandExit> end;
  command.run(words, kTimeout, [&](const CommandExit& told) { end = told; });
  CHECK(command.is_running());
  io.run();
  CHECK_FALSE(command.is_running());
  REQUIRE(end.has_value());
  return *end;
}

}  // namespace

TEST_CASE("a command that ends with 0 has succeeded, and what it said is kept") {
  const CommandExit end = end_of(shell("echo out; echo err >&2"));
  CHECK(end.succeeded());
  CHECK(end.description == "it ended with exit code 0");
  CHECK(end.output == "out\nerr\n");
}

TEST_CASE("another exit code, a signal, and a program that is not there are failures") {
  const CommandExit code = end_of(shell("exit 3"));
  CHECK(code.code == 3);
  CHECK(code.description == "it ended with exit code 3");
  const CommandExit signal = end_of(shell("kill -9 $$"));
  CHECK_FALSE(signal.code.has_value());
  CHECK(signal.description == "it was ended by signal 9");
  const CommandExit nothing = end_of({"/nowhere/program"});
  CHECK_FALSE(nothing.succeeded());
  CHECK(nothing.description == "it could not be started: No such file or directory");
}

TEST_CASE("a command that takes too long is killed, and what it has started too") {
  const TempDirectory directory;
  const std::string pipe = directory.path() + "/pipe";
  REQUIRE(::mkfifo(pipe.c_str(), 0600) == 0);
  const int reader = ::open(pipe.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  asio::io_context io;
  ExternalCommand command(io);
  std::optional<CommandExit> end;
  // The child of the command outlasts the test, and holds the pipe open as long as it lives.
  command.run(shell("exec 3>" + pipe + "; (echo >&3; exec sleep 120) & wait"), 200ms,
              [&](const CommandExit& told) { end = told; });
  // The timeout can only strike once the loop runs, so wait for the child first.
  pollfd started{reader, POLLIN, 0};
  REQUIRE(::poll(&started, 1, static_cast<int>(kTimeout.count())) == 1);
  io.run();
  CHECK_FALSE(command.is_running());
  REQUIRE(end.has_value());
  CHECK_FALSE(end->succeeded());
  CHECK(end->description == "it did not end within 200 ms and was killed");
  pollfd hang_up{reader, 0, 0};
  CHECK(::poll(&hang_up, 1, static_cast<int>(kTimeout.count())) == 1);
  CHECK((hang_up.revents & POLLHUP) != 0);
  ::close(reader);
}

TEST_CASE("a command's words are handed over as they are, and no shell reads them") {
  const CommandExit end = end_of({"/bin/echo", "a b", "$HOME", "*"});
  CHECK(end.output == "a b $HOME *\n");
}

TEST_CASE("a command that says more than is kept is not held up") {
  const CommandExit end = end_of(shell("head -c 1000000 /dev/zero | tr '\\0' x; exit 7"));
  CHECK(end.description == "it ended with exit code 7");
  CHECK(end.output == std::string(ExternalCommand::kOutputBytesMax, 'x'));
}

TEST_CASE("a command gets none of our descriptors, an empty input and its own process group") {
  const int ours = ::open("/dev/null", O_RDONLY);  // Without O_CLOEXEC, as a library may.
  REQUIRE(ours > 2);
  const std::string leads_group =
      "read pid name state parent group rest </proc/self/stat; [ $group = $pid ] && echo leader";
  const CommandExit end = end_of(
      shell("[ -e /dev/fd/" + std::to_string(ours) + " ] && echo leaked; cat; " + leads_group));
  CHECK(end.output.find("leaked") == std::string::npos);
  CHECK(end.output.find("leader") != std::string::npos);
  ::close(ours);
}

TEST_CASE("nobody hears of a command that was cancelled, and it is gone") {
  asio::io_context io;
  auto command = std::make_unique<ExternalCommand>(io);
  bool told = false;
  command->run(shell("read x < /dev/zero"), kTimeout, [&](const CommandExit&) { told = true; });
  command->cancel();
  CHECK_FALSE(command->is_running());
  command->run(shell("read x < /dev/zero"), kTimeout, [&](const CommandExit&) { told = true; });
  command.reset();
  io.run();  // Returns when both processes have ended.
  CHECK_FALSE(told);
}

TEST_CASE("an io_context that goes before a command has ended takes it along") {
  bool told = false;
  asio::io_context io;
  ExternalCommand command(io);
  command.run(shell("read x < /dev/zero"), kTimeout, [&](const CommandExit&) { told = true; });
  CHECK_FALSE(told);
}

TEST_CASE("who hears of the end of a command may start the next or let go of it") {
  asio::io_context io;
  auto command = std::make_unique<ExternalCommand>(io);
  int ends = 0;
  command->run(shell("exit 0"), kTimeout, [&](const CommandExit&) {
    ++ends;
    command->run(shell("exit 1"), kTimeout, [&](const CommandExit&) {
      ++ends;
      command.reset();
    });
  });
  io.run();
  CHECK(ends == 2);
}

}  // namespace tandemq
