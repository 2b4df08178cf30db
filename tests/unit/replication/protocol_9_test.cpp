#include "replication/protocol_9.hpp"

#include "tests/unit/replication/sample_frames.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using namespace std::string_literals;

std::string written_as_9(const std::vector<Frame>& frames) {
  std::string bytes;
  Writer writer(bytes);
  Protocol9 protocol;
  for (const Frame& frame : frames) protocol.write(writer, frame);
  return bytes;
}

void expect_in_9(const std::vector<Frame>& frames, const std::string& bytes) {
  CHECK(written_as_9(frames) == bytes);
  CHECK((Protocol9::read(bytes) == frames));
}

}  // namespace

TEST_CASE("reports have the frames that version 9 has for them") {
  using enum Report::Kind;
  const std::string logouts = "\0\0\0\0\0\0\0\7\1\5"s;
  expect_in_9({Report{problems, "p"}}, "\x15\1p\0"s);
  expect_in_9({Report{visits, "v"}}, "\x15\0\1v"s);
  expect_in_9({Report{samples, "s"}}, "\x16\1s" + std::string(9, '\0'));
  expect_in_9({Report{console, logouts}}, "\x16\0"s + logouts);
  expect_in_9({Report{machine, "{}"}}, "\x18\2{}");
  CHECK(written_as_9({Report{crash, "c"}, Report{diverged, "d"}, Report{ports, "p"}}).empty());
  CHECK(written_as_9({Report{networks, "n"}}).empty());
  CHECK((Protocol9::read("\x15\1p\1v") ==
         std::vector<Frame>{Report{problems, "p"}, Report{visits, "v"}}));
}

TEST_CASE("version 9 has the rules, the address, the sinks and the backups among the settings") {
  const Readiness readiness{{"it is shutting down", Blocker::Kind::leaving},
                            {{"listener", "digest"}},
                            7,
                            NodeRules{FailoverPolicy::manual, 500, 2'000, true, false},
                            "192.0.2.1",
                            {{"$sink/kafka", "no topic"}}};
  std::string bytes;
  Writer writer(bytes);
  writer.u8(18);
  writer.varint_bytes("it is shutting down");
  writer.varint(5);
  for (const char* text :
       {"listener", "digest", "failover rules", "10manual 500 2000", "virtual addresses",
        "192.0.2.1", "problem of $sink/kafka", "no topic", "scheduled backups", "{}"})
    writer.varint_bytes(text);
  writer.u64(7);
  expect_in_9({Report{Report::Kind::backups, "{}"}, readiness}, bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK_FALSE(Protocol9::read(ByteView(bytes).substr(0, size)));
  CHECK_FALSE(Protocol9::read(bytes + "x"));
}

TEST_CASE("the rules and the kind of a blocker survive version 9, whatever the wording") {
  using enum Blocker::Kind;
  const auto passed = [](const Readiness& readiness) {
    return std::get<Readiness>(Protocol9::read(written_as_9({readiness})).value().at(0));
  };
  for (const Blocker::Kind kind : {other, leaving, carrier, gateway, unlisted, rules, vip})
    CHECK(passed({{"another wording", kind}}).blocker.kind == kind);
  CHECK_FALSE(passed({}).rules);
  for (const unsigned flags : {0U, 1U, 2U, 3U}) {
    const NodeRules ours{static_cast<FailoverPolicy>(flags + 1), 1, 2, flags % 2 == 1, flags > 1};
    CHECK((passed({{}, {}, 0, ours}).rules == ours));
  }
}

TEST_CASE("version 9 gets a Hello without its last field") {
  Hello hello;
  hello.acknowledged = 5;
  CHECK(written_as_9({hello}) == tests::bytes_of(Hello{}));
}

}  // namespace tandemq
