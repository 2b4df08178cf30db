// PairNode as the primary, and how it becomes one: daemon/node/node_roles, server/pair/log_sender,
// server/core/runner.
#include "base/ensure.hpp"
#include "tests/sim/pair_node.hpp"

#include <algorithm>
#include <utility>

namespace tandemq::sim {

// As Node::lead(). The error says why it does not.
Result<void> PairNode::lead() {
  Life& life = *life_;
  if (world_.port_taken[index_]) return failure("another process has its port");
  stop_following();
  const Position end = life.standby->end();
  const Result<Term> begun = life.controller->begin_term();
  if (!begun) return tl::unexpected(begun.error());
  const Term term = *begun;
  if (life.controller->peer().has_yielded) world_.checker.yielded_to(end);
  const bool has_waited =
      life.controller->machine().changes().back().event == failover::Event::waited;
  world_.checker.leads(index_, term, end, std::exchange(life.forced, false) || has_waited);
  if (const auto changes = life.standby->finish_tables()) {
    world_.checker.tables(index_, changes->at);
    store_->write_tables(*changes);
    life.standby->tables_written();
  }
  const Lsn tables_at = life.standby->tables_at();
  if (world_.plan.dies_early > 0 && world_.random.once_in(world_.plan.dies_early))
    return failure("it dies before its term's first record");
  world_.insync = {index_};
  tell("leads in term " + std::to_string(term.counter) + " behind " + std::to_string(end.lsn));
  life.primary =
      std::make_unique<Primary>(life.state, config_, world_.access, term, end, tables_at);
  life.feed =
      std::make_unique<Feed>(life.state, config_.replication, term, end, false, life.incarnation);
  life.primary->start(world_.now);
  const auto record = life.primary->seal(world_.now);
  world_.checker.sealed(index_, *record, file_);
  store_->append({&*record, 1});
  store_->sync();
  life.feed->append(*record, world_.now);
  life.feed->local(record->position.lsn, record->position.lsn);
  lead_writer();
  world_.led(index_);
  finish_batch();
  return {};
}

void PairNode::lead_writer() {
  Life& life = *life_;
  life.writer.emplace(*store_, world_.random, Fault::none, config_.store.log_keep_bytes, disk_lag_);
  life.flushing = life.feed->quorum().needs_flush();
  life.writer->set_flush(life.flushing, world_.now);
  if (!has(PairFault::trims_too_early))
    life.writer->set_followed([this] { return life_->feed->needed_from(); },
                              [this, most = config_.replication.log_keep_bytes] {
                                return most +
                                       std::min(life_->feed->log_allowance(), UINT64_MAX / 2);
                              });
  life.disk.emplace(*store_, read_fault_);
  life.source.emplace(*life.disk);
  life.reader.emplace(*life.disk, world_.random);
}

// ---------------------------------------------------------------- a batch

void PairNode::finish_batch() {
  Life& life = *life_;
  Primary& primary = *life.primary;
  const Instant now = world_.now;
  primary.set_frozen(life.feed->switchover().has_offered_lead());
  if (primary.next_due() <= now) primary.tick(now);
  auto record = primary.seal(now, life.feed->switchover().is_under_way());
  life.feed->await(primary.awaited());
  if (record) {
    world_.checker.sealed(index_, *record, file_);
    life.feed->append(*record, now);
    life.writer->append(std::move(*record), now);
  }
  if (life.feed->next_due() <= now) life.feed->tick(now);
  replicate();
  commit();
  if (auto changes = primary.take_tables()) {
    world_.checker.tables(index_, changes->at);
    life.writer->write_tables(std::move(*changes), now);
  }
  if (auto request = primary.take_body_request()) life.reader->ask(std::move(*request), now);
  std::vector<Outputs> outputs = primary.take_outputs();
  if (has(PairFault::releases_unordered)) std::reverse(outputs.begin(), outputs.end());
  for (Outputs& output : outputs) life.front.execute(output);
}

void PairNode::commit() {
  Life& life = *life_;
  const bool alone = life.feed->status(world_.now).commit == CommitPoint::Phase::solo;
  const bool was_alone = std::exchange(life.alone, alone);
  const bool early = has(PairFault::acknowledges_early);
  const Committed levels = early ? life.primary->position().lsn : life.feed->quorum().levels();
  const bool rises = levels != life.primary->gate().released();
  if (rises) release(levels, alone, was_alone);
  life.feed->await(life.primary->awaited());
  if (life.feed->quorum().needs_flush() != life.flushing) {
    life.flushing = !life.flushing;
    life.writer->set_flush(life.flushing, world_.now);
  }
}

void PairNode::release(const Committed& levels, bool alone, bool was_alone) {
  Life& life = *life_;
  const Committed before = life.primary->gate().released();
  // A node that stops to lead has noted so, and lets out what its standby has.
  if (alone && life.again_at.is_never()) {
    world_.checker.acknowledges_alone(index_, file_);
    if (life.controller->settings().witness)
      world_.checker.acknowledges_alone(index_, life.primary->position().term,
                                        world_.witness->entry());
  }
  // Records committed just before a standby was admitted did not need that standby.
  if (!alone && !was_alone)
    world_.checker.relies_on(other(index_), world_.disk_of(other(index_)), before, levels);
  life.primary->committed(levels);
  world_.checker.released(index_, life.primary->position(), life.primary->settled());
}

void PairNode::replicate() {
  Life& life = *life_;
  fulfil();
  watch_move();
  for (const Frame& frame : life.feed->take_frames())
    if (life.link != 0) world_.net->send(life.link, index_, frame, world_.now);
  report();
  for (FeedRequest& request : life.feed->take_requests())
    life.questions.push_back({std::move(request), world_.now + world_.random.below(10ms)});
  for (const std::string& alarm : life.feed->take_alarms()) world_.checker.alarm(index_, alarm);
  if (const auto why = life.feed->take_hang_up()) {
    tell("hangs up: " + *why);
    drop_link();
  }
  if (life.feed->superseded_by() && !std::exchange(life.refuted, true)) {
    life.controller->on_superseded("the peer has seen a newer term");
    act_soon();
  }
}

void PairNode::fulfil() {
  Feed& feed = *life_->feed;
  const QuorumChange wanted = feed.quorum().wanted_change();
  if (wanted == QuorumChange::none) return;
  const auto granted = life_->controller->record_quorum_change(wanted);
  if (!granted) return tell("holds acknowledgements: " + granted.error().text);
  if (!*granted) {
    life_->look_at = world_.now;
    return;
  }
  const bool alone = wanted == QuorumChange::alone;
  if (alone) world_.insync = {index_};
  if (!alone) world_.insync = {index_, other(index_)};
  // The standby may already have died and lost the records that it acknowledged.
  if (!alone && world_.runs(other(index_))) world_.checker.paired();
  tell(alone ? "goes on alone" : "has a standby in sync");
  feed.confirm_change(world_.now);
  if (alone && world_.goes_alone) world_.goes_alone(index_);
}

void PairNode::watch_move() {
  Feed& feed = *life_->feed;
  const Switchover::Phase move = feed.switchover_phase();
  if (move == Switchover::Phase::drained || move != life_->moved) life_->look_at = world_.now;
  life_->moved = move;
  if (const auto why = feed.switchover().take_failure()) {
    tell(*why);
    life_->controller->on_handover_failed();
    act_soon();
  }
}

void PairNode::drop_link() {
  if (const WireId link = std::exchange(life_->link, 0))
    world_.net->close(link, index_, world_.now);
}

void PairNode::answer_question() {
  Life& life = *life_;
  const FeedRequest request = std::move(life.questions.front().what);
  life.questions.pop_front();
  auto answer = life.source->read(request);
  if (!answer) return;
  tamper_answer(*answer);
  life.feed->on_response(std::move(*answer), world_.now);
  finish_batch();
}

// ---------------------------------------------------------------- the peer

void PairNode::take_call(WireId wire, Hello&& hello) {
  const auto refused = life_->controller->on_hello(world_.name_of(other(index_)), hello);
  act_soon();
  if (!refused) return take_standby(wire, std::move(hello));
  tell("refuses a call, in term " + std::to_string(refused->term.counter) + ", at " +
       std::to_string(refused->end.lsn));
  if (file_.damage == NodeState::Damage::incomplete && life_->controller->may_dial())
    for (const Frame& frame : rescue_->frames_for(hello, file_.term_seen))
      world_.net->send(wire, index_, frame, world_.now);
  world_.net->send(wire, index_, *refused, world_.now);
  world_.net->close(wire, index_, world_.now);
}

void PairNode::take_standby(WireId wire, Hello&& hello) {
  Life& life = *life_;
  drop_link();
  life.link = wire;
  tell("is called by a standby, whose log ends at " + std::to_string(hello.end.lsn) + " of term " +
       std::to_string(hello.end.term.counter));
  const Lsn first = has(PairFault::trims_too_early) ? 1 : store_->first_lsn();
  life.feed->connected(hello, first, world_.now);
  finish_batch();
}

void PairNode::on_call_answered(const Frame& frame) {
  world_.net->close(std::exchange(life_->call, 0), index_, world_.now);
  const auto* refused = std::get_if<Refused>(&frame);
  if (refused == nullptr) return;
  if (refused->why == Refused::Why::outranked) life_->controller->yield();
  if (refused->why == Refused::Why::superseded)
    life_->controller->on_superseded("the peer leads in a newer term");
  act_soon();
}

}  // namespace tandemq::sim
