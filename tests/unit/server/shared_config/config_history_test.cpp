#include "server/shared_config/config_history.hpp"

#include <random>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

ConfigChange change_of(const ConfigHistory& history, const std::string& passwd,
                       HashCache* cache = nullptr) {
  return history.append({{"passwd", make_content(passwd)}}, Instant{7}, "anna", "summary", cache);
}

std::string many_users(int count) {
  std::string text;
  for (int i = 0; i < count; ++i)
    text += "user" + std::to_string(i) + ":" + std::string(99, 'h') + "\n";
  return text;
}

}  // namespace

TEST_CASE("a version keeps each content byte for byte, and tells empty from unset") {
  ConfigHistory history({});
  const std::string binary(3 * kConfigBlockMax + 1, '\0');
  history = history.with(history.append(
      {{"acl", make_content("")}, {"passwd", nullptr}, {"1.ocsp", make_content(binary)}},
      Instant{7}, "anna", "first"));
  history = history.with(change_of(history, "no line end"));
  CHECK(history.number() == 2);
  CHECK(history.find(1)->author == "anna");
  CHECK_FALSE(history.contents(*history.find(1))->at("passwd"));
  CHECK(*history.content("passwd") == "no line end");
  CHECK(history.content("acl")->empty());
  CHECK(*history.content("1.ocsp") == binary);
}

TEST_CASE("any number of own password changes keep all other versions, and conflict with none") {
  std::mt19937 random(1);
  ConfigHistory history({});
  std::vector<std::uint64_t> saves;
  for (std::size_t i = 0; i < kConfigVersionsMax + 100; ++i) {
    if (i % 300 == 0) {
      history = history.with(change_of(history, std::to_string(i)));
      saves.push_back(history.number());
    }
    const std::string author = std::to_string(random() % 3).append(kOwnPasswordAuthorEnd);
    history = history.with(
        history.append({{"accounts", make_content(std::to_string(i))}}, Instant{7}, author, ""));
    const std::uint64_t seen = random() % (history.number() + 2);
    CHECK(history.is_current(seen, "anna") == (seen >= saves.back() && seen <= history.number()));
    CHECK_FALSE(history.is_current(history.number() - 1, author));
  }
  CHECK(history.versions().size() == 4 * saves.size());
  for (const std::uint64_t number : saves) CHECK(history.find(number)->author == "anna");
  for (const ConfigVersion& version : history.versions()) CHECK(history.contents(version));
}

