// ConnectQueue orders CONNECTs when many arrive at once, as after a failover. Each batch serves a
// limited number, so that connected clients are served in between. Clients whose sessions have
// subscriptions come first. A client that closed its connection while waiting is only served if it
// has sent further packets, and it never takes over another connection. Part of Clients; core
// thread.
#pragma once

#include "base/ids.hpp"
#include "mqtt/packet.hpp"

#include <cstddef>
#include <deque>

namespace tandemq {

class Step;
struct Connection;

struct ConnectQueue {
  [[nodiscard]] bool empty() const { return subscribers.empty() && others.empty(); }

  std::size_t served = 0;  // The CONNECTs served in this batch.
  std::deque<ConnectionId> subscribers;
  std::deque<ConnectionId> others;
};

// Serves the CONNECT of a new connection now, or queues it.
void receive_connect(Step& step, Connection& connection, mqtt::Connect packet);
// Serves the next queued CONNECTs, and sets a timer if more remain.
void serve_connects(Step& step);
// Records that the client closed its side before CONNACK. Closes the connection if its login is in
// progress and it has sent nothing further but PINGREQ or DISCONNECT.
void hang_up(Step& step, Connection& connection);
// Returns whether the client closed its side before CONNACK without sending DISCONNECT.
[[nodiscard]] bool has_given_up(const Connection& connection);

}  // namespace tandemq
