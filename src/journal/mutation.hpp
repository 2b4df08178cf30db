// Mutation: one change of the broker's state, the unit of the log. A step of the broker yields
// mutations, State::apply() is the only place that carries them out, on the primary, on the
// standby and in recovery. A mutation names what it changes by id, states the outcome and never a
// decision, so applying it needs no clock, no settings and no luck.
//
// Bytes: u8 kind, then the fields in the order of the struct. Numbers are varints, an Instant is a
// varint of milliseconds (0: never), text is a varint of length and its bytes. Adding a kind adds a
// row to the variant and a line to mutation.cpp; changing one bumps kRecordFormat.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/wire.hpp"
#include "journal/message.hpp"
#include "journal/term.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace tandemq {

// A client has opened a session of its own; there was none for this client id.
struct SessionOpened {
  SessionId session{};
  std::string client_id;
  std::string user_name;
  std::uint32_t expiry_s = 0;  // 0xFFFFFFFF: never expires.
  Instant at;
  bool persistent = false;  // False: ends with its connection; never in the log.
};

// The client is back: the session waits for its connection's end again.
struct SessionResumed {
  SessionId session{};
  std::string user_name;
  std::uint32_t expiry_s = 0;
  Instant at;
};

// The connection has ended, the session waits until it expires.
struct SessionSuspended {
  SessionId session{};
  std::uint32_t expiry_s = 0;
  Instant at;
};

// The session is gone, with its subscriptions and deliveries.
struct SessionEnded {
  SessionId session{};
};

struct Subscribed {
  SessionId session{};
  std::string filter;
  std::uint8_t options = 0;  // encode_options()
  std::uint32_t identifier = 0;
};

struct Unsubscribed {
  SessionId session{};
  std::string filter;
};

// A message that mutations of the same record refer to for the first time.
struct MessageStored {
  MessageRef message;
};

using SubscriptionIds = std::vector<std::uint32_t>;

// The message waits for the session; with a packet id it is in flight already.
struct Queued {
  SessionId session{};
  std::uint64_t sequence = 0;  // Names the delivery within its queue; rises until that is empty.
  MessageId message{};
  mqtt::QoS qos{};
  bool retain = false;  // The RETAIN flag to send.
  std::uint16_t packet_id = 0;
  std::uint64_t share = 0;  // Key of the shared group it was taken for; 0: none.
  SubscriptionIds subscription_ids;
  MessageRef volatile_message;  // Of a session that is not durable and a message not in the log.
};

// The oldest delivery that is not yet in flight is sent under this packet id. One of QoS 0 has no
// packet id and is done with it.
struct Sent {
  SessionId session{};
  std::uint16_t packet_id = 0;
};

// PUBREC with success: from now on PUBREL is what is repeated (Figure 4.3, sender).
struct Released {
  SessionId session{};
  std::uint16_t packet_id = 0;
};

// PUBACK, PUBCOMP, or PUBREC with an error: the delivery is over.
struct Acknowledged {
  SessionId session{};
  std::uint16_t packet_id = 0;
};

// A delivery leaves its session without having been acknowledged: expired, dropped from a full
// queue, purged, or moved to another member of its shared group.
struct Discarded {
  SessionId session{};
  std::uint64_t sequence = 0;
};

struct IncomingReleased {
  SessionId session{};
  std::uint16_t packet_id = 0;
};

// The message is the retained one of its topic from now on.
struct RetainedSet {
  MessageId message{};
};

struct RetainedCleared {
  std::string topic;
};

// The will of a connected client. It does not hang on the session: the will of a session that is
// not durable must survive too.
struct WillSet {
  std::string client_id;
  std::string user_name;
  std::uint32_t delay_s = 0;
  std::optional<std::uint32_t> message_expiry_s;
  std::shared_ptr<const Message> message;  // Without id and times; retain and QoS as it asks.
};

// The connection is gone and the will is due at this time.
struct WillScheduled {
  std::string client_id;
  Instant at;
};

