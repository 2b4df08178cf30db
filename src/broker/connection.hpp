// Connection: the volatile side of a client, from accept to close; nothing of it outlives the
// process. Connections is the table of all, found by id without hashing, and by session.
// Owned by the broker's BrokerContext; core thread.
#pragma once

#include "access/login_throttle.hpp"
#include "access/scram.hpp"
#include "base/commit_level.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/bridging/site_loops.hpp"
#include "broker/clients/admission.hpp"
#include "broker/event.hpp"
#include "journal/record.hpp"
#include "mqtt/alias.hpp"
#include "mqtt/packet.hpp"
#include "topic/subscription.hpp"
#include "topic/topic_tree.hpp"

#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

enum class ConnectionPhase : std::uint8_t {
  opened,          // The next packet must be CONNECT [MQTT-3.1.0-1].
  queued,          // Its CONNECT waits for earlier ones; what follows is parked.
  verifying,       // Its login waits for a check; what follows is parked.
  authenticating,  // Enhanced authentication of a CONNECT (4.12).
  ready,           // CONNACK with success was sent.
  closing,         // Close was sent; further packets are ignored.
};

// Messages that a client has published and receives itself, in the current second.
struct Echo {
  static constexpr std::uint64_t kLoopRate = 50;  // A second, with a payload that came before.

  std::array<std::uint32_t, 8> digests{};  // Of the last payloads that differ.
  std::size_t next = 0;
  std::uint64_t count = 0;
  Instant since;
};

// What only some logins have.
struct LoginDetails {
  std::vector<std::string> roles;
  std::string auth_method;                       // Of the CONNECT; empty: none.
  Instant ends_at = Instant::never();            // When its token expires.
  std::unique_ptr<ScramServer> scram = nullptr;  // During an exchange.
  std::uint32_t authentications = 0;             // Exchanges begun; makes each nonce differ.
};
inline const LoginDetails kNoLoginDetails;

// Pauses for limits.message_rate and byte_rate.
struct Pauses {
  std::uint32_t count = 0;
  Milliseconds total{};
  Instant until;  // The end of the last one.
};

// What only some clients do.
struct ConnectionExtras {
  Echo echo;
  Pauses pauses;
  mqtt::InboundAliases aliases;
  std::uint64_t received_qos2 = 0;  // PUBLISH packets.
  RingEvidence ring_in;             // From the messages that an untrusted bridge sends.
};
inline const ConnectionExtras kNoExtras;

