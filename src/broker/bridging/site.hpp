// Site: rules for messages from and to other sites, over a bridge of either side. Each site accepts
// a message once, by the path on which it arrives first (mqtt/via.hpp).
//
// Only a trusted bridge (broker/clients/trust.hpp) can affect the messages of others. A message
// from an untrusted one gets a new identity and time here. It keeps its list of sites, which can
// stop only that message itself, so it never circulates. A ring without MQTT 5 that leaves by an
// untrusted bridge is cut by withholding messages from that bridge alone.
//
// The window has 1,000,000 messages and 7 days: as many as a bridge queues by default, so that an
// interrupted path delivers nothing twice when it works again. Each takes 24 to 32 bytes. A message
// that arrives later is accepted again, because twice is better than never. QoS 0 is the exception
// to both: its window is small, and SiteOrder drops what another path has overtaken on its topic.
#pragma once

#include "base/time.hpp"
#include "broker/bridging/site_loops.hpp"
#include "broker/bridging/site_order.hpp"
#include "journal/message.hpp"
#include "mqtt/packet.hpp"
#include "session/site_messages.hpp"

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

// What is remembered between steps. Owned by BrokerContext; core thread.
struct Sites {
  std::string own;        // State::site() as text; empty while the site has no name.
  SiteMessages unstored;  // Received ones that are not in the log,
  SiteMessages passing;   // and those of them with QoS 0.
  SiteOrder order;
  SiteLoops loops;                // Messages without tandemq-via that leave by trusted bridges,
  SiteLoops untrusted_loops;      // and by each of the other bridges.
  RingEvidence ring;              // From all trusted bridges.
  MessageRef last_unlogged;       // The last message to a bridge that is not in the log,
  std::uint64_t last_number = 0;  // and its number.
  std::uint64_t unlogged = 0;     // Such messages so far.
  // Messages that a bridge of this broker has brought again, by its client id.
  std::map<std::string, std::uint64_t, std::less<>> repeated;
  struct Waiting {
    std::uint64_t sequence = 0;
    MessageId message = MessageId::none;
  };
  // By bridge and topic; see broker/bridging/bridge_retained.hpp.
  std::map<std::pair<SessionId, std::string>, Waiting> waiting_retained;
  // An optional callback for new subscriptions, see broker/bridging/demand.hpp.
  std::function<void(const std::string& filter)> demanded;
};

// The client says with MQTT 5 that it is a bridge.
bool claims_bridge(const mqtt::Connect& packet);
// A bridge of this broker says that the other site has lost its session: the packet ids of QoS 2
// messages from there are free again. Only now, because the earlier connection has ended: the
// broker may have taken messages from it until then.
void release_old_packet_ids(Step& step, const Connection& connection, const mqtt::Connect& packet);
// Gives this broker a name among the sites, if it has none.
void name_site(Step& step, const std::array<std::uint8_t, 16>& entropy);
// Gives the site a new name, if it has one. Data that were restored or copied need that: the
// original may still run, and each would take the messages of the other one for its own. With
// `keeps_older` stored messages keep their identity, which is right if the original has them, too.
void rename_site(Step& step, const std::array<std::uint8_t, 16>& entropy, bool keeps_older = true);

// What the broker learns from a PUBLISH of a bridge.
struct Arrival {
  std::shared_ptr<const std::string> via;  // Null: the sender does not support it.
  std::optional<SiteDigest> digest;        // Unset: the message is not remembered.
  bool repeated = false;                   // It was received before, and is only acknowledged.
};
Arrival arrive(Step& step, Connection& connection, const mqtt::Publish& packet);
// Returns forwarded_properties() without tandemq-via. A broker of another make would pass a forged
// one on to a site that believes it.
std::string forwarded_without_via(const mqtt::Properties& properties);

// The message was taken. The digest is in the log if the message is.
void remember_site_message(Step& step, const SiteDigest& digest, const Message& message,
                           SessionId publisher);

// For a message that a bridge has brought without a tandemq-via: removes the untrusted bridges from
// Routing::targets through which it goes round a ring, and returns their sessions.
std::vector<const Session*> withhold_from_rings(Step& step, const Message& message,
                                                const Connection& publisher);
// Remembers a message if a bridge is among its Routing::targets, because it may come back.
void note_departure(Step& step, const Message& message, SessionId publisher);

// The ID in tandemq-via. A message that is not in the log gets another one with each call.
std::uint64_t identity_number(Sites& sites, const Message& message);
// A copy for a bridge, with the property.
MessageRef with_via(BrokerContext& context, const MessageRef& message);

}  // namespace tandemq
