// Broker: MQTT itself, on one node. step() takes an event and the time, decides on the State and
// the connections, and yields effects: mutations, applied and recorded at once, and outputs, which
// the caller lets out when the record is committed. No socket, clock, thread, disk or randomness:
// the same events give the same effects. The rules are in the files beside this one, a file for
// each subject. This class owns the BrokerContext that they share. Owned by the role object; core
// thread.
#pragma once

#include "access/access.hpp"
#include "broker/connection.hpp"
#include "broker/effects.hpp"
#include "broker/event.hpp"
#include "broker/step.hpp"
#include "broker/telemetry/counters.hpp"
#include "broker/telemetry/drops.hpp"
#include "broker/telemetry/trace.hpp"
#include "session/state.hpp"

#include <memory>
#include <string>

namespace tandemq {

struct Config;

class Broker {
 public:
  Broker(State& state, const Config& config, std::shared_ptr<const Access> access);

  // Begins to serve the State. Clients that were connected have just lost their connections.
  void start(Instant now, Effects& effects);
  void step(Event&& event, Instant now, Effects& effects);
  // Runs timers that are due by `now`, and continues the OngoingWork; a part of both, so that
  // events are served in between. To be called at next_due() or earlier.
  void tick(Instant now, Effects& effects);
  [[nodiscard]] Instant next_due() const;
  // Whether a step has run out of time (OngoingWork::slice_is_over). Then tick() only continues it,
  // and further events of clients have to wait.
  [[nodiscard]] bool has_deferred() const { return !context_.ongoing.deferred.empty(); }
  // Tries blocked publishers again. To be called after each batch.
  void retry_blocked(Instant now, Effects& effects);

  // The answer to Effects::body_requests of this number, see broker/messages/fetch.hpp.
  void bodies_read(std::uint64_t request, const std::vector<MessageRef>& bodies,
                   const std::vector<MessageId>& failed, Instant now, Effects& effects);

  // Whether the disk has no room for anything new (store.low_bytes).
  void set_disk_low(bool low);

  // The memory that the process uses, and the most that it may use, see
  // broker/messages/memory_pressure.hpp. True if the pressure has changed.
  bool check_memory(std::uint64_t resident_bytes, std::uint64_t max_bytes, Instant now,
                    Effects& effects);

  // The node is about to stop serving. Closes all connections, after a DISCONNECT if there is a
  // Server Reference (0x9C) or the client always_retries() (0x8B). Wills are not published, because
  // the sessions continue on the other node or after a restart.
  void disconnect_clients(Instant now, Effects& effects);

  // Replaces the configuration; `config` is the whole tree. It applies to new connections, packets
  // and subscriptions. Those that were accepted before stay.
  void reload(const Config& config, std::shared_ptr<const Access> access, Instant now,
              Effects& effects);

  // For administration, which reads everything and makes changes through the rules
  // (broker/operate.hpp).
  [[nodiscard]] const State& state() const { return context_.state; }
  [[nodiscard]] const BrokerContext& context() const { return context_; }
  [[nodiscard]] BrokerContext& context() { return context_; }

 private:
  BrokerContext context_;
};

}  // namespace tandemq
