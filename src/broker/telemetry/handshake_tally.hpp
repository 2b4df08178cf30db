// HandshakeTally counts a listener's TLS and WebSocket handshakes for a minute at a time, to tell a
// fault of the listener from the faults of single clients. Pure; part of Telemetry, on the core
// thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

namespace tandemq {

class HandshakeTally {
 public:
  static constexpr Seconds kPeriod = 60s;
  static constexpr std::size_t kAddressesMin = 10;  // Fewer addresses are reported one by one.
  // The lead of the successes that ends the problem, so that it does not come and go.
  static constexpr std::uint64_t kLeadMin = 10;

  // Counts a failure. Returns true if most handshakes have failed, from many addresses.
  bool add_failure(std::string_view address, Instant now);
  // Counts a success. Returns true if most handshakes have clearly succeeded.
  bool add_success(Instant now);

  [[nodiscard]] std::uint64_t failed() const { return failed_; }
  [[nodiscard]] std::uint64_t total() const { return failed_ + succeeded_; }

 private:
  void renew_if_old(Instant now);

  Instant until_;
  std::uint64_t failed_ = 0;
  std::uint64_t succeeded_ = 0;
  std::set<std::optional<IpAddress>> addresses_;  // At most kAddressesMin that have failed.
};

}  // namespace tandemq
