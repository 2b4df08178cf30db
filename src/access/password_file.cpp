#include "access/password_file.hpp"

#include "access/digest.hpp"
#include "access/lines.hpp"
#include "base/base64.hpp"
#include "base/checksum.hpp"
#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "base/wire.hpp"

#include <algorithm>
#include <bit>
#include <optional>
#include <utility>
#include <vector>

#include <crypt.h>

namespace tandemq {
namespace {

constexpr std::string_view kScramMark = "scram-sha-256";
constexpr std::string_view kArgon2Mark = "argon2id";
constexpr std::size_t kArgon2SaltMin = 8;
constexpr std::size_t kArgon2HashMin = 16;
constexpr std::size_t kArgon2HashMax = 64;
constexpr std::size_t kArgon2HashSize = 32;  // The size of new hashes.
constexpr std::size_t kUsualSaltSize = 16;
constexpr std::size_t kBcryptSaltSize = 22;      // Characters.
constexpr std::uint32_t kBcryptRoundWork = 100;  // The PBKDF2 iterations that take as long.

Result<std::uint32_t> parse_iterations(std::string_view text, std::uint32_t least) {
  const auto value = parse_number<std::uint32_t>(text);
  if (!value || *value < least || *value > kPasswordIterationsMax)
    return failure("the iteration count is {}, but must be {} to {}", in_quotes(text), least,
                   kPasswordIterationsMax);
  return *value;
}

Result<std::string> parse_bytes(std::string_view text, std::string_view name, std::size_t size_min,
                                std::size_t size_max) {
  auto bytes = decode_base64(text);
  if (!bytes) return failure("the {} is not base64", name);
  if (bytes->size() < size_min || bytes->size() > size_max)
    return failure("the {} has {} bytes, but must have {} to {}", name, bytes->size(), size_min,
                   size_max);
  return *std::move(bytes);
}

std::string padded(std::string_view base64) {
  return std::string(base64).append((4 - base64.size() % 4) % 4, '=');
}

std::string unpadded_base64(std::string_view bytes) {
  const std::string text = encode_base64(bytes);
  return text.substr(0, text.find('='));
}

Result<PasswordEntry> parse_argon2id(std::string_view user,
                                     const std::vector<std::string_view>& fields) {
  if (fields.size() != 5 || fields[1] != kArgon2Version)
    return failure(
        "an Argon2id hash must have the form $argon2id$v=19$m=KIB,t=PASSES,p=LANES$SALT$HASH");
  const TRY(cost, parse_argon2_cost(fields[2]));
  TRY(salt, parse_bytes(padded(fields[3]), "salt", kArgon2SaltMin, kPasswordSaltSizeMax));
  TRY(hash, parse_bytes(padded(fields[4]), "hash", kArgon2HashMin, kArgon2HashMax));
  PasswordEntry entry;
  entry.user = user;
  entry.kind = PasswordKind::argon2id;
  entry.cost = *cost;
  entry.salt = *std::move(salt);
  entry.hash = *std::move(hash);
  return entry;
}

Result<PasswordEntry> parse_bcrypt(std::string_view user,
                                   const std::vector<std::string_view>& fields) {
  if (fields.size() != 3 || fields[2].size() != 53 || !is_alphanumeric_or("./", fields[2]))
    return failure("a bcrypt hash must have the form $2b$COST$ followed by 53 characters");
  const auto cost = parse_number<std::uint32_t>(fields[1]);
  if (!cost || *cost < 4 || *cost > 16)
    return failure("the bcrypt cost is {}, but must be 04 to 16", in_quotes(fields[1]));
  const std::string salt(fields[2].substr(0, kBcryptSaltSize));
  const std::string hash(fields[2].substr(kBcryptSaltSize));
  const std::uint32_t iterations = kBcryptRoundWork << *cost;
  return PasswordEntry{std::string(user), PasswordKind::bcrypt, iterations, {}, salt, hash, {}};
}

std::optional<bool> verify_bcrypt(const PasswordEntry& entry, std::string_view password) {
  const std::string phrase(password.substr(0, 72));  // bcrypt ignores further bytes.
  const std::string setting = fmt::format(
      "$2b${:02}${}", std::countr_zero(entry.iterations / kBcryptRoundWork), entry.salt);
  crypt_data memory{};
  const char* const hash = crypt_rn(phrase.c_str(), setting.c_str(), &memory, sizeof memory);
  if (hash == nullptr) return std::nullopt;
  return equal_in_constant_time(hash + setting.size(), entry.hash) &&
         phrase.find('\0') == std::string::npos;  // libxcrypt stops reading at a null byte.
}

Result<PasswordEntry> parse_go_auth(std::string_view user,
                                    const std::vector<std::string_view>& fields) {
  if (fields.size() != 5 || (fields[1] != "sha256" && fields[1] != "sha512"))
    return failure("the hash must have the form PBKDF2$sha512$ITERATIONS$SALT$HASH, or use sha256");
  const TRY(iterations, parse_iterations(fields[2], 1));
  const TRY(hash, parse_bytes(fields[4], "hash", 16, kSha512Size));
  const auto kind =
      fields[1] == "sha256" ? PasswordKind::go_auth_sha256 : PasswordKind::go_auth_sha512;
  const std::string salt = decode_base64(fields[3]).value_or(std::string(fields[3]));
  return PasswordEntry{std::string(user), kind, *iterations, {}, salt, *hash, {}};
}

// Tries both of mosquitto-go-auth's salt encodings, because a hash does not name its own.
bool verify_go_auth(const PasswordEntry& entry, std::string_view password) {
  const auto derive = entry.kind == PasswordKind::go_auth_sha256 ? pbkdf2_sha256 : pbkdf2_sha512;
  const auto matches_with = [&](std::string_view salt) {
    return equal_in_constant_time(derive(password, salt, entry.iterations, entry.hash.size()),
                                  entry.hash);
  };
  return matches_with(entry.salt) || matches_with(encode_base64(entry.salt));
}

// The layout of a hash, as selected by the name after its first '$'.
struct Head {
  PasswordKind kind;
  std::uint32_t iterations_min;  // 0 if the hash has no iteration count.
  std::size_t hash_size;
  bool has_server_key;
};

std::optional<Head> head_of(std::string_view mark) {
  if (mark == "6") return Head{PasswordKind::sha512, 0, kSha512Size, false};
  if (mark == "7") return Head{PasswordKind::pbkdf2_sha512, 1, kSha512Size, false};
  if (mark == kScramMark)
    return Head{PasswordKind::scram_sha_256, kScramIterationsMin, kSha256Size, true};
  return std::nullopt;
}

Result<PasswordEntry> parse_hash(std::string_view user, std::string_view text) {
  std::vector<std::string_view> fields;
  if (text.starts_with('$')) fields = split(text.substr(1), '$');
  if (!fields.empty() && fields.front() == kArgon2Mark) return parse_argon2id(user, fields);
  if (text.starts_with("$2a$") || text.starts_with("$2b$") || text.starts_with("$2y$"))
    return parse_bcrypt(user, fields);
  if (text.starts_with("PBKDF2$")) return parse_go_auth(user, split(text, '$'));
  const auto head = fields.empty() ? std::nullopt : head_of(fields.front());
  if (!head) return failure("no hash like $6$, $7$, $argon2id$, $scram-sha-256$, $2b$ or PBKDF2$");
  const std::size_t salt_at = head->iterations_min > 0 ? 2 : 1;
  if (fields.size() != salt_at + (head->has_server_key ? 3U : 2U))
    return failure("the hash has too few or too many parts");

  PasswordEntry entry;
  entry.user = user;
  entry.kind = head->kind;
  if (salt_at == 2) {
    const TRY(iterations, parse_iterations(fields[1], head->iterations_min));
    entry.iterations = *iterations;
  }
  TRY(salt, parse_bytes(fields[salt_at], "salt", 1, kPasswordSaltSizeMax));
  entry.salt = *std::move(salt);
  TRY(hash, parse_bytes(fields[salt_at + 1], "hash", head->hash_size, head->hash_size));
  entry.hash = *std::move(hash);
  if (!head->has_server_key) return entry;
  TRY(server_key, parse_bytes(fields[salt_at + 2], "server key", kSha256Size, kSha256Size));
  entry.server_key = *std::move(server_key);
  return entry;
}

Result<PasswordEntry> parse_line(std::string_view line) {
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos) return failure("no ':' after the user name");
  const std::string_view user = line.substr(0, colon);
  if (user.empty() || !is_mqtt_utf8(user)) return failure("the user name is empty or not UTF-8");
  auto entry = parse_hash(user, line.substr(colon + 1));
  if (!entry) return failure("user {}: {}", in_quotes(user), entry.error().text);
  return entry;
}

std::uint64_t argon2_kib_of(const PasswordEntry& entry) {
  if (entry.kind != PasswordKind::argon2id) return 0;
  return std::uint64_t{entry.cost.memory_kib} * entry.cost.passes;
}

Result<void> check_new(std::string_view user, std::string_view salt, std::size_t salt_min) {
  if (!is_valid_file_user(user))
    return failure(
        "The user name {} cannot be used in a password file: it must be UTF-8, not empty, without "
        "':' and control characters, and not begin with '#' or white space or end with it.",
        in_quotes(user));
  if (salt.size() < salt_min || salt.size() > kPasswordSaltSizeMax)
    return failure("The salt has {} bytes, but must have {} to {}.", salt.size(), salt_min,
                   kPasswordSaltSizeMax);
  return {};
}

std::string scram_client_key(std::string_view salted_password) {
  return hmac_sha256(salted_password, "Client Key");
}

}  // namespace

