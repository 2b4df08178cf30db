// BridgeAttempts remembers what earlier connections revealed about one remote address, and chooses
// the protocol version and options for the next connection.
//
// An old broker silently closes the connection when it does not know the version, but so does a
// proxy whose broker is down. A dialect that is accepted after such a close therefore proves only
// that the site is up, and the dialects are tried again from the start. Pure. Owned by a BridgeLink
// or a BridgeTester, and used on its thread.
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
  // Starts with no knowledge of the address. With `always_probes`, each pass through the protocol
  // versions begins with a trial connection that ends at CONNACK.
  explicit BridgeAttempts(const BridgeSettings& settings, bool always_probes = false);

  // Returns the options for the next connection, which point into this object. The caller adds the
  // password, the limits and the suspects.
  BridgeConnectOptions next_options(Instant now);
  // Records how a connection ended. Returns true if the next one should follow immediately.
  bool record_end(const BridgeProtocol& protocol, Instant now);
  void forget_denials() { fatal_filters_.clear(); }

 private:
  std::vector<BridgeDialect> dialects_;  // The dialects to try, the last successful one first.
  std::size_t tried_ = 0;                // The index of the dialect being tried.
  bool always_probes_;
  bool closed_before_connack_ = false;  // Whether that has happened in this round.
  bool site_is_up_ = false;
  BridgeConnectOptions learned_;  // The options that carry over to the next connection.
  BridgeEchoes echoes_;
  // The filters whose denial made the site disconnect, each with the time to retry it.
  std::map<std::string, Instant> fatal_filters_;
};

}  // namespace tandemq
