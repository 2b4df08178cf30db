#include "access/password_file.hpp"

#include "access/lines.hpp"
#include "access/password_edit.hpp"

#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

// Written by mosquitto_passwd 2.0 for the password "Wonder land!".
const std::string kSha512Line =
    "alice:$6$QkjMJQgm9ZFcdZ4n$AZhcYo/ds0BNVr8i1TMSqrl7VtVQhLqx3GmRx/BcH8rLPJYD02FCK6evXIPyMGzft"
    "JnqCFqyGb5QlHDkpmMLpA==\n";
const std::string kPbkdf2Line =
    "bob:$7$101$LSYey8F9GcOQV/6T$AlTwNGk1S0G+d9ZaXRJ6VNvCDp0CdKUf+Ab/Yb92VuFBhIucgJGJNJDLH+63ag4A"
    "WSEPiPfxgs1LpOhkecpQrQ==\n";
constexpr std::string_view kPassword = "Wonder land!";
constexpr std::string_view kSalt = "sixteen  bytes !";

PasswordFile parsed(const std::string& text) {
  auto file = PasswordFile::parse(text);
  REQUIRE_MESSAGE(file.has_value(), (file ? "" : file.error().text));
  return *std::move(file);
}

std::string error_of(const std::string& text) {
  const auto file = PasswordFile::parse(text);
  REQUIRE_FALSE(file.has_value());
  return file.error().text;
}

std::string scram_line(std::string_view user, std::string_view password) {
  const auto line = make_scram_entry(user, password, kSalt, kScramIterationsMin);
  REQUIRE(line.has_value());
  return *line + "\n";
}

}  // namespace

TEST_CASE("hashes that Mosquitto wrote open with their password and no other") {
  const PasswordFile file = parsed("# users\n\n" + kSha512Line + kPbkdf2Line);
  CHECK(file.count() == 2);
  for (const char* user : {"alice", "bob"}) {
    const PasswordEntry* entry = file.find(user);
    REQUIRE(entry != nullptr);
    CHECK(entry->user == user);
    CHECK(verify(*entry, kPassword).value());
    CHECK_FALSE(verify(*entry, "Wonder land").value());
    CHECK_FALSE(verify(*entry, "").value());
  }
  CHECK(file.find("alice")->kind == PasswordKind::sha512);
  CHECK(file.find("bob")->kind == PasswordKind::pbkdf2_sha512);
  CHECK(file.find("bob")->iterations == 101);
  CHECK(file.find("carol") == nullptr);
}

TEST_CASE("an entry that we make is read back and opens with its password") {
  const PasswordFile file = parsed(scram_line("carol=,\xC3\xA9 $x", kPassword));
  const PasswordEntry* entry = file.find("carol=,\xC3\xA9 $x");
  REQUIRE(entry != nullptr);
  CHECK(entry->kind == PasswordKind::scram_sha_256);
  CHECK(entry->salt == kSalt);
  CHECK(verify(*entry, kPassword).value());
  CHECK_FALSE(verify(*entry, "wonder land!").value());
}

TEST_CASE("Argon2id: a hash of the reference implementation, and one of our own") {
  const PasswordFile file = parsed(
      "ref:$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4\n" +
      make_argon2id_entry("dora", kPassword, kSalt).value() + "\n");
  CHECK(verify(*file.find("ref"), "password").value());
  CHECK_FALSE(verify(*file.find("ref"), "passwort").value());
  CHECK(verify(*file.find("dora"), kPassword).value());
  CHECK_FALSE(verify(*file.find("dora"), "").value());
  CHECK(file.kind_of_decoy("nobody") == PasswordKind::argon2id);
  const PasswordEntry decoy = file.decoy("nobody", PasswordKind::argon2id);
  CHECK(decoy.cost.memory_kib == 256);
  CHECK_FALSE(verify(decoy, "password").value());
  CHECK_FALSE(make_argon2id_entry("a", "x", "seven b").has_value());
}

TEST_CASE("Argon2id: what is wrong with a line is said") {
  const auto with = [](const std::string& cost) {
    return "a:$argon2id$v=19$" + cost + "$c29tZXNhbHQ$nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4";
  };
  CHECK(error_of(with("m=7,t=2,p=1")).find("the Argon2id cost is") != std::string::npos);
  CHECK(error_of("a:$argon2id$v=16$m=256,t=2,p=1$c29tZXNhbHQ$nf65").find("v=19") !=
        std::string::npos);
  CHECK(error_of("a:$argon2id$v=19$m=256,t=2,p=1$c29t$nf65EOgLrQMR/uIPnA4rEg")
            .find("the salt has 3") != std::string::npos);
  CHECK(error_of("a:$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65").find("the hash has 3") !=
        std::string::npos);
}

