// This directory has the path of a message: publish validates it, route finds its receivers,
// deliver sends or queues it, and acknowledge completes the handshake. It also handles
// subscriptions, retained messages and backpressure. All of it shares the core thread, so any work
// that a client can make long is done in pages.
//
// route() takes a message to its subscribers, its shared groups and the retained message of its
// topic. It decides once for the whole message, so that the publisher gets one accurate
// acknowledgement.
//
// A message with thousands of receivers is a broadcast. It is routed in pages, by the ticks that
// follow its step. Nothing else changes the State meanwhile, and the record is sealed only after
// the last page. So no message overtakes it, and after a failover all receivers have it or none.
#pragma once

#include "broker/step.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace tandemq {

// An incoming message, before it is known whether the log must hold it.
struct Publication {
  std::shared_ptr<Message> message;       // The only reference to the message, which has no id yet.
  SessionId publisher = SessionId::none;  // The session for No Local [MQTT-3.8.3-3].
  bool may_wait = false;  // Whether the publisher can be refused or blocked by a full queue.
  bool at_once = false;   // The caller needs the result, so the message begins no broadcast.
  // An earlier NDEATH that is sent again, and does not change the state of its node.
  bool is_repeated_death = false;
  std::uint16_t packet_id = 0;  // The packet id that the publisher sent.
  bool dup = false;             // The DUP flag that the publisher sent.
  // The digest of a message from another site, see broker/bridging/site.hpp.
  std::optional<SiteDigest> site_digest{};
  Connection* busy_publisher = nullptr;  // A publisher that may get a FastRoute, or null.
  const FastRoute* route = nullptr;      // A valid route that lists the receivers, or null.
  const Connection* sender = nullptr;    // The connection that sent the PUBLISH, or null.
  // The bridge that brought the message without tandemq-via, or null.
  const Connection* ring_entry = nullptr;
};

enum class Routed : std::uint8_t {
  delivered,
  no_subscribers,
  disk_full,       // The disk has no room. The message was neither stored nor delivered.
  queue_full,      // The same for a full queue with the policy reject or block.
  partly_dropped,  // The receivers with room have it, and a drop was counted for each other one.
  broadcast,       // The result is not known yet; see after_broadcast().
};

// Stores the message if necessary, and sends or queues it for all its receivers. Moves it out of
// the publication, unless the result is queue_full or disk_full.
Routed route(Step& step, Publication& publication);

using AfterBroadcast = std::function<void(Step&, Publication&, Routed)>;
// Sets the function that gets the result, if route() has just returned Routed::broadcast. No
// connection is removed before it is called. Without one, a refused message is counted as a drop.
void after_broadcast(Step& step, AfterBroadcast then);
// Routes the oldest broadcast until the time slice is over. Returns true if it is complete.
bool continue_broadcast(BrokerContext& context);

}  // namespace tandemq