// Most connections are idle: what few of them need is behind a pointer.
struct Connection {
  ConnectionId id{};
  ConnectionPhase phase = ConnectionPhase::opened;
  mqtt::Version version = mqtt::Version::v311;
  bool bridge : 1 = false;               // It claims to be one, and gets that protocol behaviour.
  bool trusted_bridge : 1 = false;       // It also has the right, see broker/clients/trust.hpp.
  bool is_tandemq_bridge : 1 = false;    // A bridge that another tandemq has dialled.
  bool sink : 1 = false;                 // To a database: its client id says so.
  bool identified : 1 = false;           // It gets the identity of its messages.
  bool problem_information : 1 = false;  // It gets Reason Strings [MQTT-3.1.2-29].
  bool sends_aliases : 1 = false;        // The first use of one makes a packet larger.
  bool sending : 1 = false;              // It is in OngoingWork::sending,
  bool subscribing : 1 = false;          // and in OngoingWork::subscribing.
  bool block_timer : 1 = false;          // A timer is set that looks at waits_since.
  bool cancelled_will : 1 = false;       // One connection cancels one waiting will.
  bool is_awaited_host : 1 = false;      // See claim_host_priority().
  // A bridge of a tandemq was refused for lack of room. It sends that message again on its next
  // connection, so later ones must not overtake it.
  bool is_backed_off : 1 = false;
  std::uint8_t quick_follow_ups : 2 = 0;  // Packets in a row that have followed an answer closely.
  bool is_gathered : 1 = false;  // Its last output that waited for a record, see Step::gathers.
  bool blocked : 1 = false;      // Its publisher waits for room in a queue,
  bool read_paused : 1 = false;  // and nothing is read from it: too much is parked.
  bool will_set : 1 = false;     // State holds a will of this connection.
  bool page_sent : 1 = true;     // The last page of retained messages is with the kernel.
  bool held : 1 = false;         // Not read from for lack of memory.
  bool hung_up : 1 = false;      // Its client, before its CONNECT was answered.
  bool refused : 1 = false;      // Its refusal waits; further packets are ignored.
  bool fetching : 1 = false;     // It is in OngoingWork::fetching or fetch_retry.
  mqtt::QoS plain_qos : 2 = mqtt::QoS::at_most_once;  // See plain_count.
  CommitLevel held_level{};                           // Of held_until.
  CommitLevel ack{};               // Of its PUBACKs and PUBRECs, unless its topic has a rule.
  AdmissionResult admission{};     // See Admission.
  std::uint8_t plain_count = 0;    // Plain messages of one QoS in a row, see FastRoutes,
  std::uint8_t plain_second = 0;   // and the low bits of their second.
  std::uint8_t last_ack_lsn = 0;   // The low bits of the record of its last PUBACK or PUBREC.
  std::uint16_t keep_alive_s = 0;  // In force: that of the broker if it has set one.
  std::uint16_t receive_maximum = 65'535;      // Of the client.
  std::uint32_t packet_size_max = UINT32_MAX;  // Maximum Packet Size of the client, bytes.
  std::uint32_t session_expiry_s = 0;
  // The low bits of received_bytes at the last look of apply_memory_pressure().
  std::uint32_t measured_bytes = 0;
  SessionId session = SessionId::none;
  std::uint16_t max_topic_alias = 0;  // As CONNACK has named it.
  std::uint16_t outstanding = 0;      // Deliveries in flight on this connection.
  std::uint16_t incoming = 0;  // QoS 2 messages received on this connection and not released.
  std::uint16_t resent = 0;    // Deliveries of the window that this connection has been sent.
  Lsn held_until = 0;          // Outputs for it wait for this record; later ones queue behind.
  Instant received_at;
  // Since when its login waits for a check, and later the packet that is parked first for room in a
  // queue. Never: neither waits.
  Instant waits_since = Instant::never();
  std::uint64_t received_count = 0;  // PUBLISH packets.
  std::uint64_t sent_count = 0;
  const LimitsConfig* limits = nullptr;  // Of its listener, in BrokerPolicy::limits.
  std::uint64_t received_bytes = 0;      // Payload of the PUBLISH packets from it,
  std::uint64_t sent_bytes = 0;          // and to it.
  std::unique_ptr<Origin> origin;
  std::string client_id;
  std::string user_name;
  std::unique_ptr<mqtt::Connect> connect;              // While verifying or authenticating.
  std::unique_ptr<std::deque<mqtt::Packet>> parked;    // Null if nothing is.
  std::unique_ptr<LoginDetails> login;                 // Null: see login_details().
  std::unique_ptr<ConnectionExtras> allocated_extras;  // Null: see extras().

  [[nodiscard]] bool is_v5() const { return version == mqtt::Version::v5; }
  [[nodiscard]] const LoginDetails& login_details() const {
    return login ? *login : kNoLoginDetails;
  }
  [[nodiscard]] const ConnectionExtras& extras() const {
    return allocated_extras ? *allocated_extras : kNoExtras;
  }
  ConnectionExtras& mutable_extras() {
    if (!allocated_extras) allocated_extras = std::make_unique<ConnectionExtras>();
    return *allocated_extras;
  }
  [[nodiscard]] PrincipalView identity() const {
    return {client_id, user_name, login_details().roles, origin->admin, origin->listener_number};
  }
};

static_assert(sizeof(Connection) <= 224, "an idle connection stays within its budget");

class Connections {
 public:
  Connection& open(ConnectionId id);
  void close(ConnectionId id);
  // Null if it was closed.
  [[nodiscard]] const Connection* find(ConnectionId id) const {
    const std::size_t sink = connection_sink(id);
    const std::size_t slot = connection_slot(id);
    if (sink >= slots_.size() || slot >= slots_[sink].size()) return nullptr;
    const Connection* connection = slots_[sink][slot].get();
    return connection != nullptr && connection->id == id ? connection : nullptr;
  }
  [[nodiscard]] Connection* find(ConnectionId id) {
    return const_cast<Connection*>(std::as_const(*this).find(id));
  }

  // The connection that serves a session; null if it is offline.
  [[nodiscard]] Connection* of(SessionId session);
  [[nodiscard]] const Connection* of(SessionId session) const;
  void bind(SessionId session, Connection* connection);  // Null: the session is offline.

  void for_each(const std::function<void(Connection&)>& visit);
  void for_each(const std::function<void(const Connection&)>& visit) const;
  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  std::vector<std::vector<std::unique_ptr<Connection>>> slots_;  // By sink, then slot.
  std::vector<Connection*> by_session_;
  std::size_t size_ = 0;
};

}  // namespace tandemq
