// BridgeProtocol: what a bridge says to the other site and to this broker, in one connection: the
// greetings, the subscriptions of both sides, then each packet that it hands over.
//
// At both ends the bridge is a client. Here it has the durable session `$bridge/NAME`, so its queue
// and its handshakes are in the replicated log. It hands packets over with their packet ids, and
// each broker keeps its own half of a handshake (MQTT 4.3): the dialogue remembers no message.
//
// That it has been connected, and which filters the other site holds, is known from subscriptions
// of that session to `$bridge/NAME/joined` and `$bridge/NAME/there/FILTER`, which no message has.
// Of filters with a `$bridge/NAME/here/FILTER` the retained messages were sent. `$bridge/NAME/qos1`
// says that a site with MQTT 3 has shown that it lacks QoS 2.
//
// Pure: packets and time come in, packets go out. Owned by a BridgeLink.
#pragma once

#include "base/time.hpp"
#include "bridge/bridge_copies.hpp"
#include "bridge/bridge_demand.hpp"
#include "bridge/bridge_settings.hpp"
#include "mqtt/frame.hpp"
#include "mqtt/packet.hpp"

#include <bitset>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

namespace tandemq {

class BridgeEchoes;
class BridgeSuspects;

// The mark of an operator, behind the client id.
inline constexpr std::string_view kPausedMark = "/paused";

// What this broker holds of the session.
struct BridgeSession {
  std::set<std::string, std::less<>> filters;
  std::set<std::uint16_t> packet_ids;  // Of what is in flight.
};

// The retained messages of topics that begin to go both ways: which does each side have?
struct BridgeComparison {
  std::vector<std::string> filters;     // Of this broker.
  std::set<std::string> remote_topics;  // What the other site has, by the names here.
};

struct BridgeCounts {
  std::uint64_t sent = 0;      // Messages to the other site,
  std::uint64_t received = 0;  // and from it.
  std::uint64_t refused = 0;   // By the other site.
  // Of QoS 0, while the other site is too slow; and what is not taken here.
  std::uint64_t dropped = 0;

