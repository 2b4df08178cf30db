#include "pair/settings_push.hpp"

#include "replication/channel.hpp"

#include <optional>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

struct Node {
  asio::io_context io;
  PushedFiles own;
  PushedFiles taken;
  Result<void> kept;
  SettingsPush push{io,
                    {[this] { return own; },
                     [this](const PushedFiles& files) {
                       taken = files;
                       return kept;
                     },
                     [](const SettingsPush::Answered& answer) {
                       answer(std::vector<std::string>{"limits.max_inflight"});
                     }}};
  std::optional<SettingsPush::Answer> answered;

  void begin(PushedFiles files) {
    own = std::move(files);
    push.begin([this](const SettingsPush::Answer& end) { answered = end; });
    await();
  }
  // Until the other thread has nothing to do any more.
  void await() {
    io.restart();
    io.run();
  }
};

std::size_t size_of(const std::vector<Frame>& frames) {
  std::size_t bytes = 0;
  for (const Frame& frame : frames)
    for (const auto& file : std::get<SettingsPart>(frame).files) bytes += file.second.size();
  return bytes;
}

void pass(Node& from, Node& to, std::size_t unsent_bytes = 0) {
  for (const Frame& frame : from.push.due(kProtocolNewest, unsent_bytes))
    REQUIRE(to.push.take(frame));
  to.await();
}

}  // namespace

TEST_CASE("settings and their files arrive whole, and the answer comes back") {
  Node a;
  Node b;
  const PushedFiles files = {
      {"auth.password_file", std::string(700'000, 'p')}, {"empty", ""}, {"settings", "a = b\n"}};
  a.begin(files);
  SUBCASE("taken") {}
  SUBCASE("refused") {
    b.kept = failure("a rule is wrong");
  }
  while (b.taken.empty()) pass(a, b);
  CHECK((b.taken == files));
  CHECK_FALSE(a.answered.has_value());
  pass(b, a);
  REQUIRE(a.answered.has_value());
  CHECK(a.answered->has_value() == b.kept.has_value());
  if (!b.kept) CHECK(a.answered->error().text == "a rule is wrong");
}

TEST_CASE("a large file leaves room for records in the link") {
  Node a;
  a.begin({{"users", std::string(1'000'000, 'p')}});
  CHECK(a.push.due(kProtocolNewest, 300'000).empty());
  const std::size_t first = size_of(a.push.due(kProtocolNewest, 0));
  CHECK(first >= 200'000);
  CHECK(first <= 320'000);
}

TEST_CASE("what a lost link has interrupted is put in force on neither node") {
  Node a;
  Node b;
  a.begin({{"users", std::string(400'000, 'p')}});
  pass(a, b);
  a.push.reset();
  b.push.reset();
  REQUIRE(a.answered.has_value());
  CHECK_FALSE(a.answered->has_value());
  a.begin({{"rules", "r"}});
  pass(a, b);
  CHECK((b.taken == PushedFiles{{"rules", "r"}}));
}

TEST_CASE("an older node and files that are too large are errors at once") {
  Node a;
  SUBCASE("older") {
    a.begin({{"rules", "r"}});
    CHECK(a.push.due(SettingsPart::kSince - 1, 0).empty());
  }
  SUBCASE("too large") {
    a.begin({{"users", std::string(33U << 20U, 'p')}});
  }
  REQUIRE(a.answered.has_value());
  CHECK_FALSE(a.answered->has_value());
  CHECK(a.push.due(kProtocolNewest, 0).empty());
  CHECK_FALSE(a.push.take(Ping{}));
}

}  // namespace tandemq
