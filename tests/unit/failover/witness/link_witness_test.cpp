// LinkWitness, WitnessServer and WitnessStore together, on loopback.
#include "failover/witness/link_witness.hpp"

#include "base/os/files.hpp"
#include "failover/witness/witness_server.hpp"
#include "tests/unit/failover/witness/witness_contract.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <sys/resource.h>

namespace tandemq {
namespace {

using namespace tests::contract;

struct LinkFixture : WitnessDriver {
  LinkFixture() {
    give_key("east", {"secret"});
    start();
  }
  void start() {
    server.emplace(io, directory.path(), directory.path(),
                   [this](const LogLine& line) { log += line.text + "\n"; });
    REQUIRE(server->start(endpoint));
    endpoint = "127.0.0.1:" + std::to_string(server->port());
  }
  void give_key(const std::string& pair, const std::vector<std::string>& secrets) const {
    REQUIRE(replace_file(witness_key_path(directory.path(), pair), witness_key_text(secrets)));
  }
  std::unique_ptr<Witness> node(const std::string& pair = "east",
                                const std::vector<std::string>& secrets = {"secret"},
                                Milliseconds timeout = kTimeout) {
    return make_link_witness(
        io, {endpoint, pair}, [secrets] { return secrets; }, timeout);
  }
  WitnessEntry first_record() { return done(swap(*node(), 0, record_of("a", 1))); }

  tests::TempDirectory directory;
  const std::string file = directory.path() + "/witness/east.record";
  std::string endpoint = "127.0.0.1:0";
  std::string log;
  std::optional<WitnessServer> server;
};

}  // namespace

TEST_CASE("the built-in witness keeps the contract of a witness") {
  LinkFixture fixture;
  const auto a = fixture.node();
  const auto b = fixture.node();
  SUBCASE("swaps") {
    check_swaps(fixture, *a, *b);
  }
  SUBCASE("races") {
    check_races(fixture, *a, *b);
  }
  SUBCASE("removals") {
    check_removals(fixture, *a);
  }
}

TEST_CASE("a pair reaches only its own record at the built-in witness") {
  LinkFixture fixture;
  const WitnessEntry east = fixture.first_record();
  fixture.give_key("west", {"other"});
  const auto west = fixture.node("west", {"other"});
  CHECK(done(fixture.swap(*west, 0, record_of("c", 7))).record == record_of("c", 7));
  for (const char* const pair : {"east", "unknown", "./west"})
    CHECK(
        contains(why_of(fixture.read(*fixture.node(pair, {"other"}))), "does not accept the key"));
  CHECK(contains(fixture.log, "has not proved that it has the key of the pair east"));
  CHECK(done(fixture.read(*fixture.node())) == east);
}

TEST_CASE("the built-in witness works while the pair changes its secret") {
  LinkFixture fixture;
  const auto both = fixture.node("east", {"new", "secret"});
  CHECK(contains(why_of(fixture.read(*both)), "does not accept the key"));
  CHECK(done(fixture.read(*both)) == WitnessEntry{});
  fixture.give_key("east", {"new", "secret"});
  for (const char* const secret : {"new", "secret"})
    CHECK(done(fixture.read(*fixture.node("east", {secret}))) == WitnessEntry{});
}

TEST_CASE("a restarted witness has its record, and a reinstalled one repeats no revision") {
  LinkFixture fixture;
  const WitnessEntry before = fixture.first_record();
  fixture.server.reset();
  const auto node = fixture.node();
  CHECK(contains(why_of(fixture.read(*node)), "the connection is refused"));
  fixture.start();
  CHECK(done(fixture.read(*node)) == before);

  fixture.server.reset();
  std::filesystem::remove_all(fixture.directory.path() + "/witness");
  fixture.start();
  const WitnessEntry after = fixture.first_record();
  CHECK(conflict(fixture.swap(*fixture.node(), before.revision, record_of("b", 2))) == after);
}

TEST_CASE("the built-in witness reports a damaged record, and treats it as lost") {
  LinkFixture fixture;
  const WitnessEntry before = fixture.first_record();
  std::string bytes = read_file(fixture.file).value();
  bytes.replace(bytes.find("\"a\""), 3, "\"b\"");
  REQUIRE(replace_file(fixture.file, bytes));
  CHECK(conflict(fixture.swap(*fixture.node(), before.revision, record_of("b", 2))) ==
        WitnessEntry{});
  CHECK(contains(fixture.log, "east.record' is damaged"));
  CHECK(read_file(fixture.file + ".damaged") == bytes);
}

TEST_CASE("the built-in witness treats an unreadable record as lost, and tells the nodes") {
  LinkFixture fixture;
  fixture.first_record();
  std::filesystem::remove(fixture.file);
  std::filesystem::create_directory(fixture.file);
  const auto node = fixture.node();
  CHECK(done(fixture.read(*node)) == WitnessEntry{});
  CHECK(contains(fixture.log, "east.record' cannot be read"));
  CHECK(done(fixture.swap(*node, 0, record_of("a", 1))).record == record_of("a", 1));
  CHECK(contains(node->warning(), "Check its disk"));
}

TEST_CASE("the built-in witness keeps its record while it can open no file") {
  const tests::TempDirectory directory;
  WitnessStore store(directory.path(), [](const LogLine&) {});
  const auto revision = store.respond("east", {WitnessRequest::Kind::swap, 0, "text"}).revision;
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit none{0, before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &none) == 0);
  const WitnessResponse response = store.respond("east", {});
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  CHECK(response.kind == WitnessResponse::Kind::failed);
  store.probe();
  CHECK(store.respond("east", {}).revision == revision);
}

TEST_CASE("a built-in witness that cannot write refuses reads too, until its disk works") {
  LinkFixture fixture;
  const WitnessEntry before = fixture.first_record();
  const auto node = fixture.node();
  const std::vector<std::string> obstacles = {fixture.file + ".new",
                                              fixture.directory.path() + "/witness/probe.new"};
  for (const std::string& path : obstacles) std::filesystem::create_directory(path);
  CHECK(contains(why_of(fixture.swap(*node, before.revision, record_of("b", 2))),
                 "accepts no writes"));
  CHECK(contains(why_of(fixture.read(*node)), "accepts no writes"));
  for (const std::string& path : obstacles) std::filesystem::remove(path);
  fixture.run_until([&] { return contains(fixture.log, "accepts writes again"); });
  CHECK(done(fixture.read(*node)) == before);
}

TEST_CASE("the built-in witness reports a slow write with each response") {
  const tests::TempDirectory directory;
  int lines = 0;
  WitnessStore store(
      directory.path(), [&](const LogLine&) { ++lines; }, 0ms);
  CHECK(store.respond("east", {}).text.empty());
  store.probe();
  store.probe();
  CHECK(contains(store.respond("east", {}).text, "its disk is slow"));
  CHECK(lines == 1);
}

TEST_CASE("a request to a silent built-in witness ends as unknown") {
  LinkFixture fixture;
  std::vector<asio::ip::tcp::socket> sockets;
  PeerListener silent(fixture.io,
                      [&](asio::ip::tcp::socket socket) { sockets.push_back(std::move(socket)); });
  REQUIRE(silent.open("127.0.0.1:0"));
  fixture.endpoint = "127.0.0.1:" + std::to_string(silent.port());
  CHECK(contains(why_of(fixture.read(*fixture.node("east", {"secret"}, 100ms))), fixture.endpoint));
}

}  // namespace tandemq