TEST_CASE("deleting one of many users adds at most two blocks") {
  std::string users = many_users(20'000);
  ConfigHistory history({});
  const ConfigChange first = change_of(history, users);
  for (const ConfigPut& block : first.blocks) CHECK(block.value.size() <= kConfigBlockMax);
  history = history.with(first);
  for (const char* const user : {"user3:", "user9000:", "user19999:"}) {
    const std::size_t at = users.find(user);
    users.erase(at, users.find('\n', at) + 1 - at);
    const ConfigChange next = change_of(history, users);
    CHECK(next.blocks.size() <= 2);
    history = history.with(next);
    CHECK(*history.content("passwd") == users);
  }
}

TEST_CASE("after any edits, the blocks are those of the whole text, and the history keeps them") {
  std::mt19937 random(1);
  std::string text = many_users(3'000);
  ConfigHistory history({});
  std::vector<std::string> texts;
  HashCache cache;
  for (int round = 0; round < 40; ++round) {
    for (auto count = random() % 3 + 1; count > 0; --count) {
      const std::size_t at = random() % 3 == 0 ? text.size() : random() % (text.size() + 1);
      const std::size_t removed = random() % 5 == 0 ? random() % kConfigBlockMax : random() % 200;
      const std::size_t added = random() % 5 == 0 ? random() % kConfigBlockMax : random() % 200;
      text.replace(at, removed, text.substr(random() % (text.size() + 1), added));
    }
    if (round % 10 == 9) text = texts.at(random() % texts.size());
    texts.push_back(text);
    history = history.with(change_of(history, text, round % 4 == 3 ? nullptr : &cache));
    REQUIRE(history.item("passwd")->hash == sha256(text));
    const ConfigHistory empty({});
    const ConfigHistory whole = empty.with(change_of(empty, text));
    REQUIRE(history.item("passwd")->hash == whole.item("passwd")->hash);
    REQUIRE(history.item("passwd")->blocks == whole.item("passwd")->blocks);
  }
  for (const ConfigVersion& version : history.versions())
    CHECK(*history.content(*version.find("passwd")).value() == texts.at(version.number - 1));
}

TEST_CASE("the oldest versions go with their blocks, and so do those of an interrupted change") {
  ConfigEntries entries;
  const auto commit = [&](const std::string& text, bool is_interrupted = false) {
    const ConfigChange change = change_of(ConfigHistory(entries.snapshot()), text);
    for (const ConfigPut& put : change.blocks) entries.apply(put);
    if (!is_interrupted)
      for (const ConfigPut& put : change.commit) entries.apply(put);
  };
  SUBCASE("by number") {
    commit("first");
    const std::string version = entries.find(config_version_key(1))->value;
    for (std::size_t i = 2; i <= kConfigVersionsMax; ++i)
      entries.apply({config_version_key(i), version});
    commit("never committed", true);
    commit("last");
    CHECK(entries.snapshot().size() == kConfigVersionsMax + 2);
    CHECK(ConfigHistory(entries.snapshot()).versions().front().number == 2);
  }
  SUBCASE("by size") {
    for (std::size_t round = 0; round < 3; ++round) {
      std::string text(kConfigHistoryBytesMax * 2 / 5, 'x');
      for (std::size_t at = 0; at + 20 < text.size(); at += kConfigBlockMax)
        text.replace(at, 10, std::to_string(1'000'000'000 + at + round));
      commit(text);
    }
    const ConfigHistory history(entries.snapshot());
    REQUIRE(history.versions().size() == 2);
    CHECK(history.contents(history.versions().front()));
  }
}

TEST_CASE("an edit of outdated content is refused, and one that changes nothing is dropped") {
  ConfigHistory history({});
  history = history.with(change_of(history, "b"));
  const ItemBase stale{hash_of(make_content("a")), 0};
  CHECK_FALSE(history.effective({{"passwd", make_content("c"), stale}}));
  CHECK(history.effective({{"passwd", make_content("b"), stale}})->empty());
  const ItemEdit edit{"passwd", make_content("c"), ItemBase{history.item("passwd")->hash, 1}};
  CHECK(history.effective({edit})->size() == 1);
  for (const char* const text : {"granted", "b"}) history = history.with(change_of(history, text));
  CHECK_FALSE(history.effective({edit}));
}

TEST_CASE("two logs with the same version number have different stamps") {
  const ConfigHistory empty({});
  CHECK(empty.stamp() == 0);
  CHECK(empty.with(change_of(empty, "a")).stamp() != empty.with(change_of(empty, "b")).stamp());
}

TEST_CASE("cut or damaged bytes are refused") {
  const std::string edits = encode_edits({{"acl", make_content("rule"), ItemBase{"base", 3}}});
  CHECK(decode_edits(edits)->at(0).based_on->version == 3);
  for (std::size_t size = 1; size < edits.size(); ++size)
    CHECK_FALSE(decode_edits(edits.substr(0, size)));
  CHECK_FALSE(decode_edits(encode_edits({{"vip.command", make_content("/bin/sh")}})));

  const ConfigHistory empty({});
  ConfigChange change = change_of(empty, "a");
  CHECK(empty.with({{}, change.commit}).item("passwd") == nullptr);  // Its block is missing.
  while (change.commit.front().value.size() > 1) {
    change.commit.front().value.pop_back();
    CHECK(empty.with(change).newest() == nullptr);
  }
}

}  // namespace tandemq
