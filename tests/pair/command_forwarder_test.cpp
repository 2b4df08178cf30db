#include "pair/command_forwarder.hpp"

#include "pair/forwarded_commands.hpp"
#include "tests/replication/two_nodes.hpp"
#include "tests/sim/luck.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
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
    primary.start(std::move(handlers), [this](AdminCall&& call) { audited = std::move(call); });
    nodes.dialler.when_frame = [this](Frame&& frame) { standby.take(frame, nodes.dialler.link); };
    nodes.acceptor.when_frame = [this](Frame&& frame) {
      unsent_max = std::max(unsent_max, nodes.dialler.link->unsent_bytes());
      CHECK(primary.take(frame));
    };
    nodes.open();
    primary.connect(nodes.acceptor.link);
  }
  ~ForwardingPair() {
    nodes.io.stop();
    primary.stop();
  }

  void welcome() {
    Frame frame = Welcome{};
    CHECK_FALSE(standby.take(frame, nodes.dialler.link));
  }
  void begin(const char* command, Json arguments, AdminCall caller = {}) {
    answer.reset();
    standby.forward(command, std::move(arguments), std::move(caller),
                    [this](Result<Json> result) { answer = std::move(result); });
  }
  // The answer as text, or the error.
  std::string finish() {
    REQUIRE(nodes.run_until([this] { return answer.has_value(); }));
    return *answer ? json_text(**answer) : answer->error().text;
  }
  std::string run(const char* command, Json arguments = Json::object(), AdminCall caller = {}) {
    begin(command, std::move(arguments), std::move(caller));
    return finish();
  }

  tests::TwoNodes nodes;
  asio::executor_work_guard<asio::io_context::executor_type> running{nodes.io.get_executor()};
  std::optional<Result<Json>> answer;
  AdminCall audited;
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
  CHECK(pair.run("of tomorrow").starts_with("The primary does not take 'of tomorrow'"));
  CHECK(pair.run("backup stream").starts_with("The primary does not take 'backup stream'"));
  CHECK(pair.run("clients kick") == "'clients kick' needs CLIENT.");
  AdminCall browser;
  browser.console = "192.0.2.7:50123";
  CHECK(pair.run("bridge apply", {{"file", "f"}}, browser) ==
        "Run 'tandemqctl bridge apply' on the node instead.");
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
  CHECK_FALSE(pair.standby.forwarding().applies());
  CHECK(pair.run("clients list").starts_with("A follower at another site forwards no commands"));
}
