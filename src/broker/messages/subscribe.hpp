// Handles SUBSCRIBE and UNSUBSCRIBE (3.8 to 3.11). Most take one step. A packet with very many
// filters continues in pages, one per tick, so that other clients are served in between; further
// packets from its own client are parked meanwhile. Core thread.
#pragma once

#include "mqtt/packet.hpp"
#include "mqtt/topic/subscription.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class Step;
struct Connection;

// A SUBSCRIBE or UNSUBSCRIBE in progress. Part of OngoingWork.
struct Subscribing {
  std::vector<mqtt::SubscribeEntry> entries;  // The entries of a SUBSCRIBE.
  std::uint32_t identifier = 0;
  std::vector<std::string> filters;  // The filters of an UNSUBSCRIBE.
  std::size_t next = 0;              // The index of the next entry or filter.
  mqtt::SubscriptionAck ack;
  std::string_view cause;  // The cause of the first rejection, which is a string literal.
  bool ack_sent = false;
  // The subscriptions that get the retained $SYS values. A filter may come more than once.
  std::map<std::string_view, Subscription> retained;
};

void subscribe(Step& step, Connection& connection, mqtt::Subscribe packet);
void unsubscribe(Step& step, Connection& connection, mqtt::Unsubscribe packet);
// Does the next page of one packet with very many filters. Called once per tick.
void continue_subscribing(Step& step);

// Sets No Local and Retain As Published on the subscriptions that a session had before its client
// became a bridge. A bridge needs both, so that it does not get its own messages back and sees
// which are retained, but 3.1.1 cannot ask for them. The options are recorded in the log.
void resume_bridge(Step& step, const Connection& connection);
// Expands the session's "$queue/" filters beyond `after`, from an earlier version or an import.
void expand_stored_queues(Step& step, SessionId id, const std::string& after = "$queue/");

}  // namespace tandemq