  BridgeCounts& operator+=(const BridgeCounts& more) {
    sent += more.sent;
    received += more.received;
    refused += more.refused;
    dropped += more.dropped;
    return *this;
  }
};

// The session, and its subscriptions to what goes out.
std::string client_of(const BridgeSettings& settings);
std::vector<mqtt::SubscribeEntry> local_subscriptions(const BridgeSettings& settings);
// What the other site holds for the bridge, as far as the session knows.
std::vector<std::string> marked_remote_filters(const BridgeSettings& settings,
                                               const BridgeSession& session);

struct BridgeDialect {
  mqtt::Version version{};
  // It says that it is a bridge: with MQTT 3.1.1 to brokers that know Mosquitto's, with MQTT 5 in a
  // User Property, which some clouds refuse.
  bool announces_bridge = false;
};
void announce_bridge(mqtt::Connect& connect, const std::string& name);  // See `announces_bridge`.

// Whether the other site's Session Present flag can be trusted. Some brokers always clear it, and
// others do for a session without subscriptions. So the first CONNACK without it is checked: the
// bridge subscribes, and connects again.
enum class SessionFlag : std::uint8_t { unknown, checking, reliable, useless };

inline constexpr Milliseconds kDeniedRetryInterval =
    5min;                                               // An operator may have granted a filter.
inline constexpr Milliseconds kSilenceBeforePing = 2s;  // An unexpected silence leads to a PINGREQ.
inline constexpr Milliseconds kStallThreshold = 8s;     // A shorter silence is not reported.

// The limits of the other site: announced in its CONNACK, observed, or configured.
struct SiteLimits {
  std::uint8_t qos_max = 2;
  bool retains = true;
  bool subscription_ids = false;      // It takes them.
  std::uint16_t window = UINT16_MAX;  // Messages that it has not acknowledged.
  std::uint16_t keep_alive_s = 0;
  std::uint32_t packet_size_max = UINT32_MAX;
  std::uint32_t session_expiry_s = UINT32_MAX;
  bool lacks_bridge_flag = false;  // It speaks MQTT 3, and is not known to obey Mosquitto's flag.
  bool hides_session = false;      // See SessionFlag.
};

// The bounds of a link, in bytes. Only tests use other values.
struct BridgeBounds {
  // The largest packet that can be encoded. A prefix can push a message above it.
  std::uint32_t encoded_size = mqtt::kPacketSizeMax;
  // Each buffer: messages for one side, responses for the other site, and packets before SUBACK.
  std::size_t backlog = 4U << 20U;
  // The retained messages of the other site during a comparison, and again for their topics.
  std::size_t comparison = 64U << 20U;
};

struct BridgeConnectOptions {
  BridgeDialect dialect;
  std::optional<std::string> password;
  std::uint32_t packet_size_max = 0;   // The largest packet that this broker accepts.
  std::uint16_t window = UINT16_MAX;   // Less than that of the settings for a site that is crowded.
  BridgeSuspects* suspects = nullptr;  // Outlives the dialogue; null: nothing is held back.
  bool wants_retained = true;          // False: of a trial, which keeps nothing.
  bool after_loss = false;             // An earlier connection found no session, and did not serve.
  BridgeBounds bounds{};
  // The rest comes from BridgeAttempts.
  bool only_probes = false;  // The connection ends at its CONNACK.
  bool was_probed = false;   // Such a connection came just before.
  SessionFlag session_flag = SessionFlag::reliable;
  BridgeEchoes* echoes = nullptr;               // Outlives the dialogue; optional.
  std::set<std::string, std::less<>> denied{};  // Filters that are not asked for now.
};

class BridgeProtocol {
 public:
  // Why the connection has to end.
  struct End {
    enum class Kind : std::uint8_t {
      lost,           // It may work at the next try.
      refused,        // It will not, before a setting changes.
      other_version,  // The next version of MQTT may do.
      probed,         // See BridgeConnectOptions::only_probes.
      checked,        // See SessionFlag.
    };
    Kind kind{};
    std::string error;               // A clause.
    std::size_t unacknowledged = 0;  // Messages that it had to acknowledge.
    bool stuck = false;          // It had some, and has acknowledged less than a window of them.
    bool made_progress = false;  // A window of messages has gone out, or some have come in.
    std::uint16_t sole_unacknowledged_id = 0;  // The packet id, if one PUBLISH alone is unanswered.
    bool closed_by_remote = false;             // The other site has ended the connection.
    mqtt::ReasonCode reason_code{};            // From the remote DISCONNECT, or success.
    bool taken_over = false;                   // Another client has our client id.
    std::string server_reference;              // The server that it names instead; empty: none.
    bool found_no_session = false;  // The next CONNACK may speak of the empty one that it left.
    std::string denied;  // The filter that it has denied just before it closed; empty: none.
  };
  struct Dropped {            // Messages that were neither carried nor kept, for one reason.
    std::string_view reason;  // A constant clause.
    std::string topic;        // The topic of the last dropped message, shortened.
    std::uint32_t count = 0;
  };
  struct Packets {
    std::vector<mqtt::Packet> remote;  // In order.
    std::vector<mqtt::Packet> local;
  };

  // Begins with CONNECT to the other site.
  BridgeProtocol(const BridgeSettings& settings, BridgeConnectOptions options,
                 BridgeSession session, Instant now);

  void on_remote_packet(mqtt::Packet&& packet, Instant now);
  void on_local_packet(mqtt::Packet&& packet);
  // Bytes have crossed the line, perhaps without completing a packet.
  void record_traffic(Instant now) { received_at_ = now; }
  void tick(Instant now);                    // Once a second or so.
  void fail(std::string error);              // The connection is lost, or no longer wanted.
  void on_remote_closed(std::string error);  // By the other site.
  // The other site takes nothing for the moment: messages of QoS 0 are dropped, others wait.
  void set_congested(bool congested);
  void set_demand(DemandedFilters filters);  // All of them, at any time.