// Published, or no longer wanted.
struct WillCleared {
  std::string client_id;
};

// A primary begins its term. The first mutation of its first record, and of none else.
struct TermStart {
  Term term;
  Lsn first = 0;  // This record.
};

// A message of another site was taken. If it comes again by a second path, it is the same one.
struct SiteMessageAccepted {
  std::uint64_t high = 0;  // Its digest, see session/site_messages.hpp.
  std::uint64_t low = 0;
  Instant at;
  std::uint32_t dropped_blocks = 0;  // Blocks of the oldest ones, that are forgotten with it.
};

// The settings of a bridge from now on.
struct BridgeSet {
  std::string name;
  std::string settings;  // Its lines, see bridge/bridge_settings.hpp. Empty: it was removed.
  // The settings that routing needs. A limit of 0: that of limits.bridge_queued_*.
  std::uint64_t queue_messages = 0;
  std::uint64_t queue_bytes = 0;
  bool queue_qos0 = false;
};

// The name of this site among bridged ones from now on (broker/bridging/site.hpp). Names are
// numbers here, so that no stored value is too long for a packet.
struct SiteNamed {
  std::uint64_t name = 0;
  std::uint64_t former = 0;                // The name before a restore.
  MessageId renamed_at = MessageId::none;  // Messages with a lower id keep the former name.
};

// A QoS 2 PUBLISH was accepted, and its packet id is in use until IncomingReleased. If the id is in
// use already, the digest replaces the earlier one.
struct IncomingAccepted {
  SessionId session{};
  std::uint16_t packet_id = 0;
  std::uint32_t digest = kNoDigest;  // See publish_digest().
};

// The position of a subscription in the retained messages that it is owed
// (broker/messages/retain.hpp).
struct RetainedProgress {
  SessionId session{};
  std::string filter;
  std::string from;   // The next topic, in LevelOrder. Empty: the first one.
  bool done = false;  // The subscription is owed no more retained messages.
};

// A Sparkplug host that lost its connection in a takeover, or news of an edge node that such a host
// may have missed (broker/sparkplug/sparkplug_takeover.hpp). Replaces the earlier note of the same
// topic.
struct SparkplugNoted {
  enum class Kind : std::uint8_t {
    none,           // Removes the note.
    host_away,      // The host has not caught up yet.
    node_returned,  // The node has connected again, and has not published its birth yet.
    node_born,
    node_dead,
  };
  std::string topic;  // The STATE topic of the host, or the NDEATH topic of the node.
  Kind kind{};
  Instant at;
  // Payloads of NDEATH, oldest first; the unused ones are empty. A host accepts only the bdSeq of
  // the last birth that it has seen, and hosts may have seen different ones.
  std::array<std::string, 3> deaths{};
};

// An entry of the shared configuration: a block of a file, or a version that lists its blocks
// (settings/config_history.hpp). The broker does not look inside.
struct ConfigPut {
  std::string key;
  std::string value;  // Empty: the entry is deleted.
};

using Mutation =
    std::variant<SessionOpened, SessionResumed, SessionSuspended, SessionEnded, Subscribed,
                 Unsubscribed, MessageStored, Queued, Sent, Released, Acknowledged, Discarded,
                 IncomingReleased, RetainedSet, RetainedCleared, WillSet, WillScheduled,
                 WillCleared, TermStart, SiteMessageAccepted, BridgeSet, SiteNamed,
                 IncomingAccepted, RetainedProgress, SparkplugNoted, ConfigPut>;

// Returns the kind byte for an index of Mutation. Kinds start at 1, and 13 is unassigned.
constexpr std::size_t mutation_kind(std::size_t index) {
  return index < 12 ? index + 1 : index + 2;
}
inline constexpr std::size_t kLastMutationKind = mutation_kind(std::variant_size_v<Mutation> - 1);

void write_mutation(Writer& writer, const Mutation& mutation);
// A kind that is not known or fields that do not fit fail the reader.
Mutation read_mutation(Reader& reader);

}  // namespace tandemq
