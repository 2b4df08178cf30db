#include "pair/pushed_folder.hpp"

#include "config/files.hpp"
#include "config/options.hpp"
#include "tests/store/samples.hpp"

#include <filesystem>
#include <fstream>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using tests::TempFolder;

// A node whose only own setting is data.dir.
struct Node {
  TempFolder folder;

  [[nodiscard]] LoadedConfig load(const std::string& pushed = kPushedFolder,
                                  const std::string& option = "") const {
    std::vector<std::string> words = {"--data.dir=" + folder.path()};
    if (!option.empty()) words.push_back(option);
    return load_config("", parse_command_line(words, {}), pushed);
  }
  [[nodiscard]] std::uint32_t sessions(const std::string& option = "") const {
    const LoadedConfig loaded = load(kPushedFolder, option);
    CHECK(report_of(loaded.findings).empty());
    return loaded.config.limits.sessions_max;
  }
  Result<void> take(const std::string& lines, const PushedFiles& more = {}) {
    PushedFiles files = more;
    files[kPushedSettings] = lines;
    return replace_pushed(folder.path(), kept_of(files, load("").config, read_text_file),
                          [this](const std::string& pushed) -> Result<void> {
                            const LoadedConfig loaded = load(pushed);
                            if (any_error(loaded.findings))
                              return failure(report_of(loaded.findings));
                            return {};
                          });
  }
};

}  // namespace

TEST_CASE("pushed settings are in force when all of them are right") {
  Node node;
  const std::uint32_t own = node.sessions();
  CHECK(node.take("limits.sessions_max = 7\nauth.acl_file = rules\n", {{"rules", "topic a\n"}}));
  CHECK(node.sessions() == 7);
  const std::string rules = node.load().config.auth.acl_file;
  CHECK(read_text_file(rules).value() == "topic a\n");

  const auto refused = node.take("limits.sessions_max = 8\nmqtt.max_qos = 9\n");
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().text.find("mqtt.max_qos = '9'") != std::string::npos);
  CHECK(node.sessions() == 7);

  CHECK(node.take("limits.sessions_max = 9\nauth.acl_file = rules\n", {{"rules", "topic b\n"}}));
  CHECK(node.sessions() == 9);
  CHECK(node.load().config.auth.acl_file == rules);
  CHECK(read_text_file(rules).value() == "topic b\n");
  const std::string shared = node.folder.path() + "/shared";
  CHECK(std::distance(std::filesystem::directory_iterator(shared), {}) == 2);
  CHECK(node.load("").config.limits.sessions_max == own);
}

TEST_CASE("a pushed value does not return when the own change that replaced it is undone") {
  Node node;
  const std::uint32_t own = node.sessions();
  CHECK(node.take("limits.sessions_max = 7\nlimits.max_inflight = 3\n"));
  const std::string change = "--limits.sessions_max=8";
  CHECK(node.sessions(change) == 8);
  CHECK(forget_replaced(node.folder.path(), node.load("", change).config));
  CHECK(node.sessions() == own);
  CHECK(node.load().config.limits.max_inflight == 3);
}

TEST_CASE("a user who was deleted does not return when another password file is tried out") {
  Node node;
  const auto users = [&](const std::string& option = "") {
    return read_text_file(node.load(kPushedFolder, option).config.auth.password_file).value_or("");
  };
  CHECK(node.take("auth.password_file = passwd\n", {{"passwd", "line4:x\n"}}));
  const std::string other = node.folder.path() + "/other";
  std::ofstream(other) << "line5:x\n";
  const std::string change = "--auth.password_file=" + other;
  CHECK(users(change) == "line5:x\n");
  CHECK(forget_replaced(node.folder.path(), node.load("", change).config));
  CHECK(users() == "line4:x\n");
}

TEST_CASE("rules that are edited after a push replace the newer ones, and a sentence says so") {
  Node node;
  const std::string own = node.folder.path() + "/acl";
  const std::string option = "--auth.acl_file=" + own;
  const auto write = [&](const char* text) { std::ofstream(own) << text; };
  const auto sentences = [&] {
    return forget_replaced(node.folder.path(), node.load("", option).config).value();
  };
  write("topic old\n");
  PushedFiles pushed = {{kPushedSettings, "auth.acl_file = acl\n"}, {"acl", "topic new\n"}};
  CHECK(replace_pushed(node.folder.path(),
                       kept_of(pushed, node.load("", option).config, read_text_file),
                       [](const std::string&) { return Result<void>(); }));
  CHECK(sentences().empty());
  const std::string copied = node.load(kPushedFolder, option).config.auth.acl_file;
  write("topic old\ntopic edited\n");
  REQUIRE(sentences().size() == 1);
  CHECK(sentences()[0].starts_with("auth.acl_file: " + own + " was changed here"));
  CHECK(sentences()[0].ends_with("run: diff " + copied + " " + own));
  write("topic new\n");
  CHECK(sentences().empty());
}

TEST_CASE("pushed settings may name only the files that were sent with them") {
  const auto is_accepted = [](const std::string& line) {
    return check_pushed({{kPushedSettings, line}, {"rules", ""}, {"/srv/rules", ""}}).has_value();
  };
  CHECK(is_accepted("auth.acl_file = rules\nauth.password_file =\n"));
  CHECK(is_accepted("listener = mqtt://0.0.0.0:1883?auth.acl_file=rules"));
  CHECK_FALSE(is_accepted("auth.acl_file = other"));
  CHECK_FALSE(is_accepted("auth.acl_file = /srv/rules"));
  CHECK_FALSE(is_accepted("listener = mqtts://0.0.0.0:8883?cert=rules&key=/srv/key"));
  CHECK_FALSE(is_accepted("listener = unix:///srv/socket"));
}

}  // namespace tandemq
