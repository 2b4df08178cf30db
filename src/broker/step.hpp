// Step: what Broker does for one event, timer or command. It has the BrokerContext, the time and
// the effects, and each rule takes it as its first argument. A rule changes the State with
// Step::apply() and sends with the methods of Step, never to a connection directly. Made for one
// call, core thread.
#pragma once

#include "base/time.hpp"
#include "broker/context.hpp"
#include "broker/effects.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace tandemq {

class Step {
 public:
  Step(BrokerContext& context_, Instant now_, Effects& effects_)
      : context(context_), now(now_), effects(effects_), state(context_.state) {}

  BrokerContext& context;
  const Instant now;
  Effects& effects;
  const State& state;
  std::size_t members_checked = 0;  // By pass_on(), see broker/messages/share.cpp.
  bool gathers = false;  // Its next outputs may wait for the commit window, see gathering.hpp.
  Milliseconds pause{};  // Since the previous packet of the client whose packet it handles.

  // Whether a loop over costly work has to stop, so that heartbeats are served.
  [[nodiscard]] bool must_yield() const {
    return context.ongoing.slice_is_over && context.ongoing.slice_is_over();
  }
  // Calls work(step) now if there is time. Otherwise a later tick calls it, before any further
  // event or timer, but perhaps behind a command of an operator. `work` must not hold references.
  template <class Work>
  void run_or_defer(Work work) {
    if (context.ongoing.deferred.empty() && !must_yield()) return work(*this);
    context.ongoing.deferred.emplace_back(std::move(work));
  }

  // Returns the connection that serves the session of this client, or null if it is offline.
  [[nodiscard]] Connection* connection_of(std::string_view client_id) const;

  // Changes the State, and records the change if it is durable.
  void apply(const Mutation& mutation);

  // Sends an output. It waits if this step has recorded anything before, or if earlier outputs of
  // the connection wait, so that what goes to one client stays in order.
  template <class Action>
  void send(Connection& connection, Action action) {
    send_at(context.policy.level, connection, std::move(action));
  }
  // The same, with another level than the node's at which the record must be committed.
  template <class Action>
  void send_at(CommitLevel level, Connection& connection, Action action) {
    Outputs& outputs = outputs_for(connection, recorded_ ? level : CommitLevel::memory);
    outputs.list.emplace_back(connection.id, std::move(action));
  }
  void send_packet(Connection& connection, mqtt::Packet packet);
  // Sends a message. It waits for its record if it has one, and if it is sent with QoS 1 or 2 or
  // was published with QoS 2.
  void deliver(Connection& connection, const MessageRef& message, Deliver&& delivery);

  // A Reason String, if the client wants them and it fits beside `payload` bytes [MQTT-3.2.2-19].
  [[nodiscard]] mqtt::Properties reason_string(const Connection& connection, std::string_view cause,
                                               std::size_t payload = 0) const;

  // Sets a timer for a deadline that moves often, unless an earlier one is set, whose handler then
  // sets the next. So there is one timer, not one for each move.
  void watch(Instant at, const Due& due);

  // Counts and remembers a message that is not delivered, and publishes it as a dead letter if that
  // is configured. Null: it is on disk only, and not read back for its topic.
  void drop(DropReason reason, std::string_view client_id, const MessageRef& message);
  // Counts and remembers, no more.
  void note_drop(DropReason reason, std::uint32_t count, std::string_view client_id,
                 std::string_view topic);
  // Records one occurrence of a problem at the time of this step.
  void record_problem(const ProblemObservation& observed) const {
    context.telemetry.notes.problems.record(observed, now);
  }
  void trace(const Connection& connection, std::string_view topic, std::string_view text) const;

  // Adds to the history of a session, for `tandemqctl explain`. That a client connects or
  // disconnects is also kept apart from messages, which cannot push it out.
  void record_event(HistoryKind kind, SessionId session, mqtt::ReasonCode reason,
                    std::string_view text);
  void record_event(HistoryKind kind, SessionId session, mqtt::ReasonCode reason,
                    std::uint16_t packet_id, MessageId message);
  void record_event(HistoryKind kind, SessionId session, Wait wait, mqtt::QoS qos,
                    const Message& message);
  // One event for `count` messages of QoS 0.
  void record_sum(HistoryKind kind, SessionId session, HistoryText topic, std::uint32_t count);
  // Until end_routing(), all events about this message share one copy of its topic.
  void begin_routing(const Message& message, SessionId publisher, std::uint16_t packet_id,
                     bool dup);
  void end_routing() { routed_ = nullptr; }

  // The outputs that follow in this step wait for all that was recorded so far of the session, by
  // any step. A session that is not durable has no records to wait for.
  void wait_for_log(const Connection& connection) {
    if (state.session(connection.session)->persistent) wait_for_log();
  }
  // The same for what was recorded of others.
  void wait_for_log() { recorded_ = true; }
  // Makes the connection's next outputs, including QoS 0, wait for the record of this batch. The
  // caller must record a mutation in this step.
  void hold_outputs(Connection& connection) { hold(connection, context.policy.level); }

 private:
  CommitLevel hold(Connection& connection, CommitLevel level);  // Returns the level that counts.
  // Where the connection's next output belongs.
  Outputs& outputs_for(Connection& connection, CommitLevel level);
  [[nodiscard]] std::uint32_t lsn() const { return static_cast<std::uint32_t>(effects.next_lsn); }
  [[nodiscard]] HistoryText topic_of(const Message& message) const;

  // A copy of a message with one more property, shared by all receivers that need it.
  struct Extended {
    MessageRef original;
    MessageRef copy;
  };

  Extended with_identity_;
  Extended with_via_;
  const Message* routed_ = nullptr;  // Alive as long as it is set.
  HistoryText topic_{};              // Where the history has its topic.
  bool recorded_ = false;            // This step has added to the record, or waits for it.
};

}  // namespace tandemq
