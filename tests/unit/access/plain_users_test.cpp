#include "access/plain_users.hpp"

#include "access/password_file.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

std::string error_of_words(std::string_view text) {
  PlainUsers users;
  const auto added = add_user_words(text, users);
  return added ? "none" : added.error().text;
}

}  // namespace

TEST_CASE("plain users are words or lines, and a password may contain colons") {
  PlainUsers users;
  REQUIRE(add_user_words(" anna:a:1\n\tbob:#b ", users));
  REQUIRE(add_user_lines("# staff\n\ncarl smith:two words\r\n", users));
  CHECK(users == PlainUsers{{"anna", "a:1"}, {"bob", "#b"}, {"carl smith", "two words"}});
  CHECK(add_user_lines("\nanna:again\n", users).error().text == "line 2: the user is listed twice");
}

TEST_CASE("the error for a malformed entry gives its position, and quotes nothing") {
  CHECK(error_of_words("anna:top secret") == "entry 2: expected NAME:PASSWORD");
  CHECK(error_of_words("secret:") == "entry 1: expected NAME:PASSWORD");
  CHECK(error_of_words("anna:$7$secret") ==
        "entry 1: the password begins like a hash, but is not a valid one");
  CHECK(error_of_words(":secret").starts_with("entry 1: the user name must be"));
}

TEST_CASE("two nodes derive the same password file, and hash only what has changed") {
  const std::string hashed_line = make_sha512_entry("carl", "c", "salt").value();
  PlainUsers users{{"anna", "secret"}};
  REQUIRE(add_user_words(hashed_line, users));
  UserHasher first("one");
  CHECK_FALSE(first.hash(users, 0).value().has_value());
  const std::string text = first.hash(users, 1).value().value();
  CHECK(text.find("secret") == std::string::npos);
  CHECK(text.ends_with(hashed_line + "\n"));
  const auto file = PasswordFile::parse(text);
  REQUIRE(file.has_value());
  CHECK(verify(*file->find("anna"), "secret") == true);

  UserHasher second("two");
  const auto other = PasswordFile::parse(second.hash(users, 1).value().value());
  CHECK(other->find("anna")->salt != file->find("anna")->salt);
  second.adopt_seed(text);
  CHECK(second.hash(users, 1).value() == text);

  first.adopt_seed(text);
  first.adopt_seed(hashed_line);
  CHECK(first.hash(users, 0).value() == text);
  users["anna"] = "changed";
  CHECK_FALSE(first.hash(users, 0).value().has_value());
}

TEST_CASE("the hash of another program never becomes a password") {
  for (const char* const head :
       {"PBKDF2$sha1$100000$salt$", "pbkdf2_sha256$600000$salt$", "pbkdf2:sha256:1000$salt$",
        "$2y$10$", "$1$salt$", "$5$salt$", "$6$salt$", "$apr1$salt$", "$y$j9T$salt$", "$P$",
        "$argon2i$v=19$m=16,t=2,p=1$salt$", "SCRAM-SHA-256$4096:salt$", "{SSHA}", "md5", "*"})
    for (const char* const wrapper : {"", " ", "\"", "!"})
      for (std::size_t size = 22; size <= 128; size += 2) {
        const std::string line =
            std::string("anna:").append(wrapper).append(head).append(size, 'a').append(wrapper);
        CAPTURE(line);
        PlainUsers users;
        const auto added = add_user_lines(line, users);
        REQUIRE_FALSE(added.has_value());
        CHECK(added.error().text.find("like a hash") != std::string::npos);
        CHECK(added.error().text.find("aaaa") == std::string::npos);
      }
}

TEST_CASE("punctuation or length alone does not make a password a hash") {
  for (const char* const entry :
       {"a:pa$$word", "a:$ecret$", "a:{x}y", "a:sha256:x", "a:$correct-horse-battery-staple",
        "a:0123456789abcdef0123456789abcdef", "a:{01234567-89ab-cdef-0123-456789abcdef}"})
    CHECK(error_of_words(entry) == "none");
}

}  // namespace tandemq
