#include "tests/sim/pair_node.hpp"

#include <algorithm>
#include <utility>

namespace tandemq::sim {
namespace {

constexpr Milliseconds kDialEvery = 250ms;

// Where they stand.
Position tables_of(const MemoryStore& store) {
  Position position;
  static_cast<void>(store.read_table(Table::meta, [&](ByteView key, ByteView value) {
    if (const auto at = read_tables_meta(key, value)) position = at->position;
    return false;
  }));
  return position;
}

failover::Settings first_rules(Config config, NodeIndex node) {
  ReplicationConfig& replication = config.replication;
  if (!replication.nodes.empty()) replication.peer = replication.nodes[other(node)];
  return failover::settings_of(config);
}

}  // namespace

PairNode::PairNode(NodeIndex index, PairWorld& world)
    : index_(index),
      world_(world),
      config_(world.plan.plan.config),
      rules_(first_rules(config_, index)),
      store_(std::make_unique<MemoryStore>()),
      disk_lag_(world.plan.plan.writer_lag) {
  file_.node = index == 0 ? "a" : "b";
}

void PairNode::tell(const std::string& what) const {
  if (world_.story != nullptr)
    *world_.story << world_.now.ms << " node " << file_.node << ' ' << what << '\n';
}

Result<void> PairNode::write(const NodeState& next) {
  if (disk_is_frozen()) return failure("its disk does not respond");
  const std::uint32_t once_in = world_.plan.state_lost_once_in;
  if (world_.disks_fail && once_in > 0 && world_.random.once_in(once_in))
    return failure("its disk is full");
  const NodeState before = std::exchange(file_, next);
  if (has(PairFault::alone_unnoted) && before.role == NodeState::Role::primary &&
      next.role == NodeState::Role::solo)
    file_.role = before.role;
  world_.checker.noted(index_, before, file_);
  return {};
}

// As server/pair/log_receiver: a node that cannot write down what it must know does not answer.
bool PairNode::require(const Result<void>& written) {
  if (written) return true;
  tell("cannot write node.state: " + written.error().text);
  life_->standby->withdraw();
  drop_link();
  return false;
}

// ---------------------------------------------------------------- the process

// As server/core/data does it.
void PairNode::place_snapshot() {
  if (file_.sync == NodeState::Sync::receiving) {
    snapshot_store_.reset();
    file_.sync = NodeState::Sync::none;
  } else if (file_.sync == NodeState::Sync::installing) {
    store_ = std::move(snapshot_store_);
    ++snapshots_;
    mark_installed(file_);
  }
}

void PairNode::start() {
  place_snapshot();
  store_->sync();  // RocksDB writes what it replays to files.
  life_ = std::make_unique<Life>();
  life_->look_at = world_.now;
  RecoverOptions options;
  options.message_cache_bytes = config_.memory.message_cache_bytes;
  const Recovery recovery = recover(*store_, life_->state, options);
  if (const std::string bad = report_of(recovery); !bad.empty()) {
    world_.checker.find("node " + file_.node + ": recovery: " + bad);
    life_.reset();
    return;
  }
  life_->position = recovery.position;
  life_->tables_at = recovery.tables_at;
  life_->incarnation = world_.random.below(UINT32_MAX);
  life_->standby = std::make_unique<Standby>(life_->state, config_, recovery.position,
                                             recovery.tables_at, file_.term_seen);
  life_->writer.emplace(*store_, world_.random, Fault::none, config_.store.log_keep_bytes,
                        disk_lag_);
  life_->flushing = config_.replication.mode == ReplicationMode::flushed;
  life_->writer->set_flush(life_->flushing, world_.now);
  life_->dial_at = world_.now;
  if (world_.started) world_.started(index_);
  make_controller();
  open_paths();
  note_disk();
  tell("starts at " + std::to_string(recovery.position.lsn) + " of term " +
       std::to_string(recovery.position.term.counter) + ", its tables at " +
       std::to_string(recovery.tables_at));
}

void PairNode::end_life(bool power) {
  frozen_at_ = Instant::never();
  if (!life_) return;
  if (life_->controller->settings().witness && life_->forced && !life_->primary)
    world_.checker.permit_loss("the witness may have it lead by force in its next life");
  world_.ends(index_);
  world_.net->end_of(index_, power, world_.now);
  life_.reset();
}

void PairNode::crash() {
  tell("crashes");
  end_life(false);
  store_->crash();
}

void PairNode::lose_power() {
  const std::size_t unsynced = store_->unsynced();
  const std::size_t survivors = world_.random.below(unsynced + 1);
  end_life(true);
  ++boots_;
  store_->lose_power(survivors);
  if (snapshot_store_ && file_.sync == NodeState::Sync::receiving)
    snapshot_store_->lose_power(world_.random.below(snapshot_store_->unsynced() + 1));
  tell("loses power, " + std::to_string(survivors) + " of " + std::to_string(unsynced) +
       " writes survive; its log ends at " + std::to_string(store_->last_lsn()));
}

// A new disk. Started a second time, such a node finds a store and no node.state, and takes itself
// for one that led alone.
void PairNode::lose_data() {
  const std::string name = file_.node;
  store_ = std::make_unique<MemoryStore>();
  snapshot_store_.reset();
  file_ = {};
  file_.node = name;
  if (world_.random.once_in(2)) file_.role = NodeState::Role::solo;
  disk_ = {};
  tell("has lost its data");
}

void PairNode::set_disk_lag(Milliseconds time) {
  disk_lag_ = time;
  if (life_) life_->writer->set_lag(time, world_.now);
}

void PairNode::set_disk_frozen(bool frozen) {
  if (frozen == disk_is_frozen() || !life_) return;
  tell(frozen ? "has a frozen disk" : "has a disk that responds");
  frozen_at_ = frozen ? world_.now : Instant::never();
}

bool PairNode::is_frozen_for(Milliseconds time) const {
  return frozen_at_ + time <= world_.now && !has(PairFault::ignores_its_disk);
}

Instant PairNode::next_due() const {
  if (!life_ || hangs_) return Instant::never();
  const Life& life = *life_;
  Instant due = std::min(life.beat_at, life.ask_at);
  if (!disk_is_frozen()) due = std::min({due, life.writer->next_due(), life.again_at});
  if (life.again_at.is_never())
    due = std::min({due, life.look_at, life.act_at, life.fence_at, life.question.at});
  if (!life.questions.empty()) due = std::min(due, life.questions.front().at);
  if (!life.snapshot_work.empty()) due = std::min(due, life.snapshot_work.front().at);
  if (wants_to_dial() && !world_.net->is_dialling(index_)) due = std::min(due, life.dial_at);
  if (life.primary) {
    due = std::min({due, life.primary->next_due(), life.feed->next_due()});
    if (!life.feed->switchover().has_offered_lead()) due = std::min(due, life.reader->next_due());
  } else if (!life.stopped) {
    due = std::min(due, life.standby->next_due());
  }
  return due;
}

void PairNode::act() {
  Life& life = *life_;
  const Instant now = world_.now;
  if (life.again_at <= now && !disk_is_frozen()) {
    if (leads()) {
      finish_batch();
      if (auto record = life.primary->seal(now)) {
        world_.checker.sealed(index_, *record, file_);
        life.feed->append(*record, now);
        life.writer->append(std::move(*record), now);
      }
      replicate();
    }
    life.writer->finish();
    end_life(false);
    start();
  } else if (life.again_at.is_never() && life.act_at <= now) {
    execute_all();
  } else if (life.writer->next_due() <= now && !disk_is_frozen()) {
    run_writer();
  } else if (life.beat_at <= now) {
    send_beat();
  } else if (life.ask_at <= now) {
    ask_gateway();
  } else if (life.again_at.is_never() && life.fence_at <= now) {
    end_fence();
  } else if (life.again_at.is_never() && life.question.at <= now) {
    carry_question();
  } else if (life.again_at.is_never() && life.look_at <= now) {
    look();
  } else if (!life.questions.empty() && life.questions.front().at <= now) {
    answer_question();
  } else if (!life.snapshot_work.empty() && life.snapshot_work.front().at <= now) {
    work_on_snapshot();
  } else if (wants_to_dial() && !world_.net->is_dialling(index_) && life.dial_at <= now) {
    world_.net->dial(index_, now);
    life.dial_at = now + kDialEvery;
  } else if (life.primary) {
    const bool reads =
        !life.feed->switchover().has_offered_lead() && life.reader->next_due() <= now;
    if (reads && !life.reader->act(*life.primary, now)) return;
    if (reads && read_fault_ != ReadFault::none && has(PairFault::drops_unreadable))
      drop_unreadable();
    finish_batch();
  } else if (!life.stopped) {
    life.standby->tick(now);
    drain();
  }
}

void PairNode::run_writer() {
  const SlowWriter::Report report = life_->writer->act(world_.now);
  note_disk();
  if (life_->primary) {
    if (report.progress) life_->feed->local(report.progress->written, report.progress->flushed);
    if (report.tables_written) life_->primary->tables_written();
    if (report.progress || report.tables_written) finish_batch();
    return;
  }
  if (life_->stopped) return;
  if (report.progress)
    life_->standby->on_log_progress(report.progress->written, report.progress->flushed);
  if (report.tables_written) life_->standby->tables_written();
  if (report.progress || report.tables_written) drain();
}

// ---------------------------------------------------------------- the network

PeerNet::Handlers PairNode::handlers() {
  PeerNet::Handlers handlers;
  handlers.listens = [this] {
    return runs() && !(disk_is_frozen() && life_->again_at <= world_.now);
  };
  handlers.dialled = [this](WireId wire) { on_dialled(wire); };
  handlers.unreachable = [this] {
    if (!runs()) return;
    const NodeIndex peer = other(index_);
    life_->controller->on_unreachable(!world_.runs(peer) && !world_.net->is_dark(peer) &&
                                      std::ranges::count(world_.net->routes(), false) == 0);
    look();
  };
  handlers.frame = [this](WireId wire, Frame&& frame) {
    if (!runs()) return;
    tamper(frame);
    on_frame(wire, std::move(frame));
  };
  handlers.closed = [this](WireId wire) {
    if (runs()) on_closed(wire);
  };
  return handlers;
}

bool PairNode::wants_to_dial() const {
  const Life& life = *life_;
  return life.again_at.is_never() && life.link == 0 && life.controller->may_dial() &&
         (life.primary || (!life.stopped && !disk_is_frozen() && life.standby->wants_primary() &&
                           !leaves_silently()));
}

void PairNode::on_dialled(WireId wire) {
  const bool calls = life_->controller->may_dial() && (life_->primary || !life_->stopped);
  if (!calls) return world_.net->close(wire, index_, world_.now);
  Hello hello = life_->controller->make_hello(world_.name_of(other(index_)));
  if (!life_->primary) return greet(wire, std::move(hello));
  if (life_->call != 0) world_.net->close(life_->call, index_, world_.now);
  life_->call = wire;
  world_.net->send(wire, index_, hello, world_.now);
}

void PairNode::on_frame(WireId wire, Frame&& frame) {
  Life& life = *life_;
  if (wire == life.call && wire != 0) return on_call_answered(frame);
  if (const auto* readiness = std::get_if<Readiness>(&frame);
      readiness != nullptr && wire == life.link)
    return take_report(*readiness);
  if (wire == life.link && life.primary) {
    life.feed->receive(std::move(frame), world_.now);
    return finish_batch();
  }
  if (wire == life.link) {
    const auto* const welcome = std::get_if<Welcome>(&frame);
    const auto* const refused = std::get_if<Refused>(&frame);
    if (welcome != nullptr) life.controller->on_response(*welcome);
    if (refused != nullptr) life.controller->on_response(*refused);
    if (welcome != nullptr || refused != nullptr) look();
    if (life.stopped) return;
    if (store_->damage().found()) life.standby->store_damaged();
    life.standby->on_frame(std::move(frame), world_.now);
    return drain();
  }
  if (auto* hello = std::get_if<Hello>(&frame)) return take_call(wire, std::move(*hello));
  world_.net->close(wire, index_, world_.now);
}

void PairNode::on_closed(WireId wire) {
  Life& life = *life_;
  if (wire == life.call) life.call = 0;
  if (wire != life.link) return;
  life.link = 0;
  if (!life.primary) {
    life.standby->disconnected();
    return look();
  }
  life.feed->disconnected(world_.now);
  finish_batch();
  look();
}

// ---------------------------------------------------------------- for the checkers

Position PairNode::end() const {
  return life_->primary ? life_->primary->position() : life_->standby->end();
}

void PairNode::note_disk() {
  disk_.written = std::max(disk_.written, stored_lsn());
  disk_.flushed = std::max({disk_.flushed, life_->writer->flushed(), life_->position.lsn});
}

std::string PairNode::shown() const {
  const std::string text = "node " + file_.node;
  if (!life_) return text + " is down";
  const char* const role = file_.role == NodeState::Role::standby   ? "standby"
                           : file_.role == NodeState::Role::primary ? "primary"
                                                                    : "solo";
  return text + " was " + role + ", " + (file_.outdated ? "is outdated, " : "") +
         (world_.insync.contains(index_) ? "has all, " : "") + "at " + std::to_string(end().lsn) +
         " of term " + std::to_string(end().term.counter);
}

bool PairNode::is_idle() const {
  return life_->reader->is_idle() && life_->primary->effects().record.empty();
}

Position PairNode::kept() const {
  if (file_.damage == NodeState::Damage::incomplete && file_.sync != NodeState::Sync::installing)
    return damaged_at_;
  return life_ && !life_->stopped && !life_->primary ? end() : stored();
}

const MemoryStore& PairNode::next_store() const {
  return file_.sync == NodeState::Sync::installing ? *snapshot_store_ : *store_;
}

Lsn PairNode::stored_lsn() const {
  const MemoryStore& store = next_store();
  const Lsn last = store.last_lsn() < store.first_lsn() ? 0 : store.last_lsn();
  return std::max(last, tables_of(store).lsn);
}

Position PairNode::stored() const {
  const MemoryStore& store = next_store();
  Position position = tables_of(store);
  if (store.last_lsn() < store.first_lsn() || store.last_lsn() <= position.lsn) return position;
  static_cast<void>(store.read(store.last_lsn(), [&](Lsn, ByteView bytes) {
    if (const auto record = open_record(bytes)) position = record->position;
    return false;
  }));
  return position;
}

}  // namespace tandemq::sim
