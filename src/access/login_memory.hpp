// LoginMemory is a cache of checked logins, so that no password is hashed twice. It keeps a digest
// of each: HMAC-SHA256 under a random key over user, password and stored hash, truncated to 128
// bits. A password change alters the digest, so old entries no longer match. Successful and failed
// logins have separate tables, so failures never evict a successful login. The successful ones
// survive a restart in daemon/node/login_cache, which is never on a disk.
// The standby receives the digests of successful logins over the replication link. Both nodes
// derive the key from the pair's secret and a random salt. Only the salt is sent.
// Pure: the caller supplies the salt. Owned by Node, after promotion by BrokerContext; core thread.
#pragma once

#include "access/digest.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

namespace tandemq {

using LoginDigest = std::array<char, 16>;

class LoginMemory {
 public:
  static constexpr std::size_t kValidMax = 262'144;  // About 15 MB.
  static constexpr std::size_t kInvalidMax = 32'768;
  static constexpr std::size_t kSaltSize = 32;
  static constexpr std::size_t kSavedBytesMax = 2 * kValidMax * sizeof(LoginDigest);

  enum class Verdict : std::uint8_t { unknown, valid, invalid };

  // Creates an empty cache whose digest key is derived from `secret` and `salt`. `secret` may be
  // empty if the link to the standby is encrypted, or there is none.
  explicit LoginMemory(std::string secret = {}, std::string salt = {});

  [[nodiscard]] LoginDigest digest_of(std::initializer_list<std::string_view> parts);
  // Returns the cached verdict, and marks the entry as recently used.
  [[nodiscard]] Verdict find(const LoginDigest& digest);
  // Records whether a login is valid. Returns true if the verdict is new or has changed.
  bool put(const LoginDigest& digest, bool valid);
  [[nodiscard]] std::size_t valid_count() const { return valid_.count(); }

  // Receives the salt and the digests of successful logins. With `replaces`, the bytes are the salt
  // and all digests; otherwise they are further digests.
  using Saver = std::function<void(std::string_view bytes, bool replaces)>;
  // Loads the salt and the successful logins from `saved`, the bytes that an earlier Saver
  // received, and sends later changes to `saver`. Ignores `saved` if it is shorter than a salt.
  void restore(std::string_view saved, Saver saver);

  // ---- For the primary, which sends the digests to a standby.
  [[nodiscard]] const std::string& salt() const { return salt_; }
  // Queues the digests of all successful logins, now and later, for take_unshared() to send to a
  // new standby.
  void begin_sharing();
  void end_sharing();
  // Removes up to `count_max` queued digests, and returns them concatenated.
  [[nodiscard]] std::string take_unshared(std::size_t count_max);

  // ---- For the standby.
  void set_salt(std::string salt);  // Sets the salt. A different salt empties the cache.
  // Records concatenated digests as valid logins. An incomplete one at the end is ignored.
  void learn(std::string_view digests);

 private:
  struct Hash {
    std::size_t operator()(const LoginDigest& digest) const {
      std::size_t hash = 0;
      std::memcpy(&hash, digest.data(), sizeof hash);
      return hash;
    }
  };
  // Remembers at least the last `max / 2` digests that were put or found, and at most `max`.
  class Recent {
   public:
    explicit Recent(std::size_t max) : half_(max / 2) {}
    // Adds the digest. Returns true if it is new.
    bool put(const LoginDigest& digest);
    [[nodiscard]] bool find(const LoginDigest& digest);
    void erase(const LoginDigest& digest);
    [[nodiscard]] std::size_t count() const { return young_.size() + old_.size(); }
    void append_to(std::vector<LoginDigest>& out) const;

   private:
    std::size_t half_;
    std::unordered_set<LoginDigest, Hash> young_;
    std::unordered_set<LoginDigest, Hash> old_;
  };

  void save(std::string_view digests);

  std::string secret_;
  std::string salt_;
  HmacSha256 hmac_;
  Recent valid_{kValidMax};
  Recent invalid_{kInvalidMax};
  bool shares_ = false;
  std::vector<LoginDigest> unshared_;
  Saver saver_;
  // The number of bytes that the saver has, including the salt. 0: it does not have this salt.
  std::size_t saved_bytes_ = 0;
};

}  // namespace tandemq
