#include "access/login_throttle.hpp"

#include "base/ip_address.hpp"

#include <algorithm>

namespace tandemq {
namespace {

std::string client_key(const LoginThrottle::Guess& guess) {
  return guess.network + '\n' + guess.client;
}

}  // namespace

std::string network_of(std::string_view address) {
  if (address.starts_with("unix:")) return std::string(address.substr(0, address.find(',')));
  const auto network = client_network(address);
  if (!network) return std::string(address);
  return format_ip_address(*network) + (network->is_v6 ? "/64" : "");
}

std::optional<LoginThrottle::Attempt> LoginThrottle::admit(const Guess& guess, const Rules& rules,
                                                           Instant now) {
  Attempt attempt{guess.network, client_key(guess), now + kCheckMax};
  if (rules.max_failures == 0) return attempt;
  forget_before(now);
  Entry* client = find(attempt.client);
  Entry* network = find(attempt.network);
  if (client != nullptr && !has_slot(*client, rules, now)) return std::nullopt;
  if (network != nullptr && !has_slot(*network, rules, now)) {
    if (!guess.has_session || client != nullptr) return std::nullopt;
    network = nullptr;
  }
  occupy_slot(client, rules, attempt.slot);
  occupy_slot(network, rules, attempt.slot);
  return attempt;
}

void LoginThrottle::record_success(const Attempt& attempt) {
  withdraw(attempt);
  if (const auto client = entries_.find(attempt.client); client != entries_.end()) erase(client);
  if (Entry* network = find(attempt.network); network != nullptr && network->failures > 0)
    --network->failures;
}

Milliseconds LoginThrottle::record_failure(const Attempt& attempt, const Rules& rules,
                                           Instant now) {
  withdraw(attempt);
  if (rules.max_failures == 0) return 0ms;
  Entry& client = touch(attempt.client, now);
  Entry& network = touch(attempt.network, now);
  if (++client.failures == 1) ++network.failures;
  const Milliseconds pause = std::max(pause_of(client, rules), pause_of(network, rules));
  occupy_slot(&client, rules, now + pause);
  occupy_slot(&network, rules, now + pause);
  return pause;
}

void LoginThrottle::withdraw(const Attempt& attempt) {
  for (const std::string& key : {attempt.client, attempt.network}) {
    Entry* entry = find(key);
    if (entry == nullptr) continue;
    const auto slot = std::find(entry->slots.begin(), entry->slots.end(), attempt.slot);
    if (slot != entry->slots.end()) entry->slots.erase(slot);
  }
}

bool LoginThrottle::has_failed(const Guess& guess) const {
  return entries_.contains(client_key(guess));
}

Milliseconds LoginThrottle::pause_of(const Entry& entry, const Rules& rules) {
  constexpr std::uint32_t kDoublingsMax = 30;
  if (entry.failures < rules.max_failures) return 0ms;
  const std::uint32_t doublings = std::min(entry.failures - rules.max_failures, kDoublingsMax);
  return std::min<Milliseconds>(kPauseMin * (1 << doublings), rules.pause_max);
}

bool LoginThrottle::has_slot(Entry& entry, const Rules& rules, Instant now) {
  std::erase_if(entry.slots, [now](Instant until) { return until <= now; });
  return entry.failures < rules.max_failures || entry.slots.size() < rules.max_failures;
}

void LoginThrottle::occupy_slot(Entry* entry, const Rules& rules, Instant until) {
  if (entry != nullptr && entry->failures >= rules.max_failures) entry->slots.push_back(until);
}

LoginThrottle::Entry* LoginThrottle::find(std::string_view key) {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : &found->second;
}

LoginThrottle::Entry& LoginThrottle::touch(const std::string& key, Instant now) {
  auto found = entries_.find(key);
  if (found == entries_.end()) {
    if (entries_.size() >= kEntriesMax) erase(entries_.find(by_failure_.front()));
    found = entries_.try_emplace(key).first;
    found->second.order = by_failure_.insert(by_failure_.end(), key);
  } else {
    by_failure_.splice(by_failure_.end(), by_failure_, found->second.order);
  }
  found->second.failed_at = now;
  return found->second;
}

void LoginThrottle::erase(Entries::iterator entry) {
  by_failure_.erase(entry->second.order);
  entries_.erase(entry);
}

void LoginThrottle::forget_before(Instant at) {
  while (!by_failure_.empty()) {
    const auto oldest = entries_.find(by_failure_.front());
    if (at < oldest->second.failed_at + kForgetAfter) return;
    erase(oldest);
  }
}

}  // namespace tandemq