PasswordKind kind_of_hash(std::string_view hash) {
  if (!take_until(hash, '$').empty())
    return hash.starts_with("sha256") ? PasswordKind::go_auth_sha256 : PasswordKind::go_auth_sha512;
  if (hash.starts_with('2')) return PasswordKind::bcrypt;
  const auto head = head_of(take_until(hash, '$'));
  return head ? head->kind : PasswordKind::argon2id;
}

bool is_valid_file_user(std::string_view user) {
  return !user.empty() && is_mqtt_utf8(user) && user.front() != '#' &&
         user.find(':') == std::string_view::npos && trim(user) == user &&
         std::none_of(user.begin(), user.end(),
                      [](char byte) { return static_cast<unsigned char>(byte) < 0x20; });
}

Result<PasswordFile> PasswordFile::parse(std::string_view text) {
  PasswordFile file;
  file.secret_ = sha256(text);
  for (LinesView lines(text); lines.next();)
    if (const auto added = file.add(lines.line()); !added)
      return failure("password file, line {}: {}.", lines.number(), added.error().text);
  file.find_shapes(text);
  return file;
}

Result<PasswordFile> PasswordFile::edited(std::string_view before, std::string_view after) const {
  PasswordFile file = *this;
  file.is_own_.reset();
  const LineChangesView changes = changed_lines(before, after);
  for (const std::string_view line : changes.removed) file.remove(line);
  for (const std::string_view line : changes.added)
    if (!file.add(line)) return parse(after);  // The first invalid line may be an unchanged one.
  file.find_shapes(after);
  return file;
}

