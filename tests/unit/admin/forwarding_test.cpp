#include "admin/forwarding.hpp"

#include "admin/commands/command.hpp"
#include "base/base64.hpp"
#include "tests/sim/seeded_random.hpp"
#include "tests/unit/replication/two_nodes.hpp"

#include <algorithm>
#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <doctest/doctest.h>

using namespace tandemq;

namespace {

// A standby and its primary on a real link, with one loop for both core threads.
struct ForwardingPair {
  explicit ForwardingPair(bool is_follower = false) : standby(nodes.io, is_follower) {
    CommandHandlers handlers;
    handlers.records["publish"] = [](const Json& arguments) -> Result<Json> {
      return Json{{"bytes", text_of(arguments, "payload").size()}};
    };
    handlers.records["clients kick"] = [](const Json&) { return failure("No such client."); };
    handlers.rows["clients list"] = [this](const Json&) -> Result<RowSource> {
      return [this, token = open_sources](std::vector<Json>& rows) {
        rows.push_back(Json{{"page", ++pages}});
        return pages != last_page;
      };
    };
    handlers.records["bridge pause"] = [](const Json& arguments) -> Result<Json> {
      return arguments.at("absent");  // Raises an exception.
    };
    handlers.rows["queue list"] = handlers.rows["clients list"];
    handlers.records["bridge delete"] = handlers.records["clients kick"];
    // Like the preview, this handler returns only a part of the record each time.
    handlers.records["clients show"] = [this](const Json&) -> Result<Json> {
      return Json{{"connected", true}, {"page", ++pages}};
    };
    const auto handler = forwarded_command_handler(
        std::move(handlers), [this](AdminCall&& call) { audited = std::move(call); });
    primary.start([this, handler](std::string_view request, const std::string& node,
                                  ForwardedCommands::PageSource& next) {
      requests += request.substr(0, 200);
      return handler(request, node, next);
    });
    nodes.dialler.when_frame = [this](Frame&& frame) {
      standby.on_frame(frame, nodes.dialler.link);
    };
    nodes.acceptor.when_frame = [this](Frame&& frame) {
      unsent_max = std::max(unsent_max, nodes.dialler.link->unsent_bytes());
      CHECK(primary.on_frame(frame));
    };
    nodes.open();
    primary.connect(nodes.acceptor.link);
  }
  ~ForwardingPair() {
    nodes.io.stop();
    if (answer.valid()) answer.wait();
    primary.stop();
  }

  void welcome() {
    Frame frame = Welcome{};
    CHECK_FALSE(standby.on_frame(frame, nodes.dialler.link));
  }
  // Returns the record or the rows as text, or the error.
  std::string forward(const char* name, const Json& arguments, const AdminCall& caller) {
    const Command* const command = find_command(name);
    if (command == nullptr || command->response == Command::Response::record) {
      const auto record = forwarding_through(standby).record(name, arguments, caller);
      return record ? json_text(*record) : record.error().text;
    }
    const auto rows = forward_for_all_rows(standby, name, arguments, caller);
    return rows ? json_text(Json(*rows)) : rows.error().text;
  }
  void begin(const char* command, Json arguments, AdminCall caller = {}) {
    answer = std::async(std::launch::async, &ForwardingPair::forward, this, command,
                        std::move(arguments), std::move(caller));
  }
  std::string finish() {
    REQUIRE(nodes.run_until([this] { return answer.wait_for(0s) == std::future_status::ready; }));
    return answer.get();
  }
  std::string run(const char* command, Json arguments = Json::object(), AdminCall caller = {}) {
    begin(command, std::move(arguments), std::move(caller));
    return finish();
  }

  tests::TwoNodes nodes;
  asio::executor_work_guard<asio::io_context::executor_type> running{nodes.io.get_executor()};
  std::future<std::string> answer;
  AdminCall audited;
  std::string requests;  // The beginning of each request that the primary has received.
  std::size_t unsent_max = 0;
  std::atomic<int> pages{0};
  int last_page = 3;
  std::shared_ptr<int> open_sources = std::make_shared<int>();
  CommandForwarder standby;
  ForwardedCommands primary{nodes.io};
};

}  // namespace

