// BrokerContext holds everything that the broker's rules work on, grouped by what changes together.
// The State is replicated, and only Step::apply() changes it. Everything else ends with the
// process. Within each group, the fields that every message needs come first. Owned by Broker; core
// thread.
#pragma once

#include "base/shared_text.hpp"
#include "base/slice_is_over.hpp"
#include "base/time.hpp"
#include "base/timers.hpp"
#include "broker/bridging/site.hpp"
#include "broker/clients/admission.hpp"
#include "broker/clients/connect_queue.hpp"
#include "broker/clients/ending.hpp"
#include "broker/clients/logins.hpp"
#include "broker/clients/presence.hpp"
#include "broker/clients/resume_state.hpp"
#include "broker/clients/waiting_wills.hpp"
#include "broker/connection.hpp"
#include "broker/messages/fast_routes.hpp"
#include "broker/messages/memory_pressure.hpp"
#include "broker/messages/subscribe.hpp"
#include "broker/messages/targets.hpp"
#include "broker/messages/work_queue.hpp"
#include "broker/policy.hpp"
#include "broker/sparkplug/sparkplug_view.hpp"
#include "broker/telemetry/audit.hpp"
#include "broker/telemetry/client_notes.hpp"
#include "broker/telemetry/counters.hpp"
#include "broker/telemetry/drops.hpp"
#include "broker/telemetry/handshake_tally.hpp"
#include "broker/telemetry/history.hpp"
#include "broker/telemetry/limit_hits.hpp"
#include "broker/telemetry/queue_levels.hpp"
#include "broker/telemetry/sys.hpp"
#include "broker/telemetry/topic_meter.hpp"
#include "broker/telemetry/trace.hpp"
#include "broker/telemetry/unmatched.hpp"
#include "storage/state/state.hpp"

#include <compare>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

struct Broadcast;

// The subject of a timer. Its handler checks whether the deadline still applies.
struct Due {
  enum class Kind : std::uint8_t {
    connect_timeout,  // A connection must have sent CONNECT by now.
    keep_alive,       // A connection must have sent something.
    login,            // A held login is tried again, or the token of a connection expires.
    blocked,          // A publisher waits for room in a queue.
    refusal,          // The delay before refusing a wrong login has passed; `name` is the cause.
    session,          // A session may have expired.
    will,             // The will of a client may be due.
    retained,         // A retained message may have expired.
    expiry_rules,     // The next page of review_retained() is due; `name` is its first topic.
    sys,              // The $SYS topics are due to be published.
    resumption,       // The next page of StateResumption is due.
    presence,         // The next page of the PresenceReview is due.
    connects,         // CONNECTs wait in the ConnectQueue.
    share,            // Offline members of a shared group may hold messages; `name` is the filter.
    routes,           // The lease of all FastRoutes ends.
    sparkplug,        // A Sparkplug host catches up, or notes for hosts expire.
  };
  Kind kind{};
  std::uint64_t subject = 0;  // The id of a connection or a session.
  SharedText name;  // The client id of a will, the topic of a retained message, or see Kind.

  auto operator<=>(const Due&) const = default;
};

// The clients that are connected or connecting.
struct Clients {
  explicit Clients(const ListenerLimits& limits) : admission(limits) {}

  Connections connections;
  Admission admission;
  ConnectQueue connect_queue;
  std::vector<ConnectionId> accepted;  // The clients accepted in this batch, for logging.
};

// The working memory of route(), and its state between messages.
struct Routing {
  Matches matches;
  TargetList targets;
  bool qos_raised = false;  // Whether the QoS of a bridge among the targets was raised to 1.
  // Dropped messages to publish after the step.
  std::vector<std::pair<DropReason, MessageRef>> dead_letters;
  WorkQueues work;
  FastRoutes fast;
};

// The resources that are short (disk, memory, queue space), and the publishers that wait for them.
struct Backpressure {
  bool disk_low = false;   // Whether new data that must be stored are refused.
  bool room_made = false;  // Whether a queue has shrunk since `blocked` was last retried.
  MemoryPressure memory;
  std::vector<ConnectionId> held;     // The connections that are paused for lack of memory.
  std::vector<ConnectionId> blocked;  // The publishers that wait for room, oldest first.
};

// The timers, and the deadlines that they depend on.
struct Deadlines {
  Timers<Due> timers;
  std::map<Due, Instant> watched;  // The time of the earliest timer of each Step::watch().
  Instant wills_wait_until;        // The end of mqtt.will_grace_s, see broker/clients/will.hpp.
  WaitingWills waiting_wills;
};

// Work that is too long for one step. Each tick does another page of it.
struct OngoingWork {
  std::deque<ConnectionId> sending;  // The clients with more messages to receive.
  LeavingSessions leaving;           // The sessions that are ending or handing over messages.
  std::map<ConnectionId, Subscribing> subscribing;  // The packets with very many filters.
  std::optional<StateResumption> resumption;        // Set after a start or a promotion, until done.
  struct Fetch {
    ConnectionId connection{};
    std::uint64_t request = 0;
    MessageId shared = MessageId::none;  // The awaited message, if another member holds it.
  };
  std::vector<Fetch> fetching;   // The clients whose messages are being read from disk.
  std::uint64_t next_fetch = 1;  // The number of the next body request.
  struct FetchRetry {
    std::vector<ConnectionId> connections;  // The clients with an unreadable message.
    Instant at;            // The time of the next attempt, or of the last one if no client waits.
    Milliseconds delay{};  // The backoff that led to `at`.
  };
  FetchRetry fetch_retry;
  // The remaining work of steps that ran out of time, in order. See Step::run_or_defer().
  std::deque<std::function<void(Step&)>> deferred;
  // The messages that are routed in pages, oldest first. They go before `deferred`.
  std::deque<std::shared_ptr<Broadcast>> broadcasts;
  std::size_t broadcast_subscriptions = 2'048;  // More than these matches make a broadcast.
  SliceIsOver slice_is_over;                    // The owner of Broker may set it.
  // The time after which received events may still be waiting for their step. The owner sets it.
  Instant events_until = Instant::never();
};

// The records that operators can see.
struct Telemetry {
  Counters counters;
  Trace trace;
  TopicMeter topic_meter;
  History history;
  QueueLevels queue_levels;
  Drops drops;
  WillOutcomes wills;
  Audit audit;
  LimitHits limit_hits;
  Unmatched unmatched;
  std::map<std::string, HandshakeTally> handshakes;  // By URL, for listeners that had a failure.
  ClientNotes notes;
  SysState sys;
  Instant started_at;  // The time of Broker::start(), or zero before it.
};

struct BrokerContext {
  BrokerContext(State& state_, const Config& config, std::shared_ptr<const Access> access);
  ~BrokerContext();
  // Returns whether an ACL file or the topic rules of a login may restrict any client.
  [[nodiscard]] bool has_rules() const {
    return policy.access->has_rules() || logins.has_topic_rules;
  }

  State& state;
  BrokerPolicy policy;
  Clients clients;
  Routing routing;
  Backpressure backpressure;
  Deadlines deadlines;
  OngoingWork ongoing;
  Logins logins;
  Sites sites;
  SparkplugView sparkplug;
  Telemetry telemetry;
  PresenceReview presence;
};

}  // namespace tandemq