PasswordFile::Shard& PasswordFile::own_shard(std::string_view user) {
  const std::size_t index = checksum(user) % kShardCount;
  std::shared_ptr<Shard>& shard = shards_[index];
  if (!is_own_[index]) shard = std::make_shared<Shard>(shard ? *shard : Shard());
  is_own_[index] = true;
  return *shard;
}

Result<void> PasswordFile::add(std::string_view line) {
  TRY(entry, parse_line(line));
  ++work_.users;
  work_.pbkdf2_iterations += entry->iterations;
  work_.argon2_kib += argon2_kib_of(*entry);
  ++counts_[entry->kind];
  shapes_.erase(entry->kind);
  const std::string user = entry->user;
  if (!own_shard(user).try_emplace(user, std::move(*entry)).second)
    return failure("user {} is listed twice", tandemq::in_quotes(user));
  return {};
}

void PasswordFile::remove(std::string_view line) {
  const std::string user(take_until(line, ':'));
  const auto removed = own_shard(user).extract(user);
  ENSURE(!removed.empty(), "an edit begins with the text of the password file");
  const PasswordEntry& entry = removed.mapped();
  --work_.users;
  work_.pbkdf2_iterations -= entry.iterations;
  work_.argon2_kib -= argon2_kib_of(entry);
  if (--counts_[entry.kind] == 0) counts_.erase(entry.kind);
  shapes_.erase(entry.kind);
}

// Finds the shapes that add() and remove() have dropped, because another entry may now be first.
void PasswordFile::find_shapes(std::string_view text) {
  for (LinesView lines(text); shapes_.size() < counts_.size() && lines.next();) {
    std::string_view rest = lines.line();
    const std::string_view user = take_until(rest, ':');
    if (shapes_.contains(kind_of_hash(rest))) continue;
    const PasswordEntry& entry = *find(user);
    shapes_[entry.kind] = {entry.iterations, entry.salt.size(), entry.cost, entry.hash.size()};
  }
}

const PasswordEntry* PasswordFile::find(std::string_view user) const {
  const Shard* const shard = shards_[checksum(user) % kShardCount].get();
  if (shard == nullptr) return nullptr;
  const auto found = shard->find(user);
  return found == shard->end() ? nullptr : &found->second;
}

