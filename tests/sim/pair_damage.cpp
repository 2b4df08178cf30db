// Damaged stores: what core/data does about them, and when the random runs cause them.
#include "tests/sim/pair_simulation.hpp"

#include <utility>

namespace tandemq::sim {

// The repaired store is at the same position, and has lost every row.
void PairNode::damage_store(bool log_too) {
  place_snapshot();
  store_->sync();
  const Position end = stored();
  tell(log_too ? "cannot read its tables and its log" : "cannot read its tables");
  damaged_store_ = std::exchange(store_, std::make_unique<MemoryStore>());
  State rest;
  write_whole(*store_, rest, end);
  rescue_.emplace(log_too ? LogRescue::Log{} : log_of(*damaged_store_));
  if (!has(PairFault::trusts_a_repair)) file_ = rescue_->mark_incomplete(file_);
  damaged_at_ = file_.needed_end.lsn == LogRescue::kUnknownEnd ? end : file_.needed_end;
}

void PairNode::find_damage() {
  tell("finds damage");
  store_->damage().report("a block cannot be read");
}

bool PairNode::is_sound() const {
  return file_.damage == NodeState::Damage::none && !store_->damage().found();
}

// One node at a time, so that the other one has a sound copy. The judge permits no loss for it.
void PairSimulation::trouble_stores() {
  if (!damages_ || !harm_.once_in(plan_.trouble)) return;
  if (!nodes_[0].is_sound() || !nodes_[1].is_sound()) return;
  const NodeIndex node = harm_.below(2);
  ++outcome_.damages;
  if (harm_.once_in(3)) return nodes_[node].find_damage();
  fail(node, false);
  nodes_[node].damage_store(harm_.once_in(4));
  judge_.failed(node, kept());
}

// The operator of a pair with an incomplete node forces the other one, if that lacks something.
bool PairSimulation::end_damaged_stalemate() {
  for (const NodeIndex node : {NodeIndex{0}, NodeIndex{1}}) {
    const NodeState& damaged = nodes_[other(node)].file();
    if (damaged.damage != NodeState::Damage::incomplete) continue;
    const Position end = nodes_[node].end();
    // A witness may hold a newer claim, which the damaged node had no time to write down.
    if (!plan_.witness && end.lsn > 0 && end == damaged.needed_end)
      judge_.find("the sound node has the whole log of the damaged one, and does not lead");
    promote(node, true);
    return true;
  }
  return false;
}

}  // namespace tandemq::sim
