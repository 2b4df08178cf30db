// TicketKeys provides the keys of TLS session tickets. They are derived only from a secret and the
// time, with HKDF-SHA-256 (RFC 5869). Two nodes with the same secret therefore have the same keys
// without communicating, and a client can resume its session on either. A key is current for one
// period. The previous key is accepted too, and so is the next one, because clocks differ. Keys are
// computed once per period. Shared by the TlsContexts; any thread.
#pragma once

#include "base/time.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace tandemq {

struct TicketKey {
  std::array<std::uint8_t, 16> name{};
  std::array<std::uint8_t, 32> cipher{};  // AES-256-CBC
  std::array<std::uint8_t, 32> mac{};     // HMAC-SHA-256
  bool current = true;
};

class TicketKeys {
 public:
  static constexpr Seconds kPeriod = 6h;

  explicit TicketKeys(std::string_view secret);
  static std::shared_ptr<const TicketKeys> random();  // Returns keys that only this process knows.

  // Returns the key for new tickets. `now_s` is Unix time in seconds.
  [[nodiscard]] TicketKey current(std::int64_t now_s) const;
  // Returns the key with this name, or nothing if it is not accepted now.
  [[nodiscard]] std::optional<TicketKey> find(std::span<const std::uint8_t, 16> name,
                                              std::int64_t now_s) const;

 private:
  // The keys that are accepted in a period, with the period's own key first.
  struct Accepted {
    std::int64_t period = 0;
    std::array<TicketKey, 3> keys;
  };
  [[nodiscard]] std::shared_ptr<const Accepted> accepted_at(std::int64_t now_s) const;
  [[nodiscard]] TicketKey key_of(std::int64_t period) const;

  std::string extracted_;                             // The PRK of HKDF.
  mutable std::mutex mutex_;                          // Guards accepted_.
  mutable std::shared_ptr<const Accepted> accepted_;  // The keys of the last requested period.
};

}  // namespace tandemq
