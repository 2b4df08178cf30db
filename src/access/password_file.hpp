// PasswordFile is a parsed password file: users and the hashes of their passwords. A line is
// "USER:HASH". Empty lines and lines that begin with '#' are skipped. HASH is one of
//   $6$SALT$HASH               Mosquitto 1.x: SHA-512; read, and written for generated passwords
//   $7$ITERATIONS$SALT$HASH    Mosquitto 2.x: PBKDF2 with HMAC-SHA-512; only read
//   $argon2id$v=19$m=KIB,t=PASSES,p=LANES$SALT$HASH      RFC 9106; read and written
//   $scram-sha-256$ITERATIONS$SALT$STOREDKEY$SERVERKEY   RFC 5803's values; read and written
//   $2b$COST$SALTHASH          bcrypt, also as $2a$ and $2y$; only read
//   PBKDF2$sha512$ITERATIONS$SALT$HASH   mosquitto-go-auth, also with sha256; only read
// SALT, HASH and the keys are in base64, for Argon2id without padding. Does no file I/O. Shared by
// Access objects and immutable once loaded; any thread.
#pragma once

#include "access/argon2.hpp"
#include "base/result.hpp"

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace tandemq {

enum class PasswordKind : std::uint8_t {
  sha512,
  pbkdf2_sha512,
  scram_sha_256,
  argon2id,
  bcrypt,
  go_auth_sha256,
  go_auth_sha512
};

struct PasswordEntry {
  std::string user;
  PasswordKind kind = PasswordKind::scram_sha_256;
  std::uint32_t iterations = 0;  // 0 for sha512 and argon2id; the equivalent work for bcrypt.
  Argon2Cost cost;               // For argon2id only.
  std::string salt;              // Raw bytes, like the two fields below; text for bcrypt.
  std::string hash;              // The hash, or the StoredKey for scram_sha_256.
  std::string server_key;        // For scram_sha_256 only.
};

// Limits for the values in a line, so that a typo cannot block a worker for minutes.
constexpr std::uint32_t kPasswordIterationsMax = 10'000'000;
constexpr std::uint32_t kScramIterationsMin = 4'096;  // RFC 7677 section 4.
constexpr std::size_t kPasswordSaltSizeMax = 64;

// The work of checking each user's password once.
struct PasswordWork {
  std::uint64_t users = 0;
  std::uint64_t argon2_kib = 0;         // Memory times passes.
  std::uint64_t pbkdf2_iterations = 0;  // Includes an equivalent for bcrypt.
};

class PasswordFile {
 public:
  // Parses the file's text. The error names the first invalid line, and never quotes a hash.
  static Result<PasswordFile> parse(std::string_view text);
  // Returns the result of parse(after), but with this file's decoy key. `before` must be this
  // file's text. Only the lines that differ are parsed, and the files share most other entries.
  Result<PasswordFile> edited(std::string_view before, std::string_view after) const;

  // Returns the user's entry, or null if the user is not in the file.
  const PasswordEntry* find(std::string_view user) const;

  // Returns a fake entry for a user that is not in the file, so that responses do not show an
  // attacker which users exist. It is as costly to check as the file's first entry of this kind, is
  // always the same for one user and key, and matches no password.
  PasswordEntry decoy(std::string_view user, PasswordKind kind) const;
  // Sets the secret from which decoy() derives fake entries. It should survive changes of the file,
  // as the salts of real users do.
  void set_decoy_key(std::string key) { secret_ = std::move(key); }
  // Returns the hash type for an unknown user's fake entry: that of some entry with a slow hash,
  // always the same one. Without slow hashes it is sha512, and in an empty file scram_sha_256.
  [[nodiscard]] PasswordKind kind_of_decoy(std::string_view user) const;

  std::size_t count() const { return work_.users; }
  [[nodiscard]] const PasswordWork& work() const { return work_; }
  // Returns whether any hash is of a kind that the preview cannot read: bcrypt or later.
  [[nodiscard]] bool has_newer_kinds() const {
    return counts_.lower_bound(PasswordKind::bcrypt) != counts_.end();
  }

 private:
  // The properties of an entry that an attacker can see or measure.
  struct Shape {
    std::uint32_t iterations;
    std::size_t salt_size;
    Argon2Cost cost;
    std::size_t hash_size;
  };

  // The entries are divided by the checksum of the user name, so that an edit copies only a few.
  using Shard = std::map<std::string, PasswordEntry, std::less<>>;
  static constexpr std::size_t kShardCount = 256;

  Shard& own_shard(std::string_view user);
  Result<void> add(std::string_view line);
  void remove(std::string_view line);
  void find_shapes(std::string_view text);

  std::array<std::shared_ptr<Shard>, kShardCount> shards_;  // A shard without entries may be null.
  std::bitset<kShardCount> is_own_;                         // The shards that no earlier file has.
  std::map<PasswordKind, std::uint64_t> counts_;  // The number of entries of each kind; never 0.
  std::map<PasswordKind, Shape> shapes_;          // The shape of the first entry of each kind.
  std::string secret_;                            // The seed of decoys.
  PasswordWork work_;
};

// Returns the kind of the HASH in a valid line.
PasswordKind kind_of_hash(std::string_view hash);

// Returns whether the name can be written in a line of a password file.
bool is_valid_file_user(std::string_view user);

// Returns whether the password matches the entry, or nothing if there is not enough memory. This is
// deliberately slow, up to seconds, so never call it on a core or net thread.
std::optional<bool> verify(const PasswordEntry& entry, std::string_view password);

// Hashes the password and returns a line "USER:$argon2id$...", without a line feed. It is as slow
// as verify(). The caller supplies a random salt, usually of 16 bytes. Fails if the user name
// cannot appear in a line, or if the salt has an invalid size or memory runs out.
Result<std::string> make_argon2id_entry(std::string_view user, std::string_view password,
                                        std::string_view salt);
// Hashes the password and returns a line "USER:$scram-sha-256$...". It is as slow as verify(), and
// applies no SASLprep (see scram.hpp). The caller supplies a random salt. Fails if the user name
// cannot appear in a line, or if the salt's size or `iterations` is out of range.
Result<std::string> make_scram_entry(std::string_view user, std::string_view password,
                                     std::string_view salt, std::uint32_t iterations);
// Returns a line "USER:$6$...". The hash is fast, so the password must be too random to be guessed.
Result<std::string> make_sha512_entry(std::string_view user, std::string_view password,
                                      std::string_view salt);

}  // namespace tandemq
