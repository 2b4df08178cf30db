// ReplayedMessage: a message from diverged data, with the deliveries that it still owed. The node
// that has set it aside stores these bytes, and sends them to the primary. Pure; any thread.
//
//   the message (storage/journal/message.hpp) | u8 is_retained | u8 needs_routing
//   | varint count | count times: text client id | u8 qos | u8 retain
//     | varint count | subscription identifiers | varint count | mutations
//
// Two forms deliver nothing: a Sparkplug NCMD topic asks for the rebirth of its edge node, and a
// retained message without a payload reports that the value of its topic was deleted.
#pragma once

#include "storage/journal/mutation.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct ReplayedMessage {
  struct Receiver {
    std::string client_id;
    mqtt::QoS qos{};
    bool retain = false;
    SubscriptionIds subscription_ids;
    // A SessionOpened and its Subscribed, for a primary that lacks the session. Only the first
    // delivery of a page to this client has them.
    std::vector<Mutation> session{};
  };

  Message message;
  bool is_retained = false;    // Whether it was the last value of its topic.
  bool needs_routing = false;  // Its receivers are unknown, so it goes to the current subscribers.
  std::vector<Receiver> receivers{};
};

void write_replayed(Writer& writer, const ReplayedMessage& replayed);
ReplayedMessage read_replayed(Reader& reader);  // Check reader.ok() afterwards.

// A replayed message gets a new id, because ids rise, but sinks and other sites recognise it by the
// first one. That id is kept as its publisher, in a form that no client id can have.
void keep_first_id(Message& message);
// Returns the id by which others know the message. It differs from Message::id after a replay.
MessageId first_id(const Message& message);

}  // namespace tandemq
