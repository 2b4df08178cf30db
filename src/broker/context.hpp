// BrokerContext: all that the rules of the broker work on, in groups of what changes together. The
// State is replicated, and only Step::apply() changes it. Everything else ends with the process.
// What each message needs comes first in its group. Owned by Broker; core thread.
#pragma once

#include "base/shared_text.hpp"
#include "base/time.hpp"
#include "base/timers.hpp"
#include "broker/bridging/site.hpp"
#include "broker/clients/admission.hpp"
#include "broker/clients/connect_queue.hpp"
#include "broker/clients/ending.hpp"
#include "broker/clients/logins.hpp"
#include "broker/clients/resume_state.hpp"
#include "broker/clients/waiting_wills.hpp"
#include "broker/connection.hpp"
#include "broker/messages/fast_routes.hpp"
#include "broker/messages/memory_pressure.hpp"
#include "broker/messages/subscribe.hpp"
#include "broker/messages/targets.hpp"
#include "broker/policy.hpp"
#include "broker/sparkplug/sparkplug_view.hpp"
#include "broker/telemetry/audit.hpp"
#include "broker/telemetry/client_notes.hpp"
#include "broker/telemetry/counters.hpp"
#include "broker/telemetry/drops.hpp"
#include "broker/telemetry/history.hpp"
#include "broker/telemetry/limit_hits.hpp"
#include "broker/telemetry/queue_levels.hpp"
#include "broker/telemetry/sys.hpp"
#include "broker/telemetry/topic_meter.hpp"
#include "broker/telemetry/trace.hpp"
#include "broker/telemetry/unmatched.hpp"
#include "session/state.hpp"

#include <compare>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace tandemq {

// What a timer is about; its handler checks whether it still holds.
struct Due {
  enum class Kind : std::uint8_t {
    connect_timeout,  // A connection must have sent CONNECT by now.
    keep_alive,       // A connection must have sent something.
    login,            // A held login is tried again, or the token of a connection expires.
    blocked,          // A publisher waits for room in a queue.
    refusal,          // The answer to a wrong login has waited long enough; name says why.
    session,          // A session may have expired.
    will,             // The will of a client may be due.
    retained,         // A retained message may have expired.
    sys,              // $SYS topics are published.
    resumption,       // The next page of StateResumption.
    connects,         // CONNECTs wait in the ConnectQueue.
    share,            // Absent members of a shared group may hold messages; name is its filter.
    routes,           // The lease of all FastRoutes ends.
    sparkplug,        // A Sparkplug host catches up, or notes for hosts expire.
  };
  Kind kind{};
  std::uint64_t subject = 0;  // Connection or session.
  SharedText name;            // Client id of a will, topic of a retained message.

  auto operator<=>(const Due&) const = default;
};

// The clients that are connected, and those that want to be.
struct Clients {
  explicit Clients(const ListenerLimits& limits) : admission(limits) {}

  Connections connections;
  Admission admission;
  ConnectQueue connect_queue;
  std::vector<ConnectionId> accepted;  // In this batch, for the log.
};

// Working memory of route(), and what it remembers from message to message.
struct Routing {
  Matches matches;
  TargetList targets;
  bool qos_raised = false;  // Of a target: a bridge with queue.qos0.
  std::vector<std::pair<DropReason, MessageRef>> dead_letters;     // Published after the step.
  std::unordered_map<std::uint64_t, std::uint32_t> share_cursors;  // Round robin, by group key.
  FastRoutes fast;
};

// What is short (disk, memory, room in queues), and the publishers that wait for it.
struct Backpressure {
  bool disk_low = false;   // Nothing new is taken that has to be stored.
  bool room_made = false;  // A queue has shrunk since `blocked` were tried last.
  MemoryPressure memory;
  std::vector<ConnectionId> held;     // Not read from for lack of memory.
  std::vector<ConnectionId> blocked;  // They wait for a full queue, the first one longest.
};

// Timers, and the times that they are set by.
struct Deadlines {
  Timers<Due> timers;
  std::map<Due, Instant> watched;  // When the earliest timer of Step::watch() is set.
  Instant wills_wait_until;        // The end of mqtt.will_grace_s, see broker/clients/will.hpp.
  WaitingWills waiting_wills;
};

// Work that is too long for one step. Each tick does another page of it.
struct OngoingWork {
  std::deque<ConnectionId> sending;                 // Clients with more messages to get.
  LeavingSessions leaving;                          // Sessions that end or change hands.
  std::map<ConnectionId, Subscribing> subscribing;  // Packets with very many filters.
  std::optional<StateResumption> resumption;        // After a start or a promotion.
  struct Fetch {
    ConnectionId connection{};
    std::uint64_t request = 0;
  };
  std::vector<Fetch> fetching;   // Clients whose messages are read from disk.
  std::uint64_t next_fetch = 1;  // Number of the next request for bodies.
  struct FetchRetry {
    std::vector<ConnectionId> connections;  // Clients with a message that could not be read.
    Instant at;                             // The next attempt; the last one if no client waits.
    Milliseconds delay{};                   // The backoff that led to `at`.
  };
  FetchRetry fetch_retry;
  // The rest of steps that have run out of time, in order. See Step::run_or_defer().
  std::deque<std::function<void(Step&)>> deferred;
  // Set by the caller of Broker. Whether it needs its thread back; null: it never does.
  std::function<bool()> slice_is_over;
  // The same. Events that came after this time may still wait for their step.
  Instant events_until = Instant::never();
};

// What operators see of the broker.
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
  ClientNotes notes;
  SysState sys;
  Instant started_at;  // Zero until the first step.
};

struct BrokerContext {
  BrokerContext(State& state_, const Config& config, std::shared_ptr<const Access> access)
      : state(state_), policy(config, std::move(access)), clients(policy.limits) {}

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
};

}  // namespace tandemq
