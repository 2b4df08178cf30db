// This directory has the records that the broker writes for operators while it serves: counters,
// drops, histories, problems, the audit trail and $SYS. They are written on the path of messages,
// so each is cheap to update and bounded in memory. Searching and explaining them is left to
// src/broker/diagnostics.
//
// Counters has the totals since the start, for $SYS, `status` and the metrics. They only increase.
// Owned by BrokerContext; core thread.
#pragma once

#include "base/commit_level.hpp"

#include <array>
#include <cstdint>

namespace tandemq {

struct Counters {
  std::uint64_t packets_received = 0;
  std::array<std::uint64_t, 3> messages_received{};         // PUBLISH packets from clients, by QoS.
  std::array<std::uint64_t, 3> messages_sent{};             // PUBLISH packets to clients, by QoS.
  std::array<std::uint64_t, kCommitLevels> acknowledged{};  // PUBACKs and PUBRECs, by commit level.
  std::uint64_t bytes_received = 0;                         // Payload bytes of PUBLISH packets.
  std::uint64_t bytes_sent = 0;
  std::uint64_t messages_on_route = 0;  // Received messages that took a FastRoute.
  // Messages from other sites that had already arrived by another path, or were sent from here.
  std::uint64_t messages_repeated = 0;
  std::uint64_t connections_opened = 0;
  std::uint64_t connections_accepted = 0;  // CONNACKs with success.
  // Connections that were refused before they were accepted.
  std::uint64_t connections_refused = 0;
  std::uint64_t logins_failed = 0;     // Wrong passwords, tokens or proofs.
  std::uint64_t logins_repeated = 0;   // Failed logins that had been tried before.
  std::uint64_t logins_throttled = 0;  // Logins refused unchecked after too many wrong guesses.
  std::uint64_t logins_busy = 0;       // Logins refused because the check would have been too late.
  std::uint64_t logins_checked = 0;    // Passwords hashed, tokens verified and servers asked.
  std::uint64_t logins_remembered = 0;  // Correct passwords that needed no hash.
  std::uint64_t takeovers = 0;
  std::uint64_t sessions_expired = 0;
  std::uint64_t protocol_errors = 0;
  std::uint64_t publishers_blocked = 0;
  std::uint64_t batches = 0;
  std::uint64_t table_rows = 0;  // Rows written to or deleted from the tables.
};

}  // namespace tandemq
