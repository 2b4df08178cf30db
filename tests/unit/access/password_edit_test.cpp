#include "access/password_edit.hpp"

#include "access/password_file.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr std::string_view kSalt = "sixteen  bytes !";

std::string line_for(std::string_view user, std::string_view password) {
  return make_scram_entry(user, password, kSalt, kScramIterationsMin).value();
}

}  // namespace

TEST_CASE("a user is added behind, replaced in place, and everything else stays") {
  const std::string first = "# ours\n" + line_for("anna", "a") + "\n\n" + line_for("bob", "b");
  const auto added = change_user(first, "carol", line_for("carol", "c"));
  REQUIRE(added.has_value());
  CHECK(added->done == "added");
  CHECK(added->file == first + "\n" + line_for("carol", "c") + "\n");
  const auto changed = change_user(added->file, "anna", line_for("anna", "new"));
  REQUIRE(changed.has_value());
  CHECK(changed->done == "replaced");
  CHECK(changed->file.starts_with("# ours\n" + line_for("anna", "new") + "\n\n"));
  const auto file = PasswordFile::parse(changed->file);
  REQUIRE(file.has_value());
  CHECK(file->count() == 3);
  CHECK(verify(*file->find("anna"), "new").value());
  CHECK(verify(*file->find("bob"), "b").value());
}

TEST_CASE("a user is taken out, and one that is not there is said not to be") {
  const std::string text = "#anna:x\n" + line_for("anna", "a") + "\n" + line_for("an", "b") + "\n";
  const auto less = change_user(text, "anna", "");
  REQUIRE(less.has_value());
  CHECK(less->file == "#anna:x\n" + line_for("an", "b") + "\n");
  CHECK(change_user(text, "ann", "").error().text == "'ann' is not in the password file.");
}

TEST_CASE("users are listed in the order of the file, with the kind of their hash") {
  const auto argon = make_argon2id_entry("new one", "secret", kSalt);
  REQUIRE(argon.has_value());
  const auto users = password_users("# x\n" + *argon + "\n" + line_for("bob", "b") + "\n");
  REQUIRE(users.has_value());
  REQUIRE(users->size() == 2);
  CHECK((*users)[0].name == "new one");
  CHECK((*users)[0].kind == "argon2id");
  CHECK((*users)[1].kind == "scram-sha-256");
  CHECK(password_users("")->empty());
}

TEST_CASE("the users of an invalid file are not listed") {
  CHECK(password_users("anna:secret\n")
            .error()
            .text.starts_with("password file, line 1: user 'anna'"));
}

TEST_CASE("a user is found on an indented line, and on a last line without a line feed") {
  const std::string text = " \tanna:1\r\n\r\n #bob:2\nbob:3";
  CHECK(change_user(text, "anna", "").value().file == "\r\n #bob:2\nbob:3\n");
  CHECK(change_user(text, "bob", "bob:4").value().file == " \tanna:1\r\n\r\n #bob:2\nbob:4\n");
  CHECK_FALSE(change_user(text, "#bob", ""));
  CHECK_FALSE(change_user(text, "", ""));
}

TEST_CASE("many users are added at once, and an existing one is replaced only on request") {
  const std::string before = "# ours\n" + line_for("bob", "old") + "\n";
  const UserLines lines{{"anna", line_for("anna", "a")}, {"bob", line_for("bob", "b")}};
  CHECK(add_users(before, lines, false).error().text.starts_with("The user 'bob' exists"));
  CHECK(add_users(before, lines, true).value() ==
        "# ours\n" + lines.at("bob") + "\n" + lines.at("anna") + "\n");
}

TEST_CASE("a search finds users by a part of their name, in any case") {
  auto users = users_of_valid_file("# Pump:x\nPump-1:$6$a$b\r\nvalve:$7$1$a$b\nsump:$6$a$b");
  keep_matching_users(users, "");
  REQUIRE(users.size() == 3);
  CHECK(users[0].kind == "sha512");
  CHECK(users[1].kind == "pbkdf2-sha512");
  keep_matching_users(users, "pUMP");
  REQUIRE(users.size() == 1);
  CHECK(users[0].name == "Pump-1");
}