TEST_CASE("a standby gets the record, the rows or the error of its primary") {
  ForwardingPair pair;
  CHECK(pair.run("clients list").starts_with("The command was not run: it needs the primary"));
  pair.welcome();
  CHECK(pair.run("clients list") == R"([{"page":1},{"page":2},{"page":3}])");
  AdminCall caller;
  caller.peer = SocketPeer{1'000, 77};
  CHECK(pair.run("clients kick", {{"client", "c"}}, caller) == "No such client.");
  CHECK(pair.audited.forwarded_by == "a");
  CHECK(pair.audited.command == "clients kick");
  CHECK(pair.audited.error == "No such client.");
  CHECK(pair.audited.peer.value().uid == 1'000);
  CHECK(pair.audited.peer.value().pid == 77);
}

TEST_CASE("a primary audits a forwarded command whose handler raises an exception") {
  ForwardingPair pair;
  pair.welcome();
  CHECK(pair.run("bridge pause", {{"name", "west"}}) == std::string(kFailedOnPrimary));
  CHECK(pair.audited.command == "bridge pause");
  CHECK(pair.audited.error.starts_with("The request failed on the primary"));
}

TEST_CASE("a forwarded request of 64 MB never fills the link") {
  ForwardingPair pair;
  pair.welcome();
  const std::size_t size = (sim::kIsSanitized ? 2U : 64U) << 20U;  // JSON is slow there.
  CHECK(pair.run("publish", {{"topic", "t"}, {"payload", std::string(size, 'x')}}) ==
        json_text(Json{{"bytes", size}}));
  CHECK(pair.unsent_max < CommandParts::kWindowBytes + CommandPart::kBytesMax);
  CHECK(pair.audited.arguments.at("payload_size") == size);
}

TEST_CASE("a primary checks the command, its arguments and the rights of a console again") {
  ForwardingPair pair;
  pair.welcome();
  CHECK(pair.run("of tomorrow").starts_with("The primary does not accept 'of tomorrow'"));
  CHECK(pair.run("backup stream").starts_with("The primary does not accept 'backup stream'"));
  CHECK(pair.run("clients kick") == "'clients kick' needs CLIENT.");
  AdminCall browser;
  browser.console = "192.0.2.7:50123";
  browser.role = ConsoleRole::admin;
  CHECK(pair.run("config commit", Json::object(), browser) ==
        "Run 'tandemqctl config commit' on the node instead.");
  browser.role = ConsoleRole::viewer;
  CHECK(pair.run("clients kick", {{"client", "c"}}, browser) ==
        "'clients kick' needs the role operator, and yours is viewer.");
}

TEST_CASE("the end of the link ends a forwarded stream on both nodes") {
  ForwardingPair pair;
  pair.welcome();
  pair.last_page = 0;
  pair.begin("clients list", Json::object());
  REQUIRE(pair.nodes.run_until([&] { return pair.pages > 2; }));
  pair.standby.disconnect();
  pair.primary.disconnect();
  CHECK(pair.finish().find("its outcome is unknown") != std::string::npos);
  CHECK(pair.nodes.run_until([&] { return pair.open_sources.use_count() == 1; }));
}

TEST_CASE("a follower at another site forwards nothing") {
  ForwardingPair pair(true);
  pair.welcome();
  CHECK_FALSE(forwarding_through(pair.standby).applies());
  CHECK(pair.run("clients list").starts_with("A follower at another site forwards no commands"));
}

TEST_CASE("a forced command reaches a primary whose command has no such argument") {
  ForwardingPair pair;
  pair.welcome();
  CHECK(pair.run("clients kick", {{"client", "c"}, {"force", true}}) == "No such client.");
  CHECK(pair.run("clients list", {{"force", true}}) == R"([{"page":1},{"page":2},{"page":3}])");
  CHECK(pair.run("clients kick", {{"client", "c"}, {"force", true}, {"dry_run", true}}) ==
        "'clients kick' has no argument 'dry_run'.");
}

TEST_CASE("requests between the nodes keep the names of the preview, and its roles") {
  ForwardingPair pair;
  pair.welcome();
  pair.run("queue list", {{"limit", 5U}});
  CHECK(json_text(pair.audited.arguments) == R"({"limit":5})");
  CHECK(pair.run("clients show", {{"client", "c"}}) == R"({"connected":true,"page":6})");
  CHECK(pair.run("bridge delete", {{"name", "west"}}) == "No such client.");
  CHECK(pair.audited.command == "bridge delete");
  AdminCall viewer;
  viewer.role = ConsoleRole::viewer;
  for (const char* command : {"bridge delete", "token add", "token delete", "trace"})
    CHECK(pair.run(command, Json::object(), viewer).find("needs the role") != std::string::npos);
  for (const std::string old : {"top", "sessions show", "queue show", "clients show",
                                "bridge remove", "token create", "token revoke", "trace start"})
    CHECK_MESSAGE(pair.requests.find('"' + old + '"') != std::string::npos, old);
}

TEST_CASE("a standby recognises an import with a hash that the preview takes for a password") {
  const auto expect = [](const char* password, bool is_newer) {
    const std::string text = std::string("# eve:$2b$04$x\nbob:plain\nann:") + password;
    const Json plain{{"text", text}};
    const Json encoded{{"text_base64", encode_base64(text)}};
    CHECK(imports_newer_hash("passwd import", plain) == is_newer);
    CHECK(imports_newer_hash("passwd import", encoded) == is_newer);
    CHECK_FALSE(imports_newer_hash("bridge set", plain));
  };
  for (const char* const hash : {"$2a$04$x", "$2b$04$x", "$2y$04$x", "PBKDF2$sha256$1$x$y"})
    expect(hash, true);
  for (const char* const other : {"", "a$2b$", "$6$x$y", "$7$1$x$y", "$argon2id$v=19"})
    expect(other, false);
}
