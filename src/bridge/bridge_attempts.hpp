// BridgeAttempts: what the earlier connections of a bridge have shown about the other site, and so
// how the next one begins.
//
// Old brokers close the connection without a word at a version that they do not know, and so does
// a proxy whose broker is away. So a dialect that is accepted after such a close only proves that
// the site is up. The dialects are then tried again from the start.
// Pure. Owned by a BridgeLink or a BridgeTester.
#pragma once

#include "base/time.hpp"
#include "bridge/bridge_echoes.hpp"
#include "bridge/bridge_protocol.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace tandemq {

class BridgeAttempts {
 public:
  // `always_probes`: each round begins with a connection that ends at its CONNACK.
  explicit BridgeAttempts(const BridgeSettings& settings, bool always_probes = false);

  // Returns the next greeting, without password, limits and suspects. It refers to this object.
  BridgeConnectOptions next_options(Instant now);
  // The dialogue has ended. Returns true if the next connection follows at once.
  bool record_end(const BridgeProtocol& protocol, Instant now);
  void forget_denials() { fatal_filters_.clear(); }

 private:
  std::vector<BridgeDialect> dialects_;  // The one that has worked last comes first.
  std::size_t tried_ = 0;                // In this round.
  bool always_probes_;
  bool closed_before_connack_ = false;  // A connection of this round was closed before CONNACK.
  bool site_is_up_ = false;
  bool after_loss_ = false;
  SessionFlag session_flag_ = SessionFlag::unknown;
  BridgeEchoes echoes_;
  // Filters after whose denial the site has closed the connection, and when to ask again.
  std::map<std::string, Instant> fatal_filters_;
};

}  // namespace tandemq
