// Users and the hashes of their passwords: the password file, parsed. A line is "USER:HASH"; empty
// lines and lines that begin with '#' are skipped. HASH is one of
//   $6$SALT$HASH                              SHA-512 of password and salt, as Mosquitto 1.x has
//   it;
//                                             read, and written for generated passwords
//   $7$ITERATIONS$SALT$HASH                   Mosquitto 2.x: PBKDF2 with HMAC-SHA-512; read
//   $argon2id$v=19$m=KIB,t=PASSES,p=LANES$SALT$HASH     RFC 9106; read and written
//   $scram-sha-256$ITERATIONS$SALT$STOREDKEY$SERVERKEY   RFC 5803's values; read and written
// with SALT, HASH and keys in base64, of Argon2id without padding. Reads no file itself. An
// immutable value.
#pragma once

#include "access/argon2.hpp"
#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

enum class PasswordKind : std::uint8_t { sha512, pbkdf2_sha512, scram_sha_256, argon2id };

struct PasswordEntry {
  std::string user;
  PasswordKind kind = PasswordKind::scram_sha_256;
  std::uint32_t iterations = 0;  // 0 for sha512 and argon2id.
  Argon2Cost cost;               // For argon2id only.
  std::string salt;              // Bytes, as all below.
  std::string hash;              // For scram_sha_256 the StoredKey.
  std::string server_key;        // For scram_sha_256 only.
};

// Bounds for what a line may say, so that a slip of the pen does not stop a worker for minutes.
constexpr std::uint32_t kPasswordIterationsMax = 10'000'000;
constexpr std::uint32_t kScramIterationsMin = 4'096;  // RFC 7677 section 4.
constexpr std::size_t kPasswordSaltSizeMax = 64;

// The work of checking each user's password once.
struct PasswordWork {
  std::uint64_t users = 0;
  std::uint64_t argon2_kib = 0;  // Memory times passes.
  std::uint64_t pbkdf2_iterations = 0;
};

class PasswordFile {
 public:
  // The error names the first line that is wrong, and says why. It does not quote hashes.
  static Result<PasswordFile> parse(std::string_view text);

  // Null if the user is not in the file.
  const PasswordEntry* find(std::string_view user) const;

  // An entry for a user that is not in the file: as costly to check as the file's first entry of
  // this kind, always the same for one user and key, and opened by no password. Answers built from
  // it do not show an attacker which users exist.
  PasswordEntry decoy(std::string_view user, PasswordKind kind) const;
  // Should outlive changes of the file, as the salts of real users do.
  void set_decoy_key(std::string key) { secret_ = std::move(key); }
  // Returns the kind of the user's decoy: that of some entry with a slow hash, always the same one.
  // Without slow hashes it is sha512, and in an empty file scram_sha_256.
  [[nodiscard]] PasswordKind kind_of_decoy(std::string_view user) const;

  std::size_t count() const { return entries_.size(); }
  [[nodiscard]] const PasswordWork& work() const { return work_; }

 private:
  // What an onlooker sees of an entry, or could measure.
  struct Shape {
    std::uint32_t iterations;
    std::size_t salt_size;
    Argon2Cost cost;
    std::size_t hash_size;
  };

  Result<void> add(PasswordEntry entry);

  std::map<std::string, PasswordEntry, std::less<>> entries_;
  std::map<PasswordKind, Shape> shapes_;  // Of each kind's first entry.
  std::vector<PasswordKind> kinds_;       // Of all entries with a slow hash.
  std::string secret_;                    // The seed of decoys.
  PasswordWork work_;
};

// Whether the password is the entry's; none if there was no memory to find out. Slow on purpose, up
// to seconds for a large number of iterations: never to be called on a core or net thread.
std::optional<bool> verify(const PasswordEntry& entry, std::string_view password);

// A line "USER:$scram-sha-256$..." without its end. As slow as verify. The salt is random bytes
// of the caller (16 are usual). An error if a line cannot hold the user name, or the numbers are
// out of bounds. The password is hashed as it is written: no SASLprep, see scram.hpp.
// make_argon2id_entry() is the same for "USER:$argon2id$...".
Result<std::string> make_argon2id_entry(std::string_view user, std::string_view password,
                                        std::string_view salt);
Result<std::string> make_scram_entry(std::string_view user, std::string_view password,
                                     std::string_view salt, std::uint32_t iterations);
// Returns a line "USER:$6$...". The hash is fast, so the password must be too random to be guessed.
Result<std::string> make_sha512_entry(std::string_view user, std::string_view password,
                                      std::string_view salt);

}  // namespace tandemq