PasswordKind PasswordFile::kind_of_decoy(std::string_view user) const {
  auto kind = counts_.upper_bound(PasswordKind::sha512);  // All later kinds are slow.
  if (kind == counts_.end())
    return counts_.empty() ? PasswordKind::scram_sha_256 : PasswordKind::sha512;
  const std::uint64_t fast_count = kind == counts_.begin() ? 0 : counts_.begin()->second;
  const std::string digest = hmac_sha256(secret_, std::string("kind").append(user));
  for (std::uint64_t index = Reader(digest).u64() % (count() - fast_count); index >= kind->second;
       ++kind)
    index -= kind->second;
  return kind->first;
}

PasswordEntry PasswordFile::decoy(std::string_view user, PasswordKind kind) const {
  const auto found = shapes_.find(kind);
  const Shape shape = found == shapes_.end()
                          ? Shape{kScramIterationsMin, kUsualSaltSize, {}, kSha256Size}
                          : found->second;
  const auto derived = [&](std::string_view purpose) {
    return hmac_sha512(secret_, std::string(purpose).append(user));
  };
  const bool is_scram = kind == PasswordKind::scram_sha_256;
  PasswordEntry entry;
  entry.user = user;
  entry.kind = kind;
  entry.iterations = shape.iterations;
  entry.cost = shape.cost;
  entry.salt = derived("salt ").substr(0, shape.salt_size);
  entry.hash = derived("hash ").substr(0, shape.hash_size);
  if (kind == PasswordKind::bcrypt) entry.salt = encode_hex(entry.salt).substr(0, kBcryptSaltSize);
  if (is_scram) entry.server_key = derived("key ").substr(0, kSha256Size);
  return entry;
}

std::optional<bool> verify(const PasswordEntry& entry, std::string_view password) {
  switch (entry.kind) {
    case PasswordKind::sha512:
      return equal_in_constant_time(sha512(std::string(password).append(entry.salt)), entry.hash);
    case PasswordKind::pbkdf2_sha512:
      return equal_in_constant_time(pbkdf2_sha512(password, entry.salt, entry.iterations),
                                    entry.hash);
    case PasswordKind::scram_sha_256: {
      const std::string salted = pbkdf2_sha256(password, entry.salt, entry.iterations);
      return equal_in_constant_time(sha256(scram_client_key(salted)), entry.hash);
    }
    case PasswordKind::bcrypt:
      return verify_bcrypt(entry, password);
    case PasswordKind::go_auth_sha256:
    case PasswordKind::go_auth_sha512:
      return verify_go_auth(entry, password);
    case PasswordKind::argon2id: {
      const std::string hash = argon2id(password, entry.salt, entry.cost, entry.hash.size());
      if (hash.empty()) return std::nullopt;
      return equal_in_constant_time(hash, entry.hash);
    }
  }
  ENSURE(false, "a password entry has one of the kinds");
  return false;
}

Result<std::string> make_argon2id_entry(std::string_view user, std::string_view password,
                                        std::string_view salt) {
  TRY(checked, check_new(user, salt, kArgon2SaltMin));
  const Argon2Cost cost;
  const std::string hash = argon2id(password, salt, cost, kArgon2HashSize);
  if (hash.empty()) return failure("There is not enough memory to hash the password.");
  return fmt::format("{}:${}${}${}${}${}", user, kArgon2Mark, kArgon2Version, text_of(cost),
                     unpadded_base64(salt), unpadded_base64(hash));
}

Result<std::string> make_sha512_entry(std::string_view user, std::string_view password,
                                      std::string_view salt) {
  TRY(checked, check_new(user, salt, 1));
  return fmt::format("{}:$6${}${}", user, encode_base64(salt),
                     encode_base64(sha512(std::string(password).append(salt))));
}

Result<std::string> make_scram_entry(std::string_view user, std::string_view password,
                                     std::string_view salt, std::uint32_t iterations) {
  TRY(checked, check_new(user, salt, 1));
  if (iterations < kScramIterationsMin || iterations > kPasswordIterationsMax)
    return failure("The iteration count is {}, but must be {} to {}.", iterations,
                   kScramIterationsMin, kPasswordIterationsMax);
  const std::string salted = pbkdf2_sha256(password, salt, iterations);
  return fmt::format("{}:${}${}${}${}${}", user, kScramMark, iterations, encode_base64(salt),
                     encode_base64(sha256(scram_client_key(salted))),
                     encode_base64(hmac_sha256(salted, "Server Key")));
}

}  // namespace tandemq
