// src/storage/journal defines the content of the log: mutations (this header), the messages that
// they carry, and the records that group them (record.hpp). It does no I/O. The same bytes go to
// the disk, the standby, followers and the archive, so all of them rebuild the same State with the
// same code.
//
// A Mutation is one change to the broker's state. Each step of the broker produces mutations, and
// only State::apply() executes them: on the primary, on the standby and during recovery. A mutation
// records the outcome of a decision and not its inputs, so applying it needs no clock, no settings
// and no random numbers. Plain values.
//
// Encoding: u8 kind, then the fields in the order of the struct. Numbers are varints, an Instant is
// a varint of milliseconds (0 for never), and text is a varint length followed by the bytes. To add
// a kind, append it to the variant and list its fields in mutation.cpp. To change one, increase
// kRecordFormat.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/wire.hpp"
#include "storage/journal/message.hpp"
#include "storage/journal/term.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace tandemq {

// A new session was created for a client id that had none.
struct SessionOpened {
  SessionId session{};
  std::string client_id;
  std::string user_name;
  std::uint32_t expiry_s = 0;  // 0xFFFFFFFF: never expires.
  Instant at;
  bool persistent = false;  // If false, it ends with its connection and is never logged.
};

// The client has reconnected to its session, which stops the expiry timer.
struct SessionResumed {
  SessionId session{};
  std::string user_name;
  std::uint32_t expiry_s = 0;
  Instant at;
};

// The connection has ended, and the session's expiry interval begins.
struct SessionSuspended {
  SessionId session{};
  std::uint32_t expiry_s = 0;
  Instant at;
};

// The session is removed, with its subscriptions and deliveries.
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

// Stores a new message. Later mutations of the same record refer to it by id.
struct MessageStored {
  MessageRef message;
};

using SubscriptionIds = std::vector<std::uint32_t>;

// Adds a delivery to the session's queue. If it has a packet id, it is already in flight.
struct Queued {
  SessionId session{};
  std::uint64_t sequence = 0;  // Identifies the delivery; ascends until the queue is empty.
  MessageId message{};
  mqtt::QoS qos{};
  bool retain = false;  // The RETAIN flag to send.
  std::uint16_t packet_id = 0;
  std::uint64_t share = 0;  // The key of the shared subscription that chose the session, or 0.
  SubscriptionIds subscription_ids;
  MessageRef volatile_message;  // Only for a message that is not logged; never encoded.
};

// The oldest queued delivery is sent with this packet id. A QoS 0 delivery has no packet id, and is
// complete once it is sent.
struct Sent {
  SessionId session{};
  std::uint16_t packet_id = 0;
};

// A successful PUBREC has arrived, so PUBREL is now the packet to resend (Figure 4.3, sender).
struct Released {
  SessionId session{};
  std::uint16_t packet_id = 0;
};

// The delivery is complete: PUBACK, PUBCOMP, or PUBREC with an error has arrived.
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

// The client's PUBREL has arrived, so the packet id of its QoS 2 PUBLISH is free again.
struct IncomingReleased {
  SessionId session{};
  std::uint16_t packet_id = 0;
};

// The message becomes the retained message of its topic.
struct RetainedSet {
  MessageId message{};
};

struct RetainedCleared {
  std::string topic;
};

// Sets the will of a connected client. It is keyed by client id and not by session, because it must
// survive a crash even if the session is not persistent.
struct WillSet {
  std::string client_id;
  std::string user_name;
  std::uint32_t delay_s = 0;
  std::optional<std::uint32_t> message_expiry_s;
  // Has the will's QoS and retain flag, but no id or times.
  std::shared_ptr<const Message> message;
};

// The connection is gone and the will is due at this time.
struct WillScheduled {
  std::string client_id;
  Instant at;
};

// The will was published or cancelled.
struct WillCleared {
  std::string client_id;
};

// A primary begins its term. This is always the first mutation of the term's first record.
struct TermStart {
  Term term;
  Lsn first = 0;  // The LSN of that record.
};

// A message from another site was accepted, so a copy that arrives by another path is a duplicate.
struct SiteMessageAccepted {
  std::uint64_t high = 0;  // The message's digest; see storage/state/site_messages.hpp.
  std::uint64_t low = 0;
  Instant at;
  std::uint32_t dropped_blocks = 0;  // The number of oldest blocks of digests to drop first.
};

// Replaces the settings of a bridge.
struct BridgeSet {
  std::string name;
  // The lines of the settings (bridge/bridge_settings.hpp). Empty if the bridge was removed.
  std::string settings;
  // Copies of the settings that routing needs. A limit of 0 means limits.bridge_queued_*.
  std::uint64_t queue_messages = 0;
  std::uint64_t queue_bytes = 0;
  bool queue_qos0 = false;
};

// Sets the name by which bridged sites know this one (broker/bridging/site.hpp). Names are stored
// as numbers, so that no stored value can be too long for a packet.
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
  std::string from;   // The next topic in LevelOrder; empty at the start.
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
// (server/shared_config/config_history.hpp). The broker looks only inside a ConfigNote.
struct ConfigPut {
  std::string key;
  std::string value;  // Empty to delete the entry.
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
// Reads one mutation. An unknown kind or a malformed field fails the reader.
Mutation read_mutation(Reader& reader);

}  // namespace tandemq