TEST_CASE("an entry is not made from what a line cannot hold") {
  for (const std::string user : {"", "a:b", "#a", " a", "a ", "a\nb", "a\tb", "\xFF"}) {
    INFO(user);
    CHECK_FALSE(make_scram_entry(user, "x", kSalt, kScramIterationsMin).has_value());
  }
  CHECK_FALSE(make_scram_entry("a", "x", "", kScramIterationsMin).has_value());
  CHECK_FALSE(make_scram_entry("a", "x", std::string(65, 's'), kScramIterationsMin).has_value());
  CHECK_FALSE(make_scram_entry("a", "x", kSalt, kScramIterationsMin - 1).has_value());
  CHECK_FALSE(make_scram_entry("a", "x", kSalt, kPasswordIterationsMax + 1).has_value());
}

TEST_CASE("a bad line is named with its number and reason, and its hash is not told") {
  struct Case {
    std::string line;
    std::string reason;
  };
  const std::vector<Case> cases = {
      {"secret", "no ':'"},
      {":$6$c2FsdA==$aGFzaA==", "user name"},
      {"\xFF:$6$c2FsdA==$aGFzaA==", "user name"},
      {"eve:secret", "no hash"},
      {"eve:", "no hash"},
      {"eve:$5$c2FsdA==$secret", "no hash"},
      {"eve:$6$c2FsdA==", "parts"},
      {"eve:$6$c2FsdA==$secret$secret", "parts"},
      {"eve:$6$secret!$secret", "the salt is not base64"},
      {"eve:$6$$aGFzaA==", "the salt has 0 bytes"},
      {"eve:$6$c2FsdA==$aGFzaA==", "the hash has 4 bytes"},
      {"eve:$7$0$c2FsdA==$aGFzaA==", "the iteration count is '0'"},
      {"eve:$7$-1$c2FsdA==$aGFzaA==", "the iteration count is '-1'"},
      {"eve:$7$10000001$c2FsdA==$aGFzaA==", "must be 1 to 10000000"},
      {"eve:$7$99999999999$c2FsdA==$aGFzaA==", "the iteration count is '99999999999'"},
      {"eve:$scram-sha-256$4095$c2FsdA==$aGFzaA==$aGFzaA==", "must be 4096 to"},
      {"eve:$scram-sha-256$4096$c2FsdA==$aGFzaA==", "parts"},
  };
  for (const Case& each : cases) {
    INFO(each.line);
    const std::string error = error_of("# first\n" + each.line + "\n");
    INFO(error);
    CHECK(error.find("line 2") != std::string::npos);
    CHECK(error.find(each.reason) != std::string::npos);
    CHECK(error.find("secret") == std::string::npos);
  }
}

TEST_CASE("a user who is there twice is an error") {
  const std::string error = error_of(kSha512Line + kPbkdf2Line + kSha512Line);
  CHECK(error.find("line 3: user 'alice' is listed twice") != std::string::npos);
}

TEST_CASE("a decoy looks like an entry, is always the same, and opens with nothing") {
  const PasswordFile file = parsed(kPbkdf2Line + scram_line("carol", kPassword));
  std::set<PasswordKind> kinds;  // As users of the file have them, and not always the first.
  for (int i = 0; i < 50; ++i) kinds.insert(file.kind_of_decoy("user" + std::to_string(i)));
  CHECK(kinds == std::set{PasswordKind::pbkdf2_sha512, PasswordKind::scram_sha_256});

  const PasswordEntry decoy = file.decoy("mallory", PasswordKind::scram_sha_256);
  CHECK(decoy.user == "mallory");
  CHECK(decoy.iterations == file.find("carol")->iterations);
  CHECK(decoy.salt.size() == file.find("carol")->salt.size());
  CHECK(decoy.hash.size() == file.find("carol")->hash.size());
  CHECK(decoy.salt == file.decoy("mallory", PasswordKind::scram_sha_256).salt);
  CHECK(decoy.salt != file.decoy("mallorz", PasswordKind::scram_sha_256).salt);
  CHECK_FALSE(verify(decoy, kPassword).value());

  const PasswordEntry other = file.decoy("mallory", PasswordKind::pbkdf2_sha512);
  CHECK(other.iterations == 101);
  CHECK(other.salt.size() == file.find("bob")->salt.size());
  CHECK_FALSE(verify(other, kPassword).value());
}

