#include "broker/telemetry/handshake_tally.hpp"

namespace tandemq {

bool HandshakeTally::add_failure(std::string_view address, Instant now) {
  renew_if_old(now);
  ++failed_;
  if (addresses_.size() < kAddressesMin) addresses_.insert(client_network(address));
  return failed_ > succeeded_ && addresses_.size() == kAddressesMin;
}

bool HandshakeTally::add_success(Instant now) {
  renew_if_old(now);
  return ++succeeded_ >= failed_ + kLeadMin;
}

void HandshakeTally::renew_if_old(Instant now) {
  if (now < until_) return;
  *this = {};
  until_ = now + kPeriod;
}

}  // namespace tandemq
