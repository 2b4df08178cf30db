#include "access/new_users.hpp"

#include "access/lines.hpp"
#include "access/password_file.hpp"
#include "access/plain_users.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint32_t kNewScramIterations = 15'000;  // RFC 7677 asks for at least 4,096.

std::string new_salt(const RandomBytes& random) {
  const auto bytes = random();
  return std::string(bytes.begin(), bytes.end());
}

bool has_plain_password(const PlainUsers::value_type& entry) {
  return find_password_hash(entry.second) != 0;
}

// Returns whether the text may be a bare SHA-1 or SHA-2 digest. Generated passwords are shorter.
bool looks_like_hex_digest(std::string_view text) {
  const std::size_t size = decode_hex(trim(take_until(text, ':'))).value_or("").size();
  return size == 20 || size == 32 || size == 48 || size == 64;
}

// Returns the user's line in `file` if it is a hash of this kind and password, and otherwise "".
std::string unchanged_user_line(std::string_view file, std::string_view user,
                                std::string_view password, PasswordKind kind) {
  const std::string prefix = std::string(user).append(":");
  for (LinesView lines(file); lines.next();) {
    if (!lines.line().starts_with(prefix)) continue;
    const auto parsed = PasswordFile::parse(lines.line());
    const PasswordEntry* const entry = parsed ? parsed->find(user) : nullptr;
    if (entry != nullptr && entry->kind == kind && verify(*entry, password).value_or(false))
      return std::string(lines.line());
  }
  return {};
}

}  // namespace

Result<HashedUser> hash_user(std::string_view user, std::string_view password, bool is_scram,
                             const RandomBytes& random, std::string_view current) {
  if (password.empty()) return failure("The password is empty; nothing is changed.");
  const std::string salt = new_salt(random);
  const PasswordKind kind = is_scram ? PasswordKind::scram_sha_256 : PasswordKind::argon2id;
  Result<std::string> line = unchanged_user_line(current, user, password, kind);
  if (line->empty())
    line = is_scram ? make_scram_entry(user, password, salt, kNewScramIterations)
                    : make_argon2id_entry(user, password, salt);
  if (!line) return tl::unexpected(std::move(line.error()));
  return HashedUser{is_scram ? "scram-sha-256" : "argon2id", std::move(*line)};
}

Result<GeneratedUsers> generate_users(const std::vector<std::string>& users,
                                      const RandomBytes& random) {
  if (users.empty())
    return failure("No user is named. Give the names as arguments, or on the standard input.");
  GeneratedUsers generated;
  for (const std::string& user : users) {
    const std::string& password = generated.passwords.emplace_back(encode_hex(random()));
    TRY(line, make_sha512_entry(user, password, new_salt(random)));
    if (!generated.lines.emplace(user, std::move(*line)).second)
      return failure("The user {} is named twice; nothing is changed.", tandemq::in_quotes(user));
  }
  return generated;
}

Result<ImportedUsers> import_users(std::string_view text, bool is_preview,
                                   const RandomBytes& random, std::string_view current) {
  PlainUsers users;
  if (const auto read = add_user_lines(text, users); !read)
    return failure("The users cannot be imported: {}.", read.error().text);
  if (users.empty()) return failure("The text has no line with NAME:PASSWORD or NAME:HASH.");
  for (const auto& [user, password] : users)
    if (looks_like_hex_digest(password))
      return failure(
          "The password of {} looks like a hash in hexadecimal, which is not supported. If it is "
          "a password, use 'passwd set', or hash the file first with 'mosquitto_passwd -U FILE'.",
          tandemq::in_quotes(user));
  const auto plain = static_cast<std::size_t>(std::ranges::count_if(users, has_plain_password));
  if (plain > kImportedPlainMax)
    return failure(
        "{} passwords are not hashed, and at most {} can be hashed at once. Import them in parts, "
        "or hash the file first with 'mosquitto_passwd -U FILE'.",
        plain, kImportedPlainMax);
  ImportedUsers imported;
  imported.summary = fmt::format("read {}: {} with a hash, {} with a plain password",
                                 plural(users.size(), "user"), users.size() - plain, plain);
  const auto hash = is_preview ? make_sha512_entry : make_argon2id_entry;
  for (const auto& entry : users) {
    Result<std::string> line = fmt::format("{}:{}", entry.first, entry.second);
    if (has_plain_password(entry))
      line = unchanged_user_line(current, entry.first, entry.second, PasswordKind::argon2id);
    if (line->empty()) line = hash(entry.first, entry.second, new_salt(random));
    if (!line) return tl::unexpected(std::move(line.error()));
    imported.lines.emplace(entry.first, std::move(*line));
  }
  return imported;
}

}  // namespace tandemq
