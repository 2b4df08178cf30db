// SUBSCRIBE and UNSUBSCRIBE (3.8 to 3.11). Most are done in one step. One with very many filters
// continues in pages, one a tick, so that other clients are served in between; what its own client
// sends meanwhile is parked.
#pragma once

#include "mqtt/packet.hpp"
#include "topic/subscription.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class Step;
struct Connection;

// A packet that is under way.
struct Subscribing {
  std::vector<mqtt::SubscribeEntry> entries;  // Of a SUBSCRIBE,
  std::uint32_t identifier = 0;
  std::vector<std::string> filters;  // and of an UNSUBSCRIBE.
  std::size_t next = 0;              // The entry or filter with which it continues.
  mqtt::SubscriptionAck ack;
  std::string_view cause;  // Of the first that is refused; a text of the program.
  bool ack_sent = false;
  // The subscriptions that get the retained $SYS values. A filter may come more than once.
  std::map<std::string_view, Subscription> retained;
};

void subscribe(Step& step, Connection& connection, mqtt::Subscribe packet);
void unsubscribe(Step& step, Connection& connection, mqtt::Unsubscribe packet);
// Continues packets with very many filters. Called once a tick.
void continue_subscribing(Step& step);

// The subscriptions of a bridge, a connection with the bridge bit, have No Local and Retain As
// Published: it does not get its own messages back, and sees which messages are retained. 3.1.1
// cannot ask for them. They are part of the subscription and so of the log. Those that the session
// had before it became a bridge's get them here.
void resume_bridge(Step& step, const Connection& connection);

}  // namespace tandemq
