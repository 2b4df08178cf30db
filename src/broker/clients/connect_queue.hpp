// ConnectQueue: the order in which CONNECTs are served when many arrive at once, as after a
// failover. A number of them is served in each batch, so that connected clients are served in
// between. Clients whose sessions have subscriptions come first. A client that has hung up while it
// waited is not served, unless it has left messages, and it takes over no other connection. Part of
// Clients; core thread.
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

  std::size_t served = 0;  // In this batch.
  std::deque<ConnectionId> subscribers;
  std::deque<ConnectionId> others;
};

// The first packet of a connection. Serves it now, or puts it into the queue.
void receive_connect(Step& step, Connection& connection, mqtt::Connect packet);
// Serves the next ones of the queue.
void serve_connects(Step& step);
// The client has closed its side before its CONNECT was answered.
void hang_up(Step& step, Connection& connection);
// Whether it has done so without a DISCONNECT.
[[nodiscard]] bool has_given_up(const Connection& connection);

}  // namespace tandemq
