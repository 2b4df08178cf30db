// LoginThrottle slows down password guessing. It counts new wrong guesses by client and by network
// address (for IPv6 the first 64 bits, a customer's prefix). After `max_failures` of them, the
// address has that number of slots for new guesses. A wrong guess occupies its slot for a pause
// that doubles with each further one. A correct guess frees its slot at once. Repeated wrong
// guesses by one client count only against that client, so one faulty device does not slow down its
// neighbours. The caller asks only about logins that were not verified before (login_memory.hpp).
// Pure: the caller supplies the time. Owned by BrokerContext or ConsoleLogins; core thread.
#pragma once

#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns the key under which the throttle counts a client's address: "192.0.2.7" for
// "192.0.2.7:50123", "1:2:3:4::/64" for "[1:2:3:4::9]:50123", and "unix:uid=1000" for
// "unix:uid=1000,pid=42". Returns any other text unchanged.
std::string network_of(std::string_view address);

class LoginThrottle {
 public:
  static constexpr std::size_t kEntriesMax = 20'000;  // Networks and clients, about 250 bytes each.
  static constexpr Milliseconds kPauseMin = 1s;       // The first pause.
  static constexpr Seconds kForgetAfter = 1h;  // An entry expires this long after its last failure.
  // A guess without a result frees its slot after this time.
  static constexpr Seconds kCheckMax = 30s;

  struct Rules {
    std::uint32_t max_failures = 5;  // 0 turns throttling off.
    Seconds pause_max = 60s;
  };
  struct Guess {
    std::string network;       // See network_of().
    std::string client;        // Client id and user name.
    bool has_session = false;  // Whether the client already has a session with this user name.
  };
  // An admitted guess. End it with record_success(), record_failure() or withdraw().
  struct Attempt {
    std::string network;
    std::string client;
    Instant slot;  // The expiry time of the slots that it occupies, which identifies them.
  };

  // Decides whether a password guess may be checked now, and reserves its slots. Returns nothing if
  // it must be refused unchecked, which does not count as a failure. A client with a session and no
  // failures is admitted even if its network has no free slot.
  [[nodiscard]] std::optional<Attempt> admit(const Guess& guess, const Rules& rules, Instant now);
  // Records a successful login: frees its slots, clears the client's failures, and lowers its
  // network's failure count by one.
  void record_success(const Attempt& attempt);
  // Records a wrong guess, and returns how long the client has to wait for its response.
  Milliseconds record_failure(const Attempt& attempt, const Rules& rules, Instant now);
  void withdraw(const Attempt& attempt);  // Frees the attempt's slots without recording a result.

  // Returns whether this client has failed before. Failures of others in its network do not count.
  [[nodiscard]] bool has_failed(const Guess& guess) const;
  [[nodiscard]] std::size_t count() const { return entries_.size(); }

 private:
  struct Entry {
    std::uint32_t failures = 0;
    Instant failed_at;
    std::vector<Instant> slots;  // The times until which the slots are occupied.
    std::list<std::string>::iterator order;
  };
  using Entries = std::map<std::string, Entry, std::less<>>;
  static Milliseconds pause_of(const Entry& entry, const Rules& rules);
  static bool has_slot(Entry& entry, const Rules& rules, Instant now);
  static void occupy_slot(Entry* entry, const Rules& rules, Instant until);
  [[nodiscard]] Entry* find(std::string_view key);  // Returns null if the key has no failures.
  Entry& touch(const std::string& key, Instant now);
  void erase(Entries::iterator entry);
  void forget_before(Instant at);

  Entries entries_;
  std::list<std::string> by_failure_;  // The keys in the order of their last failure, oldest first.
};

}  // namespace tandemq
