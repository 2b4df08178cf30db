// Primary: the role of the node that serves clients. It takes events in batches, lets the broker
// step over the State, seals what changed as one record, and lets outputs out when their record is
// committed. It has no socket, clock, thread or disk: core/runner gives it events and time, carries
// its records to the store and its outputs to the sinks.
//
// A batch: any number of step() and tick(), then seal() once; then whatever the take_ functions
// give is carried out, records first. committed(), tables_written() and bodies_read() may come at
// any time between batches.
// Owner: core/runner; core thread.
#pragma once

#include "broker/broker.hpp"
#include "config/buffer_sizes.hpp"
#include "core/gate.hpp"
#include "core/materialiser.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace tandemq {

// Bodies that have to be read back from the tables, and the number to answer with.
struct BodyRequest {
  std::uint64_t number = 0;
  std::vector<MessageId> ids;
};

class Primary {
 public:
  // Goes on behind `last` in `term`, a new one; the tables hold the State as it was at `tables_at`.
  Primary(State& state, const Config& config, std::shared_ptr<const Access> access, Term term,
          const Position& last, Lsn tables_at);

  // The first batch: TermStart, then takes over what the State holds, see Broker::start().
  void start(Instant now);
  void step(Event&& event, Instant now);
  void tick(Instant now);  // Runs due timers: keep-alives, expiries, delayed wills.
  [[nodiscard]] Instant next_due() const;

  // Ends the batch. The record, if there is one, must be appended to the log; its outputs wait.
  // Unless `at_once` is set, changes that no output waits for, such as acknowledgements from
  // receivers, may be deferred to a later record for up to 10 ms. Messages may be deferred too,
  // with their outputs, until the end of the commit window (broker/messages/gathering.hpp).
  std::optional<Record> seal(Instant now, bool at_once = true);
  // Whether each commit syncs the disk now. The default of the commit window depends on it.
  void set_syncing(bool syncs) { syncs_ = syncs; }
  // While set, no timer runs and nothing is sealed, so the peer can lead from this position.
  // Outputs are still released.
  void set_frozen(bool frozen) { frozen_ = frozen; }
  // How far the log is durable, at each level.
  void committed(const Committed& committed);
  // For a role that ends before its records can be committed: closes the connections whose end
  // waits for a commit, and drops their other outputs, as a crash would.
  void abandon_outputs() { gate_.abandon(ready_); }
  // What may leave now, in order. The caller carries it out.
  std::vector<Outputs> take_outputs();
  // To be written behind all records that were sealed before, then tables_written().
  std::optional<TableChanges> take_tables();
  void tables_written();
  // Events and ticks have to wait for tables_written(), or collecting the next round takes too
  // long.
  [[nodiscard]] bool waits_for_tables() const { return materialiser_.is_behind(); }
  [[nodiscard]] BufferSizes buffers() const;
  std::vector<LoginToCheck> take_login_checks();
  // To be answered by bodies_read().
  std::optional<BodyRequest> take_body_request();
  void bodies_read(std::uint64_t request, const std::vector<MessageRef>& bodies,
                   const std::vector<MessageId>& failed, Instant now);

  // For administration, between batches; what it changes is sealed with the next batch.
  Broker& broker() { return broker_; }
  Effects& effects() { return effects_; }
  [[nodiscard]] const Position& position() const { return position_; }
  [[nodiscard]] const Gate& gate() const { return gate_; }
  [[nodiscard]] Awaited awaited() const;
  [[nodiscard]] Lsn settled() const;  // Committed at the level of the node: it is never undone.

 private:
  [[nodiscard]] Instant draft_due() const;  // When the deferred changes have to be sealed.
  void hold_outputs();

  Broker broker_;
  Effects effects_;
  Gate gate_;
  Materialiser materialiser_;
  Term term_;
  Position position_;
  Instant draft_since_ = Instant::never();  // The time of the oldest deferred change.
  Instant window_end_;    // Of the commit window behind the last record with outputs.
  Lsn last_awaited_ = 0;  // See Awaited::last.
  bool syncs_ = true;
  bool frozen_ = false;
  std::vector<Outputs> ready_;
};

}  // namespace tandemq
