// This directory has the broker's rules for messages that cross a bridge, whichever side has opened
// it. The links themselves are elsewhere (src/bridge, src/server/net). The decisions are made here
// so that they are in the same log record as the message, and so survive a failover. Each site
// accepts a message once, over the path on which it arrives first (mqtt/via.hpp). Core thread.
//
// Only a trusted bridge (broker/clients/trust.hpp) can affect the messages of other clients. A
// message from an untrusted bridge gets a new identity and time here. It keeps its list of sites,
// which can only stop that same message, so it never circulates. A ring without MQTT 5 that leaves
// over an untrusted bridge is cut by withholding messages from that bridge alone.
//
// The window for detecting duplicates covers 1,000,000 messages and 7 days. That is as much as a
// bridge queues by default, so an interrupted path delivers nothing twice when it recovers. Each
// entry takes 24 to 32 bytes. A message that arrives later is accepted again, because a duplicate
// is better than a loss. QoS 0 is the exception to both rules: its window is small, and SiteOrder
// drops a message that another path has overtaken on its topic.
#pragma once

#include "base/time.hpp"
#include "broker/bridging/site_loops.hpp"
#include "broker/bridging/site_order.hpp"
#include "mqtt/packet.hpp"
#include "storage/journal/message.hpp"
#include "storage/state/site_messages.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

class Step;
struct BrokerContext;
struct Connection;
struct Session;

inline constexpr std::size_t kSiteMessagesMax = 1'000'000;
inline constexpr Milliseconds kSiteMessageAgeMax = Days(7);

// The bridging state that is kept between steps. Owned by BrokerContext; core thread.
struct Sites {
  std::string own;        // State::site() as text; empty while the site has no name.
  SiteMessages unstored;  // The digests of received QoS 1 and 2 messages that are not in the log.
  SiteMessages passing;   // The digests of received QoS 0 messages that are not in the log.
  SiteOrder order;
  SiteLoops loops;                // The messages that have left over trusted bridges.
  SiteLoops untrusted_loops;      // The messages that have left over each untrusted bridge.
  RingEvidence ring;              // The evidence from all trusted bridges.
  MessageRef last_unlogged;       // The last message to a bridge that is not in the log.
  std::uint64_t last_number = 0;  // The identity number of last_unlogged.
  std::uint64_t unlogged = 0;     // The count of identity numbers given to unlogged messages.
  // The number of duplicates that each bridge of this broker has brought, by client id.
  std::map<std::string, std::uint64_t, std::less<>> repeated;
  struct Waiting {
    std::uint64_t sequence = 0;
    MessageId message = MessageId::none;
  };
  // The latest queued retained message by bridge and topic, see
  // broker/bridging/bridge_retained.hpp.
  std::map<std::pair<SessionId, std::string>, Waiting> waiting_retained;
  // An optional callback for new subscriptions, see broker/bridging/demand.hpp.
  std::function<void(const std::string& filter)> demanded;
};

// Returns whether the CONNECT has the user property by which a tandemq bridge identifies itself.
bool claims_bridge(const mqtt::Connect& packet);
// Releases the packet ids of incoming QoS 2 messages if a bridge of this broker reports in its
// CONNECT that the other site has lost its session. This cannot be done sooner, because the broker
// may accept messages from the earlier connection until it ends.
void release_old_packet_ids(Step& step, const Connection& connection, const mqtt::Connect& packet);
// Gives this site a random name if it has none, and sets Sites::own.
void name_site(Step& step, const std::array<std::uint8_t, 16>& entropy);
// Gives this site a new random name, or does nothing if it has no name yet. Restored or copied data
// need this: the original may still be running, and each site would mistake the other's messages
// for its own. With `keeps_older`, stored messages keep their identity, which is right if the
// original has them too.
void rename_site(Step& step, const std::array<std::uint8_t, 16>& entropy, bool keeps_older = true);

// The result of examining a PUBLISH from a bridge.
struct Arrival {
  std::shared_ptr<const std::string> via;  // The value of tandemq-via, or null if it has none.
  std::optional<SiteDigest> digest;        // The digest to remember the message by, if any.
  bool repeated = false;                   // Whether it must only be acknowledged, not routed.
};
// Examines a PUBLISH from a bridge. Detects and counts duplicates, messages that have returned over
// a ring, and QoS 0 messages that another path has overtaken.
Arrival arrive(Step& step, Connection& connection, const mqtt::Publish& packet);
// Returns the encoded properties that are forwarded to subscribers, without the user property
// tandemq-via. Other broker products would pass a forged one on to a site that trusts it.
std::string forwarded_without_via(const mqtt::Properties& properties);

// Remembers the digest of a message accepted from another site, to detect later duplicates. The
// digest is written to the log if the message is.
void remember_site_message(Step& step, const SiteDigest& digest, const Message& message,
                           SessionId publisher);

// Removes from Routing::targets the untrusted bridges through which this message is circling a
// ring, and returns their sessions. Call it for a message that a bridge has brought without
// tandemq-via.
std::vector<const Session*> withhold_from_rings(Step& step, const Message& message,
                                                const Connection& publisher);
// Remembers the topic and payload of the message being routed if a bridge is among its receivers,
// so that it is recognized if it returns over a ring of bridges.
void note_departure(Step& step, const Message& message, SessionId publisher);

// Returns the number that identifies the message in tandemq-via. That is its id in the log; a
// message that is not in the log gets a new number with each call.
std::uint64_t identity_number(Sites& sites, const Message& message);
// Returns a copy of the message with the tandemq-via property, for sending to a bridge.
MessageRef with_via(BrokerContext& context, const MessageRef& message);

}  // namespace tandemq
