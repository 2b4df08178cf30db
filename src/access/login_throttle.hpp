// LoginThrottle: slows down password guessing. It counts new wrong guesses by client and by network
// address (for IPv6 the first 64 bits, a customer's prefix). After `max_failures` of them, the
// address has that number of slots for new guesses. A wrong guess occupies its slot for a pause
// that doubles with each further one. A correct guess frees its slot at once. Repeated wrong
// guesses by one client count only against that client, so one faulty device does not slow down its
// neighbours.
// The caller asks only about logins that were not verified before (login_memory.hpp).
// Pure: the caller supplies the time. Owned by BrokerContext; core thread.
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

// Of "192.0.2.7:50123" or "[2001:db8::1]:50123", as Origin has it, what the brake counts by:
// "192.0.2.7" or "2001:db8:0:0::/64"; of "unix:uid=1000,pid=42" the user, whatever the process. Of
// anything else, the text.
std::string network_of(std::string_view address);

class LoginThrottle {
 public:
  static constexpr std::size_t kEntriesMax = 20'000;  // Networks and clients, about 250 bytes each.
  static constexpr Milliseconds kPauseMin = 1s;       // The first pause.
  static constexpr Seconds kForgetAfter = 1h;         // Since the last failure.
  static constexpr Seconds kCheckMax = 30s;           // A guess without a result frees its place.

  struct Rules {
    std::uint32_t max_failures = 5;  // 0: the brake is off.
    Seconds pause_max = 60s;
  };
  struct Guess {
    std::string network;       // See network_of().
    std::string client;        // Client id and user name.
    bool has_session = false;  // The client has a session of this user, so it is known.
  };
  // A guess that may be checked. record_success(), record_failure() or withdraw() ends it.
  struct Attempt {
    std::string network;
    std::string client;
    Instant slot;  // Names the places that it has taken.
  };

  // None: the guess has to be refused without a check, and counts for nothing. A vouched client
  // needs no place of its address for its first guess.
  [[nodiscard]] std::optional<Attempt> admit(const Guess& guess, const Rules& rules, Instant now);
  // A password that was not known to be right. It makes up for one wrong guess of the address.
  void record_success(const Attempt& attempt);
  // Records a wrong guess, and returns how long the client has to wait for its response.
  Milliseconds record_failure(const Attempt& attempt, const Rules& rules, Instant now);
  void withdraw(const Attempt& attempt);  // The check said nothing.

  [[nodiscard]] bool has_failed(const Guess& guess) const;  // Its client, not only its address.
  [[nodiscard]] std::size_t count() const { return entries_.size(); }

 private:
  struct Entry {
    std::uint32_t failures = 0;
    Instant failed_at;
    std::vector<Instant> slots;  // Until when each is taken.
    std::list<std::string>::iterator order;
  };
  using Entries = std::map<std::string, Entry, std::less<>>;
  static Milliseconds pause_of(const Entry& entry, const Rules& rules);
  static bool has_slot(Entry& entry, const Rules& rules, Instant now);
  static void occupy_slot(Entry* entry, const Rules& rules, Instant until);
  [[nodiscard]] Entry* find(std::string_view key);  // Null: it has not failed.
  Entry& touch(const std::string& key, Instant now);
  void erase(Entries::iterator entry);
  void forget_before(Instant at);

  Entries entries_;
  std::list<std::string> by_failure_;  // The one that failed longest ago first.
};

}  // namespace tandemq
