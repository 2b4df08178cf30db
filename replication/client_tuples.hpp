// ClientTuples and ClientMirror: replicate the TCP endpoints of the primary's clients to the
// standby, which needs them to wake those clients after a takeover (failover/vip/tickle.hpp). They
// travel in ClientEndpoints frames, at a lower priority than records, and are never logged. Pure;
// core thread.
#pragma once

#include "base/ip_address.hpp"
#include "replication/protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace tandemq {

// The limit of tracked clients, about 30 MB. Further clients are not woken, and notice a failover
// at their next keep-alive.
inline constexpr std::size_t kTuplesMax = 262'144;

// The primary's side.
class ClientTuples {
 public:
  static constexpr std::size_t kPieceMax = 1'024;  // The maximum number of clients in one frame.

  void opened(std::uint64_t client, const FourTuple& tuple);
  void closed(std::uint64_t client);

  void begin();  // Queues all clients for a newly connected standby.
  void end();    // Stops queueing, because the standby has disconnected.
  // Removes and returns the next frame of opened and closed client connections, or nothing if the
  // standby is up to date.
  [[nodiscard]] std::optional<ClientEndpoints> take_piece();
  [[nodiscard]] std::size_t size() const { return here_.size(); }

 private:
  std::map<std::uint64_t, FourTuple> here_;
  std::set<std::uint64_t> unsent_;  // Clients whose opening or closing has not been sent yet.
  bool has_standby_ = false;
  bool begins_ = false;  // The standby has not been sent a frame yet.
};

// The standby's side. It keeps its contents when the link is lost, which is when they are needed.
class ClientMirror {
 public:
  void apply(const ClientEndpoints& piece);
  [[nodiscard]] std::vector<FourTuple> all() const;
  [[nodiscard]] std::size_t size() const { return here_.size(); }

 private:
  std::map<std::uint64_t, FourTuple> here_;
};

}  // namespace tandemq
