// Route: from a message to its receivers: subscribers, shared groups, the retained message of its
// topic. One decision for the whole message, so that a publisher gets one true answer.
#pragma once

#include "broker/step.hpp"

#include <memory>
#include <optional>

namespace tandemq {

// A message on its way in, before it is known whether the log must hold it.
struct Publication {
  std::shared_ptr<Message> message;       // Without id; the only reference.
  SessionId publisher = SessionId::none;  // For No Local [MQTT-3.8.3-3].
  bool may_wait = false;  // The publisher can get an error for a full queue, or wait.
  bool is_will = false;   // It was accepted earlier, so a nearly full disk does not refuse it.
  bool is_repeated_death = false;  // An earlier NDEATH, which says nothing new about its node.
  std::uint16_t packet_id = 0;     // As the publisher sent it.
  bool dup = false;                // The same.
  // The digest of a message from another site, see broker/bridging/site.hpp.
  std::optional<SiteDigest> site_digest{};
  Connection* busy_publisher = nullptr;    // Optional. It may get a FastRoute for the topic.
  const FastRoute* route = nullptr;        // Optional. It is in force, and has the receivers.
  const Connection* sender = nullptr;      // Of a PUBLISH.
  const Connection* ring_entry = nullptr;  // The bridge that has brought it without tandemq-via.
};

enum class Routed : std::uint8_t {
  delivered,
  no_subscribers,
  disk_full,       // There is no room to store it. It was neither stored nor delivered.
  queue_full,      // The same, because a queue is full and the policy is reject or block.
  partly_dropped,  // Those with room have it, a drop was counted for each other.
};

// Takes the message out of the publication, unless it returns queue_full or disk_full.
Routed route(Step& step, Publication& publication);

}  // namespace tandemq
