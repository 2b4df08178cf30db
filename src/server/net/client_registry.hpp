// ClientRegistry collects the TCP endpoints of connected clients from the hubs, and sends them to
// the standby. Owned by PairLinks; core thread, but any thread may call opened() and closed().
#pragma once

#include "base/ids.hpp"
#include "base/mailbox.hpp"
#include "replication/client_tuples.hpp"
#include "replication/peer_link.hpp"

#include <optional>
#include <vector>

namespace tandemq {

class ClientRegistry {
 public:
  ClientRegistry();

  void opened(ConnectionId client, const FourTuple& tuple);
  void closed(ConnectionId client);

  void begin() { tuples_.begin(); }  // Starts a full update for a newly connected standby.
  void end() { tuples_.end(); }
  // Sends the standby the opened and closed connections that it does not know yet, as long as the
  // link's backlog is small. `link` may be null.
  void send_changes(PeerLink* link);

 private:
  struct Change {
    ConnectionId client{};
    std::optional<FourTuple> tuple;  // Set if the connection was opened, empty if it was closed.
  };

  Mailbox<Change> changes_;
  std::vector<Change> drained_;  // A member only to keep its capacity.
  ClientTuples tuples_;
};

}  // namespace tandemq
