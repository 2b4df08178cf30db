#include "access/login_memory.hpp"

#include "access/access.hpp"
#include "access/password_file.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using Known = LoginMemory::Verdict;

namespace {

PasswordEntry entry(std::string_view user, std::string_view password, std::string_view salt) {
  const auto line = make_scram_entry(user, password, salt, kScramIterationsMin);
  REQUIRE(line);
  return *PasswordFile::parse(*line)->find(user);
}

}  // namespace

TEST_CASE("a login is remembered as right or as wrong, whichever was found last") {
  LoginMemory memory;
  const LoginDigest digest = memory.digest_of({"ann", "secret"});
  CHECK(memory.find(digest) == Known::unknown);
  CHECK(memory.put(digest, false));
  CHECK_FALSE(memory.put(digest, false));
  CHECK(memory.find(digest) == Known::invalid);
  CHECK(memory.put(digest, true));
  CHECK(memory.find(digest) == Known::valid);
  CHECK(memory.valid_count() == 1);
}

TEST_CASE("a digest says where one part ends, and depends on secret and salt") {
  LoginMemory memory("secret", "salt");
  const LoginDigest digest = memory.digest_of({"ab", "c"});
  CHECK(digest != memory.digest_of({"a", "bc"}));
  CHECK(digest == LoginMemory("secret", "salt").digest_of({"ab", "c"}));
  CHECK(digest != LoginMemory("secret", "other").digest_of({"ab", "c"}));
  CHECK(digest != LoginMemory("other", "salt").digest_of({"ab", "c"}));
}

TEST_CASE("what was known of a password is gone when its stored hash has changed") {
  LoginMemory memory;
  const auto digest = [&](const PasswordEntry& stored, const char* password) {
    return PasswordCheck(stored, password).digest(memory);
  };
  const PasswordEntry before = entry("ann", "secret", "0123456789abcdef");
  CHECK(digest(before, "secret") == digest(before, "secret"));
  CHECK(digest(before, "secret") != digest(before, "Secret"));
  CHECK(digest(before, "secret") != digest(entry("ann", "new", "0123456789abcdef"), "secret"));
  CHECK(digest(before, "secret") != digest(entry("bob", "secret", "0123456789abcdef"), "secret"));
  CHECK(digest(before, "secret") != digest(entry("ann", "secret", "fedcba9876543210"), "secret"));
}

TEST_CASE("the memory is bounded, keeps what is used, and wrong logins push out no right one") {
  LoginMemory memory;
  const LoginDigest right = memory.digest_of({"right"});
  const LoginDigest used = memory.digest_of({"used"});
  const LoginDigest unused = memory.digest_of({"unused"});
  memory.put(right, true);
  memory.put(used, false);
  memory.put(unused, false);
  for (std::size_t i = 0; i < 2 * LoginMemory::kInvalidMax; ++i) {
    memory.put(memory.digest_of({std::to_string(i)}), false);
    if (i % 1'000 == 0) CHECK(memory.find(used) == Known::invalid);
  }
  CHECK(memory.find(right) == Known::valid);
  CHECK(memory.find(unused) == Known::unknown);
}

TEST_CASE("a standby with the same secret knows the right logins of the primary, old and new") {
  LoginMemory primary("secret", "salt of the primary");
  LoginMemory standby("secret", "another salt");
  const LoginDigest old = primary.digest_of({"old"});
  primary.put(old, true);
  CHECK(primary.take_unshared(10).empty());  // There is no standby.
  primary.begin_sharing();
  primary.put(primary.digest_of({"new"}), true);
  primary.put(primary.digest_of({"wrong"}), false);
  standby.set_salt(primary.salt());
  std::size_t pieces = 0;
  for (std::string piece; !(piece = primary.take_unshared(1)).empty(); ++pieces)
    standby.learn(piece);
  CHECK(pieces == 2);
  CHECK(standby.find(standby.digest_of({"old"})) == Known::valid);
  CHECK(standby.find(standby.digest_of({"new"})) == Known::valid);
  CHECK(standby.find(standby.digest_of({"wrong"})) == Known::unknown);
  standby.set_salt(primary.salt());  // The link was lost for a moment.
  CHECK(standby.valid_count() == 2);
  standby.set_salt("of another primary");
  CHECK(standby.valid_count() == 0);
  standby.learn("too short");
  CHECK(standby.valid_count() == 0);
}

TEST_CASE("saved logins are restored with their salt, and wrong ones are not saved") {
  std::string saved;
  const auto saver = [&saved](std::string_view bytes, bool replaces) {
    if (replaces) saved.clear();
    saved.append(bytes);
  };
  const auto restored = [&] {
    LoginMemory memory("secret", std::string(LoginMemory::kSaltSize, 'n'));
    memory.restore(std::string(saved), saver);
    return memory;
  };
  LoginMemory first("secret", std::string(LoginMemory::kSaltSize, 'a'));
  first.restore({}, saver);
  first.put(first.digest_of({"wrong"}), false);
  CHECK(saved.empty());
  first.put(first.digest_of({"ann"}), true);
  first.put(first.digest_of({"bob"}), true);

  SUBCASE("whole") {
    LoginMemory second = restored();
    CHECK(second.find(second.digest_of({"bob"})) == Known::valid);
    CHECK(second.find(second.digest_of({"wrong"})) == Known::unknown);
    second.put(second.digest_of({"carl"}), true);
    CHECK(restored().valid_count() == 3);
  }
  SUBCASE("cut within a digest") {
    saved.pop_back();
    LoginMemory second = restored();
    second.put(second.digest_of({"carl"}), true);
    LoginMemory third = restored();
    CHECK(third.valid_count() == 2);
    CHECK(third.find(third.digest_of({"carl"})) == Known::valid);
  }
  SUBCASE("a standby saves the salt and the digests of its primary") {
    LoginMemory primary("secret", std::string(LoginMemory::kSaltSize, 'p'));
    const LoginDigest digest = primary.digest_of({"dora"});
    first.set_salt(primary.salt());
    first.learn({digest.data(), digest.size()});
    LoginMemory second = restored();
    CHECK(second.valid_count() == 1);
    CHECK(second.find(second.digest_of({"dora"})) == Known::valid);
  }
}

TEST_CASE("the saved logins are replaced when they reach their bound") {
  std::string saved(LoginMemory::kSavedBytesMax, 'x');
  LoginMemory memory;
  memory.restore(std::string(saved), [&saved](std::string_view bytes, bool replaces) {
    CHECK(replaces);
    saved = bytes;
  });
  memory.put(memory.digest_of({"ann"}), true);
  CHECK(saved.size() == LoginMemory::kSaltSize + 2 * sizeof(LoginDigest));
}