  Packets take_packets();
  // To be answered with on_comparison_result(): the topics that this broker has, too.
  std::optional<BridgeComparison> take_comparison_request();
  void on_comparison_result(const std::set<std::string>& both);
  std::vector<std::string> take_warnings();  // Sentences for the log.
  std::vector<Dropped> take_dropped();
  [[nodiscard]] const std::optional<End>& end() const { return end_; }
  [[nodiscard]] bool is_serving() const { return phase_ == Phase::serving && !end_; }
  [[nodiscard]] bool is_idle() const { return acks_.missing == 0 && acks_.waiting.empty(); }
  // Returns, as a clause, the response that has been overdue for kStallThreshold; empty if there is
  // none. The connection is kept: on a mobile line it often recovers.
  [[nodiscard]] std::string_view stall(Instant now) const;
  [[nodiscard]] bool was_accepted() const { return phase_ != Phase::connecting; }
  [[nodiscard]] const BridgeDialect& dialect() const { return options_.dialect; }
  [[nodiscard]] const SiteLimits& limits() const { return limits_; }
  [[nodiscard]] SessionFlag session_flag() const { return session_flag_; }
  [[nodiscard]] const std::set<std::string, std::less<>>& remote_filters() const {
    return remote_filters_;
  }
  // The other site has forgotten the session since the last connection.
  [[nodiscard]] bool has_lost_session() const { return has_lost_session_; }
  // Filters that the other site does not let this bridge subscribe to, for now.
  [[nodiscard]] const std::set<std::string, std::less<>>& denied_filters() const { return denied_; }
  [[nodiscard]] const BridgeCounts& counts() const { return counts_; }

 private:
  struct Comparing {
    BridgeComparison request;
    std::map<std::string, mqtt::Publish> remote_messages;  // By the names that they have here.
    std::size_t remote_messages_bytes = 0;
    std::size_t topics_bytes = 0;  // The memory of `question.remote_topics`.
    bool more = false;             // Since the last PINGREQ.
    bool complete = false;         // The last retained message has arrived.
    bool request_ready = false;
    // With MQTT 3. RabbitMQ 3 would keep these subscriptions beside those with another QoS.
    std::vector<std::string> subscribed;
    // Digests of retained messages that the next SUBSCRIBE of MQTT 3 brings a second time.
    std::unordered_set<std::uint64_t> repeats;
  };
  struct Early {  // Packets of the other site that arrive before the bridge serves.
    std::vector<mqtt::Packet> packets;
    std::size_t bytes = 0;
    bool connected_locally = false;  // Then packets are forwarded at once.
  };
  struct Acks {             // Of the other site, to messages of QoS 1 and 2.
    std::size_t count = 0;  // Since the connection began.
    std::size_t missing = 0;
    std::uint16_t last_id = 0;    // The packet id of the last PUBLISH.
    Instant at;                   // The last one, or when it got the first message.
    std::bitset<65'536> ids;      // Packet ids of this connection, and what was in flight before.
    std::bitset<65'536> open;     // The ids that are still unacknowledged.
    std::bitset<65'536> qos2;     // Those that have QoS 2 here,
    std::bitset<65'536> lowered;  // and those of them that have a lower one there.
    std::deque<Instant> pings;    // When each unanswered PINGREQ was sent,
    Instant last_answered_ping;   // and the last answered one.
    std::deque<mqtt::Publish> waiting;  // Messages that go out when one has come.
    std::string remote_full_error;      // Why it takes no more; empty: it does.
  };
  struct Demanded {
    DemandedFilters wanted;
    std::set<std::string> subscribed;  // In this connection, whatever the answer was.
    bool changed = false;              // The other site may have other filters than `wanted`.
  };
  enum class Phase : std::uint8_t { connecting, comparing, joining, serving };

