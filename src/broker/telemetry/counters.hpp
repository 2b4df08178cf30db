// Counters: what happened since the start, for $SYS, `status` and the metrics. They only rise.
// Owned by the broker's BrokerContext; core thread.
#pragma once

#include "base/commit_level.hpp"

#include <array>
#include <cstdint>

namespace tandemq {

struct Counters {
  std::uint64_t packets_received = 0;
  std::array<std::uint64_t, 3> messages_received{};         // PUBLISH from clients, by QoS.
  std::array<std::uint64_t, 3> messages_sent{};             // PUBLISH to clients, by QoS.
  std::array<std::uint64_t, kCommitLevels> acknowledged{};  // PUBACK and PUBREC, by their level.
  std::uint64_t bytes_received = 0;                         // Payload of those PUBLISHes.
  std::uint64_t bytes_sent = 0;
  std::uint64_t messages_on_route = 0;  // Of those received, see FastRoute.
  // Of other sites: received before by another path, or sent from here.
  std::uint64_t messages_repeated = 0;
  std::uint64_t connections_opened = 0;
  std::uint64_t connections_accepted = 0;  // CONNACK with success.
  std::uint64_t connections_refused = 0;   // CONNACK with an error, or no CONNECT at all.
  std::uint64_t logins_failed = 0;         // A wrong password, token or proof.
  std::uint64_t logins_repeated = 0;       // Of these, a wrong one that was tried before.
  std::uint64_t logins_throttled = 0;      // Refused without a check: too many wrong guesses.
  std::uint64_t logins_busy = 0;           // Refused because the check would have been too late.
  std::uint64_t logins_checked = 0;        // Passwords hashed, tokens verified, servers asked.
  std::uint64_t logins_remembered = 0;     // Right passwords that needed no hash.
  std::uint64_t takeovers = 0;
  std::uint64_t sessions_expired = 0;
  std::uint64_t protocol_errors = 0;
  std::uint64_t publishers_blocked = 0;
  std::uint64_t batches = 0;
  std::uint64_t table_rows = 0;  // Given to the tables, or deleted there.
};

}  // namespace tandemq
