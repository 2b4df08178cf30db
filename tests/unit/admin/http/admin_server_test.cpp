// The server and the client of tandemqctl, over a real socket in a directory of its own.
#include "admin/http/admin_server.hpp"

#include "admin/commands/command.hpp"
#include "cli/client.hpp"

#include <atomic>
#include <cstdio>
#include <fstream>
#include <future>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

using namespace tandemq;
using Cause = Error::Cause;

namespace {

class Directory {
 public:
  Directory() { REQUIRE(mkdtemp(path_.data()) != nullptr); }
  ~Directory() {
    unlink(socket().c_str());
    rmdir(path_.c_str());
  }
  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;
  [[nodiscard]] std::string socket() const { return path_ + "/admin.sock"; }

 private:
  std::string path_ = "/tmp/tandemq-admin-XXXXXX";
};

// Every command, answering with what it was asked.
CommandHandlers echoes() {
  CommandHandlers handlers;
  for (const Command& command : commands()) {
    if (command.response == Command::Response::record) {
      handlers.records[std::string(command.name)] = [](const Json& arguments) -> Result<Json> {
        return arguments;
      };
    } else {
      handlers.rows[std::string(command.name)] = [](const Json& arguments) -> Result<RowSource> {
        return RowSource([arguments](std::vector<Json>& rows) {
          rows = {arguments, Json{{"n", 2}}};
          return false;
        });
      };
    }
  }
  return handlers;
}

struct Answer {
  std::vector<std::string> lines;
  std::optional<Error> failure;
};

Answer run(const Directory& directory, std::string_view command, const Json& arguments,
           std::size_t lines_max = SIZE_MAX) {
  Answer answer;
  const auto done =
      AdminClient(directory.socket()).run(command, arguments, false, [&](std::string_view line) {
        answer.lines.emplace_back(line);
        return answer.lines.size() < lines_max;
      });
  if (!done) answer.failure = done.error();
  return answer;
}

// A socket file that nobody listens on, as a process that was killed leaves it.
void leave_stale_socket(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
  REQUIRE(bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  close(fd);
}

}  // namespace

TEST_CASE("a record comes as one line, rows as a line each") {
  const Directory directory;
  AdminSocket socket(directory.socket());
  AdminServer server(socket, echoes());
  REQUIRE(server.start().has_value());
  CHECK(run(directory, "clients show", {{"client", "a"}}).lines ==
        std::vector<std::string>{"{\"client\":\"a\"}"});
  CHECK(run(directory, "clients list", {{"limit", 5U}}).lines ==
        std::vector<std::string>{"{\"limit\":5}", "{\"n\":2}"});
}

TEST_CASE("only the owner and the group may use the socket") {
  const Directory directory;
  AdminSocket socket(directory.socket());
  AdminServer server(socket, echoes());
  REQUIRE(server.start().has_value());
  struct stat status = {};
  REQUIRE(stat(directory.socket().c_str(), &status) == 0);
  CHECK((status.st_mode & 0777) == 0660);
}

TEST_CASE("every call is told with its process, what it wanted and what came of it") {
  const Directory directory;
  CommandHandlers handlers = echoes();
  handlers.records["clients kick"] = [](const Json&) -> Result<Json> { return failure("No."); };
  std::mutex mutex;
  std::vector<AdminCall> calls;
  AdminSocket socket(directory.socket());
  AdminServer server(socket, std::move(handlers), [&](AdminCall&& call) {
    const std::lock_guard lock(mutex);
    calls.push_back(std::move(call));
  });
  REQUIRE(server.start().has_value());
  run(directory, "publish", {{"topic", "t"}, {"payload", "secret"}});
  run(directory, "clients kick", {{"client", "a"}});
  run(directory, "clients list", Json::object());
  run(directory, "clients dance", Json::object());
  server.stop();
  REQUIRE(calls.size() == 4);
  for (const AdminCall& call : calls) {
    REQUIRE(call.peer);
    CHECK(call.peer->uid == getuid());
    CHECK(call.peer->pid == getpid());
  }
  CHECK(json_text(calls[0].arguments) == R"({"topic":"t","payload_size":6})");
  CHECK(calls[0].error.empty());
  CHECK(calls[1].command == "clients kick");
  CHECK(calls[1].error == "No.");
  CHECK(calls[2].error.empty());
  CHECK(calls[3].command == "(unknown)");
  CHECK_FALSE(calls[3].error.empty());
}

TEST_CASE("what is wrong with a command is told by its kind and a sentence") {
  const Directory directory;
  CommandHandlers handlers = echoes();
  handlers.records["clients kick"] = [](const Json&) -> Result<Json> {
    return failure("No client 'a' is connected.");
  };
  AdminSocket socket(directory.socket());
  AdminServer server(socket, std::move(handlers));
  REQUIRE(server.start().has_value());
  const auto refused = run(directory, "clients kick", {{"client", "a"}});
  REQUIRE(refused.failure);
  CHECK(refused.failure->cause == Cause::other);
  CHECK(refused.failure->text == "No client 'a' is connected.");
  const auto unknown = run(directory, "clients dance", Json::object());
  REQUIRE(unknown.failure);
  CHECK(unknown.failure->cause == Cause::usage);
  CHECK(unknown.failure->text == "Unknown command '/v1/clients/dance'.");
  const auto missing = run(directory, "clients kick", Json::object());
  REQUIRE(missing.failure);
  CHECK(missing.failure->cause == Cause::usage);
  CHECK(missing.failure->text == "'clients kick' needs CLIENT.");
}

TEST_CASE("without a broker the client says so") {
  const Directory directory;
  const auto answer = run(directory, "status", Json::object());
  REQUIRE(answer.failure);
  CHECK(answer.failure->cause == Cause::no_broker);
  CHECK(answer.failure->text.find("Is tandemqd running?") != std::string::npos);
}

TEST_CASE("a socket that was left behind is replaced, one in use is not, nor a file") {
  const Directory directory;
  leave_stale_socket(directory.socket());
  {
    AdminSocket socket(directory.socket());
    AdminServer server(socket, echoes());
    REQUIRE(server.start().has_value());
    AdminSocket same(directory.socket());
    AdminServer second(same, echoes());
    const auto started = second.start();
    REQUIRE_FALSE(started.has_value());
    CHECK(started.error().text.find("another process listens on") != std::string::npos);
    CHECK(run(directory, "status", Json::object()).lines.size() == 1);
  }
  CHECK(access(directory.socket().c_str(), F_OK) != 0);
  std::ofstream(directory.socket()) << "precious";
  AdminSocket file(directory.socket());
  AdminServer third(file, echoes());
  CHECK_FALSE(third.start().has_value());
  CHECK(access(directory.socket().c_str(), F_OK) == 0);
}

TEST_CASE("a command waits for the next server, and is not run if its sender has given up") {
  const Directory directory;
  AdminSocket socket(directory.socket());
  REQUIRE(AdminServer(socket, echoes()).start().has_value());
  const AdminClient impatient(directory.socket(), 10ms);
  CHECK_FALSE(impatient.ask("clients kick", {{"client", "a"}}).has_value());
  auto waiting =
      std::async(std::launch::async, [&] { return run(directory, "status", Json::object()); });
  CHECK(waiting.wait_for(50ms) == std::future_status::timeout);

  std::atomic<int> calls = 0;
  AdminServer next(socket, echoes(), [&](AdminCall&&) { ++calls; });
  REQUIRE(next.start().has_value());
  CHECK(waiting.get().lines.size() == 1);
  next.stop();
  CHECK(calls == 1);
}

TEST_CASE("the next server creates the socket again if it was deleted") {
  const Directory directory;
  AdminSocket socket(directory.socket());
  REQUIRE(AdminServer(socket, echoes()).start().has_value());
  REQUIRE(unlink(directory.socket().c_str()) == 0);
  AdminServer next(socket, echoes());
  REQUIRE(next.start().has_value());
  CHECK(run(directory, "status", Json::object()).lines.size() == 1);
}

TEST_CASE("a stream ends when its client goes, and its source is destroyed") {
  const Directory directory;
  std::promise<void> destroyed;
  auto gone = destroyed.get_future();
  CommandHandlers handlers = echoes();
  handlers.rows["subscribe"] = [&](const Json&) -> Result<RowSource> {
    const auto guard = std::shared_ptr<void>(nullptr, [&](void*) { destroyed.set_value(); });
    return RowSource([guard](std::vector<Json>& rows) {
      rows.push_back(Json{{"n", 1}});
      return true;
    });
  };
  AdminSocket socket(directory.socket());
  AdminServer server(socket, std::move(handlers));
  REQUIRE(server.start().has_value());
  CHECK(run(directory, "subscribe", {{"filter", {"#"}}}, 3).lines.size() == 3);
  CHECK(gone.wait_for(30s) == std::future_status::ready);
}

TEST_CASE("an exception in a stream fails only its request, and frees its place") {
  const Directory directory;
  CommandHandlers handlers = echoes();
  handlers.rows["clients list"] = [](const Json& arguments) -> Result<RowSource> {
    const std::vector<Json> all(arguments.value("limit", std::size_t{0}), Json::object());
    return RowSource([all, next = std::size_t{0}](std::vector<Json>& rows) mutable {
      rows.push_back(all.at(next++));  // Raises std::out_of_range after the last row.
      return true;
    });
  };
  AdminSocket socket(directory.socket());
  AdminServer server(socket, std::move(handlers));
  REQUIRE(server.start().has_value());
  for (std::size_t count = 0; count < 20; ++count) {  // More than the server has threads.
    const Answer answer = run(directory, "clients list", {{"limit", count}});
    CHECK(answer.lines.size() == count);
    CHECK(answer.failure.has_value());
  }
}

TEST_CASE("a command whose handler raises an exception is reported for the audit trail") {
  const Directory directory;
  CommandHandlers handlers = echoes();
  handlers.records["clients kick"] = nullptr;  // A call raises std::bad_function_call.
  handlers.rows["clients list"] = nullptr;
  std::mutex mutex;
  std::vector<AdminCall> calls;
  AdminSocket socket(directory.socket());
  AdminServer server(socket, std::move(handlers), [&](AdminCall&& call) {
    const std::scoped_lock lock(mutex);
    calls.push_back(std::move(call));
  });
  REQUIRE(server.start().has_value());
  CHECK(run(directory, "clients kick", {{"client", "a"}}).failure.has_value());
  CHECK(run(directory, "clients list", Json::object()).failure.has_value());
  const std::scoped_lock lock(mutex);
  REQUIRE(calls.size() == 2);
  CHECK(calls[0].command == "clients kick");
  CHECK(text_of(calls[0].arguments, "client") == "a");
  CHECK(calls[1].command == "clients list");
  for (const AdminCall& call : calls) CHECK(call.error.starts_with("The request failed"));
}

TEST_CASE("stopping the server ends streams that have no end") {
  const Directory directory;
  CommandHandlers handlers = echoes();
  std::promise<void> began;
  std::atomic<bool> first{true};
  handlers.rows["subscribe"] = [&](const Json&) -> Result<RowSource> {
    return RowSource([&](std::vector<Json>&) {
      if (first.exchange(false)) began.set_value();
      std::this_thread::yield();
      return true;
    });
  };
  AdminSocket socket(directory.socket());
  AdminServer server(socket, std::move(handlers));
  REQUIRE(server.start().has_value());
  std::thread client([&] { CHECK(run(directory, "subscribe", {{"filter", {"#"}}}).failure); });
  began.get_future().wait();
  server.stop();
  client.join();
}

TEST_CASE("streams leave room for other commands, and too many are refused") {
  const Directory directory;
  CommandHandlers handlers = echoes();
  std::atomic<int> running{0};
  std::atomic<bool> over{false};
  handlers.rows["subscribe"] = [&](const Json&) -> Result<RowSource> {
    ++running;
    return RowSource([&](std::vector<Json>&) {
      std::this_thread::yield();
      return !over.load();
    });
  };
  AdminSocket socket(directory.socket());
  AdminServer server(socket, std::move(handlers));
  REQUIRE(server.start().has_value());
  constexpr int kMost = 12;
  std::vector<std::thread> clients;
  for (int i = 0; i < kMost; ++i)
    clients.emplace_back([&] { run(directory, "subscribe", {{"filter", {"#"}}}); });
  while (running < kMost) std::this_thread::yield();
  const auto refused = run(directory, "subscribe", {{"filter", {"#"}}});
  REQUIRE(refused.failure);
  CHECK(refused.failure->text == "12 lists and streams are open already.");
  CHECK(run(directory, "status", Json::object()).lines.size() == 1);
  over = true;
  for (std::thread& client : clients) client.join();
}
