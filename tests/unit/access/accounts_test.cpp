#include "access/accounts.hpp"

#include "access/password_file.hpp"
#include "base/text.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("accounts and tokens come back from their text") {
  Accounts accounts;
  REQUIRE(accounts.add("anna@plant", {ConsoleRole::admin, 7, "$argon2id$x"}));
  REQUIRE(accounts.add_token("ci", {ConsoleRole::viewer, 8, 9, "ab", "a b\naccount eve"}));
  REQUIRE(accounts.add_token("nameless", {ConsoleRole::viewer, 8, 0, "cd", ""}));
  const auto parsed = Accounts::parse(accounts.to_text());
  REQUIRE(parsed);
  CHECK(parsed->to_text() == accounts.to_text());
  CHECK(parsed->people.size() == 1);
  CHECK(parsed->tokens.at("ci").author == "a b\naccount eve");
  CHECK(Accounts::parse("account anna king 1 hash\n").error().text.starts_with("Line 1 "));
}

TEST_CASE("a name is short, plain and unique, and the number of accounts is limited") {
  Accounts accounts;
  for (const char* const wrong : {"", "a b", "a\nb", "token:ci", "<b>"})
    CHECK_FALSE(accounts.add(wrong, {}));
  CHECK_FALSE(accounts.add(std::string(kConsoleUserSizeMax + 1, 'a'), {}));
  for (std::size_t i = 0; i < kAccountsMax; ++i) REQUIRE(accounts.add(std::to_string(i), {}));
  CHECK(accounts.add("0", {}).error().text == "The account '0' exists already.");
  CHECK(accounts.add("x", {}).error().text.ends_with("which is the limit."));
}

TEST_CASE("changes are described without hashes") {
  Accounts before;
  REQUIRE(before.add("anna", {ConsoleRole::admin, 1, "old"}));
  REQUIRE(before.add_token("ci", {ConsoleRole::viewer, 1, 0, "ab", ""}));
  Accounts after = before;
  REQUIRE(after.change("anna", ConsoleRole::admin, "", 5));
  CHECK(after.to_text() == before.to_text());
  REQUIRE(after.change("anna", ConsoleRole::viewer, "new", 5));
  REQUIRE(after.remove_token("ci"));
  CHECK(join(describe_changes(before, after), "; ") ==
        "anna changed from admin to viewer; new password for anna; revoked the API token ci; "
        "warning: no admin is left");
}

TEST_CASE("a stored password stays valid although it is below the minimum length") {
  const std::string line = make_argon2id_entry("a", "12345678", std::string(16, 's')).value();
  CHECK(verify_account_password(line.substr(2), "12345678").value());
}

TEST_CASE("only the right password matches, and none matches an unknown user") {
  const std::string salt(16, 's');
  CHECK_FALSE(hash_account_password("abcd1234567", salt));
  const std::string hash = hash_account_password("abcd12345678", salt).value();
  CHECK(hash.starts_with("$argon2id$"));
  CHECK(verify_account_password(hash, "abcd12345678").value());
  CHECK_FALSE(verify_account_password(hash, "abcd12345679").value());
  CHECK_FALSE(verify_account_password("", "abcd12345678").value());
}
