#include "access/plain_users.hpp"

#include "access/digest.hpp"
#include "access/lines.hpp"
#include "access/password_file.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr std::string_view kSeedComment = "# The salts are derived from ";
constexpr std::size_t kDerivedSaltSize = 16;
// The password in packaging/compose/two-hosts/env.example.
constexpr std::string_view kPlaceholderPassword = "change-this-password";

bool is_password_hash(std::string_view password) {
  return find_password_hash(password) == 0;
}

// Returns whether the text has the form of any program's password hash, even in quotes or followed
// by more fields, as in /etc/shadow.
bool looks_like_hash(std::string_view text) {
  constexpr std::size_t kDigestSizeMin = 22;  // 128 bits in base64.
  const std::string lower = to_lower(trim(text, " \t\"'!"));
  const auto is_digest = [](const std::string& field) {
    return field.size() >= kDigestSizeMin && is_alphanumeric_or("+/=._-", field);
  };
  if (std::ranges::none_of(split_words(lower, "$:{}* \t"), is_digest)) return false;
  for (const std::string_view scheme :
       {"pbkdf2", "scrypt", "bcrypt", "argon2", "scram-", "sha1", "sha256", "sha512", "md5"})
    if (lower.starts_with(scheme) && lower.find_first_of("$:") != std::string::npos) return true;
  for (const std::string_view mark : {"md5", "*"})  // PostgreSQL and MySQL.
    if (lower.starts_with(mark) && decode_hex(lower.substr(mark.size()))) return true;
  if (lower.starts_with('{')) return lower.find('}') < kDigestSizeMin;  // LDAP.
  return lower.starts_with('$') && lower.find('$', 1) < kDigestSizeMin;
}

Result<void> add_plain_user(std::string_view entry, PlainUsers& users) {
  std::string_view password = entry;
  const std::string_view user = take_until(password, ':');
  if (password.empty()) return failure("expected NAME:PASSWORD");
  if (!is_valid_file_user(user))
    return failure(
        "the user name must be UTF-8 without control characters, and must not be empty, begin "
        "with '#' or end with white space");
  if (is_password_hash(password) && !PasswordFile::parse(entry))
    return failure("the password begins like a hash, but is not a valid one");
  if (!is_password_hash(password) && looks_like_hash(password))
    return failure(
        "the password looks like a hash, but only $6$, $7$, $argon2id$, $scram-sha-256$, "
        "$2a$, $2b$, $2y$ and PBKDF2$ directly after the colon are supported");
  if (password == kPlaceholderPassword)
    return failure("the password is the placeholder from the example; choose your own");
  if (!users.emplace(user, password).second) return failure("the user is listed twice");
  return {};
}

}  // namespace

Result<void> add_user_words(std::string_view text, PlainUsers& users) {
  std::size_t number = 0;
  for (const std::string& entry : split_words(text)) {
    ++number;
    if (const auto added = add_plain_user(entry, users); !added)
      return failure("entry {}: {}", number, added.error().text);
  }
  return {};
}

Result<void> add_user_lines(std::string_view text, PlainUsers& users) {
  for (LinesView lines(text); lines.next();)
    if (const auto added = add_plain_user(lines.line(), users); !added)
      return failure("line {}: {}", lines.number(), added.error().text);
  return {};
}

void UserHasher::adopt_seed(std::string_view password_file) {
  const std::string_view line = take_until(password_file, '\n');
  if (!line.starts_with(kSeedComment) || line.substr(kSeedComment.size()) == seed_) return;
  seed_ = line.substr(kSeedComment.size());
  hashed_.clear();
}

Result<std::optional<std::string>> UserHasher::hash(const PlainUsers& users,
                                                    std::size_t hashes_max) {
  std::erase_if(hashed_, [&](const auto& one) {
    const auto user = users.find(one.first);
    return user == users.end() || user->second != one.second.password;
  });
  std::string text = fmt::format("{}{}\n", kSeedComment, seed_);
  for (const auto& [user, password] : users) {
    if (is_password_hash(password)) {
      text += fmt::format("{}:{}\n", user, password);
      continue;
    }
    if (!hashed_.contains(user)) {
      if (hashes_max-- == 0) return std::nullopt;
      const std::string salt = hmac_sha256(seed_, user).substr(0, kDerivedSaltSize);
      TRY(line, make_argon2id_entry(user, password, salt));
      hashed_[user] = {password, std::move(*line)};
    }
    text += hashed_[user].line + "\n";
  }
  return text;
}

}  // namespace tandemq
