// The responses about clients, sessions, queues and messages.
#include "admin/commands/response_schemas.hpp"

namespace tandemq::command_table {

const char kClientResponses[] = R"schemas(
Client:
  client, user, address
  listener: text The listener that the client is connected to.
  relayed: boolean Whether the client is connected through the standby.
  protocol: (3.1|3.1.1|5.0) The MQTT version.
  connected_at: time When the client connected.
  received_at: time When the client's last packet arrived.
  certificate_expires_at?: time When the client's certificate, or a CA that it sends, expires.
  keep_alive_s: seconds The Keep Alive.
  session_expiry_s: seconds The Session Expiry Interval; 4294967295 means never.
  blocked: boolean Whether the client waits for room in a receiver's queue.
  inflight, queued, queued_bytes, subscriptions
  ack: object When the client's messages are acknowledged.
    level: text The acknowledgement level.
    by: (node|listener|user) The setting that decides the level.
  received: integer The number of messages from the client.
  sent: integer The number of messages to the client.
  paused: boolean Whether the client is paused because memory is short.
  throttled: object The effect of rate limits.
    count: integer How often the client was throttled.
    ms: ms The total time.
  will: text "to TOPIC", or "none".

Session:
  client, user, connected
  persistent: boolean Whether the session outlives its connection.
  opened_at: time When the session began.
  suspended_at?: time When the client went offline.
  expires_at?: time When the session expires.
  expiry_s, inflight, queued, queued_bytes, subscriptions
  incoming: integer The number of QoS 2 messages that the client has not released.
SessionDetails:
  ...Session
  max_messages: integer The limit on queued messages.
  max_bytes: bytes The limit on their size.
  oldest_at?: time When the oldest message was published.
ConnectedSession:
  ...SessionDetails
  ...Client

RetainedMessage:
  topic, qos, published_at, expires_at?, publisher, payload_bytes
FoundClient:
  client
FoundTopic:
  topic

find: Session | RetainedMessage | FoundClient | FoundTopic
clients list: Client
clients show: ConnectedSession | SessionDetails
sessions list: Session
retained list: RetainedMessage

devices list:
  client, user?, address?, queued, subscriptions
  state: (connected|offline) Whether the client is connected.
  persistent: boolean Whether its session outlives its connection.
  since_at?: time When it connected or left.
  last_seen_at?: time When it last sent a packet or tried to connect.
  reason?: text Why it is offline, for people.

clients top: object | Note
  name: text The client id or the topic.
  client?, topic?, address?, in_per_s, bytes_per_s
  out_per_s: integer Messages delivered per second.
  qos2_per_s: integer QoS 2 messages per second.
  share_percent: integer The share of all messages.
  at: time The end of the measurement.

TopicChild:
  topic: text The path from the root. One of more than 512 bytes is cut off, and ends with "...".
  has_more: boolean Whether the topic has subtopics.
  retained: boolean Whether the topic has a retained message.
  in_per_s: number The recent rate of messages to the topic and its subtopics.
  last_at?: time The last message to the topic or a subtopic.
  busy?: boolean Whether subtopics keep getting messages. Meanwhile 'last_at' is not updated.
  topics_below?: integer The subtopics that have had a message since counting began.
  retained_below?: integer The retained messages below it, up to 10,000, once they are counted.
  value_at?: time The last message to exactly this topic.
  payload_bytes?
TopicValue:
  ...TopicChild
  payload: payload The first 256 bytes of the last payload, if the broker still has them.
  sparkplug?: {any} The decoded Sparkplug B payload; see docs/guides/sparkplug.md.
TopicListing:
  ...Note
  start: text The branch, as it was requested.
  names: [text] The last levels of all listed children, in order. Their rows come first.
  next?: text The last level of the first child that is not listed.
TopicCoverage:
  ...Note
  left_out: boolean Whether the broker had no room for some topics.
  since_at?: time When counting began.
FollowedTopic:
  ...Note
  retained?: boolean Whether the topic has a retained message now.
  sampled?: boolean True once messages have been skipped.

topics list: TopicChild | TopicCoverage | Note
topics watch: TopicChild | TopicListing | TopicCoverage
topics values: TopicValue | TopicListing | TopicCoverage
topics follow: object | FollowedTopic
  at, topic, qos?, retain?, publisher?, expires_at?, payload_bytes
  payload: payload The first 256 KB of the payload; 256 bytes for a subtopic.
  sparkplug?: {any} The decoded Sparkplug B payload; see docs/guides/sparkplug.md.
  properties?: {any} The MQTT 5 properties; see docs/reference/export-format.md.
  properties_base64?: text The encoded properties, if 'properties' cannot express them.
  earlier?: boolean True for the last message before this stream, which may be cut at 256 bytes.

sparkplug: object | Note
  kind: (host|node|device) The kind of participant.
  name: text Its Sparkplug name.
  state: text Its state.
  client?
  since_at?: time When that state began.
  birth_at?: time The last birth message.
  data_at?: time The last data message.
  birth_seen_by?: text The host that received the last birth message.
  gaps?: integer The number of gaps in an edge node's seq.
  rebirths?: integer The number of rebirth requests to an edge node.
  unreadable?: integer The number of an edge node's payloads that could not be decoded.

clients kick:
  kicked: text The client id.
sessions delete:
  deleted?: text The client id.
  deleted_messages?: integer The number of messages that were queued or in flight.
  would_delete?: integer The number of messages that a dry run has found.

subscriptions list:
  client, filter, qos, no_local, retain_as_published, retain_handling
  identifier?: integer The Subscription Identifier.
  granted: boolean Whether the access rules allow the subscription.

retained get:
  ...RetainedMessage
  payload: payload The payload.
retained delete:
  deleted?: integer The number of deleted messages.
  would_delete?: integer The number of messages that a dry run has found.

queue list:
  client, inflight, queued, queued_bytes
  total: integer The messages that are queued or in flight.
  percent: integer How full the queue is.
  per_hour: integer The growth of the queue, in messages per hour.
  offline_since?: time When the client went offline.

queue peek:
  sequence: integer The position in the session's deliveries.
  phase: (queued|sent|released) The progress of the delivery.
  packet_id?, qos, topic?, published_at?, expires_at?, payload_bytes?
  payload: payload The first 1,024 bytes of the payload.

queue purge:
  purged?: integer The number of deleted messages.
  would_delete?: integer The number of messages that a dry run has found.
publish:
  result: (to no subscriber|to the matching subscribers) Where the message went.

subscribe: object | Omitted
  at, topic, qos, retain
  payload: payload The payload.

drops: object | Note
  sequence: integer The number of this row in the response.
  at, client, topic
  last_at?: time The time of the last drop, if the row sums several.
  detail: text The reason, for people.
  reason: text Why the messages were dropped, such as queue_full or expired.
  count: integer The number of messages.

explain: object | Note
  at
  event: text The kind of event.
  lsn?, packet_id?, qos?, message?, topic?, client?
  detail?: text Further details, for people.

trace: object | Omitted
  at, client, address, topic?
  text: text The event, for people.
trace stop:
  stopped: integer The number of traces that were stopped.

ExportHeader:
  type: (header) The type of the line.
  format: integer The version of the format.
  source: text The program that wrote the export.
  exported_at?: time When the export began.
ExportSession:
  type: (session) The type of the line.
  client, user, expiry_s
  opened_at?: time When the session began.
  suspended_at?: time When the client went offline.
  incoming: [integer] The packet ids of the QoS 2 messages that the client has not released.
  incoming_digests?: [integer] A digest for each of these messages.
ExportSubscription:
  type: (subscription) The type of the line.
  client, filter, qos, no_local, retain_as_published, retain_handling
  identifier: integer The Subscription Identifier, or 0.
  retained_owed?: boolean True if retained messages remain to be sent.
  retained_from?: text The topic at which they continue.
ExportContent:
  topic, qos, retain
  payload: payload The payload.
  properties?: {any} The MQTT 5 properties; see docs/reference/export-format.md.
  properties_base64?: text The encoded properties, if 'properties' cannot express them.
ExportMessage:
  type: (message) The type of the line.
  id: integer The number by which later lines refer to the message.
  ...ExportContent
  published_at?, expires_at?, publisher
ExportQueued:
  type: (queued) The type of the line.
  client, message?, qos, retain, packet_id?
  released: boolean Whether the client has confirmed this QoS 2 message with PUBREC.
  identifiers: [integer] The Subscription Identifiers.
  share?: text The number of the shared subscription, in decimal digits.
ExportRetained:
  type: (retained) The type of the line.
  message
ExportWill:
  type: (will) The type of the line.
  client, user
  delay_s: seconds The Will Delay Interval.
  message_expiry_s?: seconds The Message Expiry Interval.
  at?: time When the will is due.
  ...ExportContent
ExportOfSession: ExportSession | ExportSubscription | ExportQueued | ExportWill
export: ExportHeader | ExportOfSession | ExportMessage | ExportRetained | Omitted
)schemas";

}  // namespace tandemq::command_table
