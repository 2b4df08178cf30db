// Damaged stores: what server/core/data does about them, and when the random runs cause them.
#include "tests/sim/pair_simulation.hpp"

#include "broker/step.hpp"

#include <algorithm>
#include <utility>

namespace tandemq::sim {

void PairNode::damage_store(bool log_too) {
  place_snapshot();
  tell(log_too ? "cannot read its tables and its log" : "cannot read its tables");
  replace_store(log_too ? LogRescue::Log{} : log_of(*store_));
}

void PairNode::damage_log(SeededRandom& random) {
  place_snapshot();
  if (store_->last_lsn() < store_->first_lsn()) return;
  rescue_.reset();
  damaged_log_.emplace(*store_, random);
  std::optional<Lsn> end = damaged_log_->end_at_start(store_->tables_flushed_lsn() + 1);
  if (!end && has(PairFault::cuts_unreadable_log))
    end = std::max(LogRescue(damaged_log_->rescue()).end().lsn, store_->tables_flushed_lsn());
  tell(end ? "starts with a faulty log, up to " + std::to_string(*end) : "cannot read its log");
  if (!end) return replace_store(damaged_log_->rescue());
  store_->cut(*end + 1);
  store_->sync();
}

PairNode::DiskImage PairNode::take_disk_image() {
  State state;
  const Position end = recover(*store_, state, {}).position;
  DiskImage image{std::make_unique<MemoryStore>(), file_};
  write_full_state(*image.store, state, end);
  return image;
}

void PairNode::revert_disk(DiskImage image) {
  tell("is reverted to a snapshot");
  store_ = std::move(image.store);
  file_ = image.file;
  disk_ = {};
}

// The repaired store is at the same position, and has lost every row.
void PairNode::replace_store(LogRescue::Log readable) {
  store_->sync();
  const Position end = stored();
  damaged_store_ = std::exchange(store_, std::make_unique<MemoryStore>());
  State rest;
  write_full_state(*store_, rest, end);
  rescue_.emplace(std::move(readable));
  if (!has(PairFault::trusts_a_repair)) file_ = rescue_->mark_incomplete(file_);
  damaged_at_ = file_.needed_end.lsn == LogRescue::kUnknownEnd ? end : file_.needed_end;
}

// A deliberate fault: messages whose body cannot be read are discarded.
void PairNode::drop_unreadable() {
  Primary& primary = *life_->primary;
  Step step(primary.broker().context(), world_.now, primary.effects());
  std::vector<Discarded> unreadable;
  life_->state.for_each_session([&](const Session& session) {
    const std::size_t next = session.outgoing.inflight_count();
    if (next < session.outgoing.size() && session.outgoing[next].on_disk())
      unreadable.push_back({session.id, session.outgoing[next].sequence});
  });
  for (const Discarded& discarded : unreadable) step.apply(discarded);
}

void PairNode::set_read_fault(ReadFault fault) {
  if (std::exchange(read_fault_, fault) == fault) return;
  tell(fault == ReadFault::none ? "can read its disk again" : "has a disk with read faults");
}

void PairNode::find_damage() {
  tell("finds damage");
  store_->damage().report("a block cannot be read");
}

bool PairNode::is_sound() const {
  return file_.damage == NodeState::Damage::none && !store_->damage().found() &&
         read_fault_ == ReadFault::none;
}

// One node at a time, so that the other one has a sound copy. The checker permits no loss for it.
void PairSimulation::trouble_stores() {
  if (!damages_ || !harm_.once_in(plan_.trouble)) return;
  if (!nodes_[0].is_sound() || !nodes_[1].is_sound()) return;
  const NodeIndex node = harm_.below(2);
  ++outcome_.damages;
  if (harm_.once_in(3)) return nodes_[node].find_damage();
  fail(node, false);
  nodes_[node].damage_store(harm_.once_in(4));
  checker_.failed(node, kept());
}

// The same for faults below the store: in the files of a stopped node, or while a node runs.
void PairSimulation::trouble_reads() {
  if (!misreads_) return;
  for (PairNode& node : nodes_)
    if (harm_.once_in(25)) node.set_read_fault(ReadFault::none);
  if (!harm_.once_in(plan_.trouble / 2) || !nodes_[0].is_sound() || !nodes_[1].is_sound()) return;
  const NodeIndex node = harm_.below(2);
  ++outcome_.damages;
  if (harm_.once_in(2))
    return nodes_[node].set_read_fault(harm_.once_in(2) ? ReadFault::errors
                                                        : ReadFault::flipped_rows);
  fail(node, false);
  nodes_[node].damage_log(harm_);
  checker_.failed(node, kept());
}

// The operator of a pair with an incomplete node forces the other one, if that lacks something.
bool PairSimulation::end_damaged_stalemate() {
  for (const NodeIndex node : {NodeIndex{0}, NodeIndex{1}}) {
    const NodeState& damaged = nodes_[other(node)].file();
    if (damaged.damage != NodeState::Damage::incomplete) continue;
    const Position end = nodes_[node].end();
    // A witness may hold a newer claim, which the damaged node had no time to write down.
    if (!plan_.witness && end.lsn > 0 && end == damaged.needed_end) {
      advance(world_.now + 30s);  // A slow disk may still be syncing the last records.
      if (anybody_serves()) return true;
      checker_.find("the sound node has the whole log of the damaged one, and does not lead");
    }
    promote(node, true);
    return true;
  }
  return false;
}

}  // namespace tandemq::sim