TEST_CASE("the decoys depend on their key, and stay when the password file changes") {
  PasswordFile first = parsed(scram_line("carol", kPassword));
  PasswordFile second = parsed(scram_line("carol", "another"));
  const auto salt = [](const PasswordFile& file) {
    return file.decoy("mallory", PasswordKind::scram_sha_256).salt;
  };
  first.set_decoy_key("a key");
  second.set_decoy_key("a key");
  CHECK(salt(first) == salt(second));
  second.set_decoy_key("another");
  CHECK(salt(first) != salt(second));
}

TEST_CASE("an empty file has no users and still makes decoys") {
  const PasswordFile file = parsed("");
  CHECK(file.count() == 0);
  CHECK_FALSE(verify(file.decoy("mallory", file.kind_of_decoy("mallory")), "").value());
}

TEST_CASE("hashes of bcrypt and mosquitto-go-auth accept only their password") {
  const std::vector<std::pair<std::string, std::string>> hashes = {
      {"bcrypt", "$2a$04$abcdefghijklmnopqrstuuFmEfrkTQnczNzw475xE2VhDrK1uwJiC"},
      {"bcrypt", "$2b$04$abcdefghijklmnopqrstuuFmEfrkTQnczNzw475xE2VhDrK1uwJiC"},
      {"bcrypt", "$2y$04$abcdefghijklmnopqrstuuFmEfrkTQnczNzw475xE2VhDrK1uwJiC"},
      {"pbkdf2-sha512",
       "PBKDF2$sha512$10$c2FsdA==$"
       "q82V+flUt9o5U0DPgltbrrE1gLJAvzwBSb1c2pSqjyNbX40ciQ6F/K2vLsrqq0mNx29jesdM7f3f7BhOLRM0IQ=="},
      {"pbkdf2-sha512",
       "PBKDF2$sha512$10$salt$"
       "q82V+flUt9o5U0DPgltbrrE1gLJAvzwBSb1c2pSqjyM="},
      {"pbkdf2-sha256",
       "PBKDF2$sha256$10$c2FsdA==$"
       "1H80P+3IUJOBkzCpE6kWPxgAWh43TVAMnbWxw/U9RtQ8kDDkXZoy/Q4yEMrmODyQzxORi2W5xK0Lqh95Uk3k2A=="},
      {"pbkdf2-sha256",
       "PBKDF2$sha256$10$a salt!$"
       "sAJ84B+YpbR4lSuSE861yg=="}};
  for (const auto& sample : hashes) {
    const std::string line = "ann:" + sample.second;
    CAPTURE(line);
    const PasswordFile file = PasswordFile::parse(line).value();
    const PasswordEntry& entry = *file.find("ann");
    CHECK(verify(entry, "right").value());
    for (const std::string& wrong :
         std::vector<std::string>{"", "righ", std::string("right\0x", 7), std::string(600, 'x')})
      CHECK_FALSE(verify(entry, wrong).value());
    const PasswordEntry decoy = file.decoy("nobody", file.kind_of_decoy("nobody"));
    CHECK(decoy.iterations == entry.iterations);
    CHECK_FALSE(verify(decoy, "right").value());
    CHECK(users_of_valid_file(line).at(0).kind == sample.first);
    CHECK(file.has_newer_kinds());
    CHECK(in_quotes(line) == "'ann:...'");
    CHECK_FALSE(PasswordFile::parse(line.substr(0, line.size() - 1)).has_value());
  }
}

TEST_CASE("bcrypt reads 72 bytes of a password, and its cost is limited") {
  const std::string tail = "$abcdefghijklmnopqrstuubzadhGtS2zEF.gu0yd0opP6cVzb.e0i";
  const PasswordFile file = PasswordFile::parse("ann:$2b$04" + tail).value();
  CHECK(verify(*file.find("ann"), std::string(600, 'x')).value());
  CHECK_FALSE(verify(*file.find("ann"), std::string(71, 'x')).value());
  for (const char* const head : {"ann:$2b$03", "ann:$2b$17", "ann:$2b$"})
    CHECK(error_of(head + tail).find("the bcrypt cost is") != std::string::npos);
}

TEST_CASE("the preview reads Mosquitto's hashes") {
  for (const std::string& line : {kSha512Line, kPbkdf2Line})
    CHECK_FALSE(PasswordFile::parse(line).value().has_newer_kinds());
}
