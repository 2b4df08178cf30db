#include "access/login_brake.hpp"

#include "base/ip_address.hpp"

#include <algorithm>

namespace tandemq {
namespace {

std::string client_key(const LoginBrake::Guess& guess) {
  return guess.network + '\n' + guess.client;
}

}  // namespace

std::string network_of(std::string_view address) {
  if (address.starts_with("unix:")) return std::string(address.substr(0, address.find(',')));
  const auto network = client_network(address);
  if (!network) return std::string(address);
  return format_ip_address(*network) + (network->is_v6 ? "/64" : "");
}

std::optional<LoginBrake::Pass> LoginBrake::admit(const Guess& guess, const Rules& rules,
                                                  Instant now) {
  Pass pass{guess.network, client_key(guess), now + kCheckMax};
  if (rules.max_failures == 0) return pass;
  forget_before(now);
  Entry* client = find(pass.client);
  Entry* network = find(pass.network);
  if (client != nullptr && !has_place(*client, rules, now)) return std::nullopt;
  if (network != nullptr && !has_place(*network, rules, now)) {
    if (!guess.vouched || client != nullptr) return std::nullopt;
    network = nullptr;
  }
  take_place(client, rules, pass.place);
  take_place(network, rules, pass.place);
  return pass;
}

void LoginBrake::right(const Pass& pass) {
  withdraw(pass);
  if (const auto client = entries_.find(pass.client); client != entries_.end()) erase(client);
  if (Entry* network = find(pass.network); network != nullptr && network->failures > 0)
    --network->failures;
}

Milliseconds LoginBrake::wrong(const Pass& pass, const Rules& rules, Instant now) {
  withdraw(pass);
  if (rules.max_failures == 0) return 0ms;
  Entry& client = touch(pass.client, now);
  Entry& network = touch(pass.network, now);
  if (++client.failures == 1) ++network.failures;
  const Milliseconds pause = std::max(pause_of(client, rules), pause_of(network, rules));
  take_place(&client, rules, now + pause);
  take_place(&network, rules, now + pause);
  return pause;
}

void LoginBrake::withdraw(const Pass& pass) {
  for (const std::string& key : {pass.client, pass.network}) {
    Entry* entry = find(key);
    if (entry == nullptr) continue;
    const auto place = std::find(entry->places.begin(), entry->places.end(), pass.place);
    if (place != entry->places.end()) entry->places.erase(place);
  }
}

bool LoginBrake::has_failed(const Guess& guess) const {
  return entries_.contains(client_key(guess));
}

Milliseconds LoginBrake::pause_of(const Entry& entry, const Rules& rules) {
  constexpr std::uint32_t kDoublingsMax = 30;
  if (entry.failures < rules.max_failures) return 0ms;
  const std::uint32_t doublings = std::min(entry.failures - rules.max_failures, kDoublingsMax);
  return std::min<Milliseconds>(kPauseMin * (1 << doublings), rules.pause_max);
}

bool LoginBrake::has_place(Entry& entry, const Rules& rules, Instant now) {
  std::erase_if(entry.places, [now](Instant until) { return until <= now; });
  return entry.failures < rules.max_failures || entry.places.size() < rules.max_failures;
}

void LoginBrake::take_place(Entry* entry, const Rules& rules, Instant until) {
  if (entry != nullptr && entry->failures >= rules.max_failures) entry->places.push_back(until);
}

LoginBrake::Entry* LoginBrake::find(std::string_view key) {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : &found->second;
}

LoginBrake::Entry& LoginBrake::touch(const std::string& key, Instant now) {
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

void LoginBrake::erase(Entries::iterator entry) {
  by_failure_.erase(entry->second.order);
  entries_.erase(entry);
}

void LoginBrake::forget_before(Instant at) {
  while (!by_failure_.empty()) {
    const auto oldest = entries_.find(by_failure_.front());
    if (at < oldest->second.failed_at + kForgetAfter) return;
    erase(oldest);
  }
}

}  // namespace tandemq