  void send_connect();
  [[nodiscard]] bool is_probe() const;
  void on_connack(const mqtt::Connack& packet);
  void read_limits(const mqtt::Properties& properties);
  void update_session_flag();
  void compare();
  void on_packet_while_comparing(mqtt::Packet&& packet);
  void record_retained(mqtt::Publish&& message);
  void join();
  void restore_remote_subscriptions(bool session_present);
  void subscribe_remote(std::vector<mqtt::SubscribeEntry> wanted, bool on_demand = false);
  void send_subscribe(std::vector<mqtt::SubscribeEntry> wanted,
                      std::uint32_t identifier);                     // 0: none.
  void unsubscribe_remote(const std::vector<std::string>& filters);  // At the other site.
  void follow_demand();
  [[nodiscard]] std::vector<mqtt::SubscribeEntry> remote_subscriptions();
  void record_denial(const std::vector<mqtt::SubscribeEntry>& pending,
                     const mqtt::SubscriptionAck& packet);
  void on_suback(const mqtt::SubscriptionAck& packet);
  void connect_local();
  void join_local();
  void announce_state();
  void disable_qos2();
  void forward_early();
  void on_packet_while_joining(mqtt::Packet&& packet);
  void on_packet_while_serving(mqtt::Packet&& packet);
  void on_remote_publish(mqtt::Publish&& packet);
  void drop(std::string_view topic, std::string_view reason);
  void acknowledge_remote(const mqtt::Publish& packet);
  void on_local_publish(mqtt::Publish&& packet);
  void send_waiting();
  void transmit(mqtt::Publish&& packet);
  [[nodiscard]] bool is_own(const mqtt::Publish& packet);
  void on_remote_ack(mqtt::Ack&& packet);
  void on_local_ack(mqtt::Ack&& packet);
  [[nodiscard]] std::string_view send_error(const mqtt::Publish& packet);  // Empty: none.
  void reject_local(const mqtt::Publish& packet, std::string_view error);
  void record_server_reference(const mqtt::Properties& properties);
  void on_remote_disconnect(const mqtt::Disconnect& packet);
  void warn(std::string text);  // Once a second at most.
  void finish(End::Kind kind, std::string error);
  void expect_ack(std::uint16_t packet_id);
  void record_ack(std::uint16_t packet_id);
  void on_remote_full(mqtt::ReasonCode reason);
  [[nodiscard]] std::uint16_t free_packet_id();
  [[nodiscard]] bool is_v5() const { return options_.dialect.version == mqtt::Version::v5; }
  [[nodiscard]] bool is_persistent() const {
    return !settings_.clean_session && settings_.session_expiry_s > 0;
  }
  void check_deadlines();
  void retry_denied();
  void fetch_retained();
  void watch_echoes();
  void ping();

  const BridgeSettings& settings_;
  const BridgeConnectOptions options_;
  const BridgeSession session_;
  const bool joined_;  // Before.
  Phase phase_ = Phase::connecting;
  bool session_present_ = false;
  SessionFlag session_flag_;
  Comparing compare_;
  Demanded demand_;
  BridgeCopies copies_;
  bool congested_ = false;
  // One PINGREQ follows a silence: QoS 0 has gone out, or messages came in kSilenceBeforePing
  // apart.
  bool checks_silence_ = false;
  bool lacks_qos2_ = false;  // See disable_qos2().
  bool has_lost_session_ = false;
  Packets packets_;
  std::vector<std::string> warnings_;
  std::vector<Dropped> dropped_;
  std::optional<End> end_;
  BridgeCounts counts_;
  SiteLimits limits_;
  // Each SUBSCRIBE that waits for its answer, by packet id; and what the other site holds then.
  std::map<std::uint16_t, std::vector<mqtt::SubscribeEntry>> pending_subscribes_;
  std::set<std::string, std::less<>> remote_filters_;
  std::set<std::string, std::less<>> denied_;
  Instant denied_at_;        // The last time.
  std::string last_denied_;  // The first such filter of a SUBACK, if that was the last packet.
  std::vector<mqtt::SubscribeEntry> stale_;  // Their retained messages are yet to be fetched again.
  Early early_;
  std::uint16_t full_window_ = 0;  // The window, without the reduction of the greeting.
  std::uint16_t last_packet_id_ = 0;
  Instant begun_at_;  // The phase.
  Instant now_;       // Of the last packet or tick.
  Instant warned_at_;
  Instant received_at_;
  Instant message_at_;  // The last one in either direction,
  Instant backlog_at_;  // and the last one that came in with QoS 1 or 2.
  Instant pinged_at_;
  Acks acks_;
  std::string local_full_error_;  // Why this broker takes nothing for now; empty: it does.
  Instant local_full_at_;
};

}  // namespace tandemq
