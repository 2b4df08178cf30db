#include "server/pair/log_receiver.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/os/files.hpp"
#include "server/core/disk_guard.hpp"
#include "server/core/memory_guard.hpp"
#include "server/pair/lost_tail.hpp"
#include "server/pair/pair_service.hpp"
#include "storage/recovery/diverged.hpp"
#include "storage/recovery/set_aside.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr Milliseconds kFullSyncRetry = 10s;

bool is_incomplete(const NodeState& state) {
  return state.damage == NodeState::Damage::incomplete;
}

// Returns the first readable record from `from` on, or 0, and the last one that follows it without
// a gap.
std::pair<Lsn, Position> readable_part(const LogRescue::Log& log, Lsn from) {
  std::pair<Lsn, Position> part;
  static_cast<void>(log.read(std::max(from, log.first), [&part](Lsn lsn, ByteView bytes) {
    const auto record = part.first == 0 ? open_record(bytes) : open_record(bytes, part.second);
    if (!record) return part.first == 0;
    part = {part.first == 0 ? lsn : part.first, record->position};
    return true;
  }));
  return part;
}

}  // namespace

LogReceiver::LogReceiver(const NodeParts& node, failover::PairController& controller,
                         PairService& pair)
    : node_(node),
      clock_(node.clock),
      config_(with_memory_limit(node.config())),
      data_(node.data),
      file_(node.file),
      controller_(controller),
      log_(node.log),
      pair_(pair),
      standby_(*data_.state, config_, data_.position, data_.tables_at, file_.state().term_seen,
               [this] { return slice_.is_over(); }),
      timer_(node.io),
      committer_(*data_.store, node.config(),
                 {[this](Lsn written, Lsn flushed) {
                    post([this, written, flushed] { standby_.on_log_progress(written, flushed); });
                  },
                  [this] { post([this] { standby_.tables_written(); }); },
                  pair.callbacks().archived, nullptr, nullptr, &node.runner.timings()}) {
  node.runner.set_committer(&committer_);
  if (file_.state().role != NodeState::Role::primary) return;
  if (const auto noted = note_paired_end(config_.data_dir, *data_.store, data_.position); !noted)
    log_->warn("replication: {}", noted.error().text);
}

LogReceiver::~LogReceiver() {
  stop();
}

void LogReceiver::post(std::function<void()> work) {
  asio::post(node_.io, [this, work = std::move(work)] {
    if (stopped_) return;
    node_.runner.begin_step();
    slice_ = {};
    work();
    if (!stopped_) drain();
  });
}

// ---------------------------------------------------------------- the link

bool LogReceiver::wants_link() const {
  return !link_ && !stopped_ && standby_.wants_primary() && !disk_late_ && !is_paused();
}

void LogReceiver::attach_link(PeerConnector::Link link, Hello&& hello) {
  earlier_contact_ = last_contact();
  is_welcome_ = false;
  link_ = std::move(link);
  peer_ = link_->peer();
  PeerLink::Handlers handlers;
  handlers.opened = [] {};
  handlers.frame = [this](Frame&& frame) {
    node_.runner.begin_step();
    standby_.note_traffic(clock_.now());
    // The response to a forwarded command must not overtake the command's changes.
    if (!std::holds_alternative<Records>(frame) && !apply_deferred()) return;
    if (pair_.peer_status().on_frame(frame, peer_, clock_.now())) {
      if (std::holds_alternative<Readiness>(frame)) note_commit_report();
      return;
    }
    if (pair_.bridge_probe().on_frame(frame) || pair_.forwarder().on_frame(frame, link_)) return;
    if (const auto* piece = std::get_if<ClientEndpoints>(&frame)) return clients_.apply(*piece);
    if (std::holds_alternative<Refused>(frame) || std::holds_alternative<Welcome>(frame)) {
      is_welcome_ = is_welcome_ || std::holds_alternative<Welcome>(frame);
      pair_.links().on_hello_response(frame);
    }
    if (stopped_) return;  // It has been promoted.
    if (const auto* logins = std::get_if<KnownLogins>(&frame)) {
      if (logins->begins) node_.logins.set_salt(logins->salt);
      return node_.logins.learn(logins->digests);
    }
    if (data_.store->damage().found()) standby_.store_damaged();
    slice_ = {};
    standby_.on_frame(std::move(frame), clock_.now());
    drain();
  };
  handlers.closed = [this](const std::string& reason, bool) {
    const bool followed = standby_.phase() != Standby::Phase::greeting;
    if (followed) log_->warn("replication: the link to {} has ended: {}", peer_, reason);
    link_.reset();
    offered_ = false;
    standby_.disconnected();
    append_records();
    // A link that closes after a long silence does not show when the primary was lost.
    const Instant now = clock_.now();
    if (is_welcome_ && now - standby_.last_frame_at() < config_.failover.heartbeat_timeout) {
      earlier_contact_ = {now, true};
      is_welcome_ = false;
    }
    if (followed) pair_.links().dial_now();
  };
  link_->set_handlers(std::move(handlers));
  if (snapshot_) hello.snapshot = snapshot_->progress;
  if (is_incomplete(file_.state())) hello.history = data_.rescue->terms();
  link_->send(standby_.connected(std::move(hello), clock_.now()));
  pair_.peer_status().resend();
  node_.timeline_service.begin_link();
  drain();
}

void LogReceiver::drop_link(const std::string& reason) {
  standby_.withdraw();
  append_records();
  offered_ = false;
  if (const PeerConnector::Link link = std::exchange(link_, nullptr)) {
    // Two standbys dial each other again and again, so the same reason is logged only once.
    if (std::exchange(last_close_reason_, reason) != reason)
      log_->info("replication: the link to {} is closed: {}", peer_, reason);
    link->close();
  }
}

Result<void> LogReceiver::request_switchover() {
  if (!link_ || standby_.phase() != Standby::Phase::following)
    return failure("This node has no primary: see 'tandemqctl promote'.");
  standby_.ask_to_lead();
  drain();
  return {};
}

void LogReceiver::decline(const std::string& reason) {
  if (stopped_ || !std::exchange(offered_, false)) return;
  log_->warn("replication: {} has asked this node to take over, and this node declines: {}", peer_,
             reason);
  standby_.decline(reason);
  drain();
}

PeerConnector::Link LogReceiver::release_link() {
  standby_.disconnected();
  append_records();
  PeerConnector::Link link = std::exchange(link_, nullptr);
  if (link) link->set_handlers({[] {}, [](Frame&&) {}, [](const std::string&, bool) {}});
  return link;
}

void LogReceiver::set_disk_late(bool late) {
  disk_late_ = late;
  if (outdated_unwritten_ && !stopped_) note_outdated();
}

bool LogReceiver::apply_deferred() {
  if (standby_.apply_deferred()) return true;
  drain();
  return false;
}

bool LogReceiver::mark_outdated() {
  if (stopped_) return false;
  standby_.outdated();
  drain();
  return true;
}

// ---------------------------------------------------------------- execute

void LogReceiver::append_records() {
  for (Record& record : standby_.take_records())
    committer_.append(std::move(record), standby_.wants_flush());
  // A standby that catches up always has more to read, so it leaves the writes to another thread.
  if (!standby_.in_sync()) committer_.wake_writer();
}

void LogReceiver::drain() {
  append_records();
  committer_.set_flush(standby_.wants_flush());
  if (auto changes = standby_.take_tables()) committer_.write_tables(std::move(*changes));
  for (StandbyAction& demand : standby_.take_actions()) {
    if (stopped_) return;
    execute(std::move(demand));
  }
  set_timer();
  // While the disk is behind, acknowledgements are withheld, so that the primary stops sending.
  if (committer_.backlog_bytes() > buffer_sizes(config_.memory).backlog_bytes) return;
  send_frames();
}

void LogReceiver::send_frames() {
  const std::vector<Frame> frames = standby_.take_frames();
  send_status();  // First, because the first acknowledgement may admit this node.
  if (link_ && link_->is_open()) link_->send_now(frames);
}

void LogReceiver::send_status() {
  if (!link_ || !link_->is_open() || standby_.phase() == Standby::Phase::greeting) return;
  for (const Frame& frame : pair_.peer_status().frames_to_send(clock_.now())) link_->send(frame);
  for (const Frame& frame : pair_.bridge_probe().frames_to_send(true)) link_->send(frame);
}

void LogReceiver::execute(StandbyAction&& demand) {
  if (const auto* term = std::get_if<PersistTerm>(&demand)) {
    require(controller_.record_following(term->term));
  } else if (std::holds_alternative<PersistOutdated>(demand)) {
    log_->warn(
        "replication: the primary continues alone: this node may lack acknowledged messages");
    note_outdated();
  } else if (std::holds_alternative<PersistInSync>(demand)) {
    note_in_sync();
  } else if (const auto* cut = std::get_if<CutTail>(&demand)) {
    execute(*cut);
  } else if (const auto* start = std::get_if<StartSnapshot>(&demand)) {
    execute(*start);
  } else if (auto* rows = std::get_if<SnapshotRows>(&demand)) {
    if (receiver_) receiver_->write(std::move(*rows));
  } else if (const auto* end = std::get_if<SnapshotEnd>(&demand)) {
    if (receiver_) receiver_->finish(*end, store_saver());
  } else if (const auto* offer = std::get_if<TakeOver>(&demand)) {
    offered_ = true;
    // Posted, because taking over stops this object.
    post([this, reach = offer->reach] {
      controller_.on_offer(reach);
      node_.disk.prove(clock_.now());
      pair_.poll();
    });
  } else if (const auto* refused = std::get_if<SwitchoverRefused>(&demand)) {
    pair_.switchover().fail(refused->reason);
  } else {
    execute(std::get<HangUp>(demand));
  }
}

// Drops the link if node.state could not be written, because the response depends on that write.
void LogReceiver::require(const Result<void>& written) {
  if (written) return;
  log_->error("replication: {}", written.error().text);
  drop_link("node.state cannot be written");
}

// The Standby no longer counts as in sync, and does not after a restart either. So this node cannot
// take over before the write is done.
void LogReceiver::note_outdated() {
  const bool is_retry = std::exchange(outdated_unwritten_, true);
  if (disk_late_) return;
  const Result<void> written = controller_.record_outdated();
  outdated_unwritten_ = !written;
  if (!is_retry) require(written);
}

void LogReceiver::note_in_sync() {
  sync_error_.clear();
  last_close_reason_.clear();
  outdated_unwritten_ = false;
  log_->info("replication: this node is in sync with {}", peer_);
  require(controller_.record_in_sync());
  std::error_code error;  // After an error or a crash, the next call removes the rest.
  std::filesystem::remove_all(config_.data_dir + "/store.old", error);
}

// The primary repeats its status, so a note that cannot be written now is written later.
void LogReceiver::note_commit_report() {
  if (node_.is_follower()) return;  // A follower gets only committed records.
  if (stopped_ || disk_late_ || standby_.phase() != Standby::Phase::following) return;
  CommitReport report{standby_.term_seen(), pair_.peer_status().peer_report(Report::Kind::flushes)};
  node_.disk.run(
      [report = std::move(report), last = noted_report_, log = log_, directory = config_.data_dir] {
        if (report == *last) return;
        if (const auto noted = note_following(directory, report.first, report.second); !noted)
          return log->warn("replication: {}", noted.error().text);
        *last = report;
      });
}

Result<void> LogReceiver::export_tail(Lsn fork, Term term_seen) {
  const Position end = standby_.end();
  if (fork >= end.lsn) return {};
  const LostTail tail{fork, end, standby_.committed(), term_seen, *data_.state, *data_.store};
  const auto path = set_tail_aside(config_.data_dir, config_, tail);
  if (!path)
    return failure("the records that {} lacks cannot be exported: {}", peer_, path.error().text);
  exported_ = std::filesystem::path(*path).filename();
  log_->error(
      "replication: records {} to {} of term {} are not in the log of {}: they are exported and "
      "truncated",
      fork + 1, end.lsn, end.term.counter, peer_);
  log_->warn("replication: see 'tandemqctl diverged list': {}", *path);
  return {};
}

// A node that was promoted during the export keeps the records, and a replay would repeat them.
void LogReceiver::forget_export() {
  if (exported_.empty() || !failover::traits_of(controller_.machine().role()).leads) return;
  if (const auto deleted = delete_diverged(config_.data_dir + "/diverged", exported_); !deleted)
    log_->warn("replication: {}", deleted.error().text);
}

// Data that only this node has must be saved before they are discarded. Only the saving is
// repeated, because a restart would hide the problem and cost the primary another full sync.
// `save` runs on its own thread. Nothing changes the State or the log until stop() has awaited it.
void LogReceiver::save_then(const std::function<Result<void>()>& save,
                            const std::function<void()>& discard) {
  const auto on_saved = [this, save, discard](const Result<void>& saved) {
    if (!is_paused()) return forget_export();
    if (saved) return discard();
    if (std::exchange(sync_error_, saved.error().text) != saved.error().text)
      log_->error("replication: {}. This node keeps its data, and tries again every {} s",
                  sync_error_, kFullSyncRetry / 1s);
    snapshot_.reset();
    timer_.expires_after(kFullSyncRetry);
    timer_.async_wait([this, save, discard](const asio::error_code& error) {
      if (!error && is_paused()) save_then(save, discard);
    });
  };
  retry_sync_at_ = Instant::never();
  if (!saver_.is_started()) saver_.start("set-aside");
  saver_.post([this, save, on_saved] { asio::post(node_.io, std::bind_front(on_saved, save())); });
}

void LogReceiver::execute(const CutTail& cut) {
  stop();
  save_then([this, cut, term = file_.state().term_seen] { return export_tail(cut.lsn, term); },
            [this, cut] {
              data_.store->cut(cut.lsn + 1);
              data_.store->sync();
              pair_.restart("a diverged log tail was truncated");
            });
}

// Returns a function that saves the whole store before the snapshot replaces it. Returns null if
// the primary lacks none of its data, or if save_damaged_tail() handles them.
std::function<Result<void>()> LogReceiver::store_saver() const {
  const Position end = standby_.end();
  if (data_.on_disk == nullptr || standby_.snapshot_fork() >= end.lsn) return nullptr;
  // A damaged store would fail the verification of the copy; see save_damaged_tail().
  if (data_.store->damage().found()) return nullptr;
  const Lsn fork = standby_.snapshot_fork();
  if (is_incomplete(file_.state()) &&
      (fork >= file_.state().needed_end.lsn || fork + 1 >= data_.rescue->first()))
    return nullptr;
  return [store = data_.on_disk, end, directory = config_.data_dir + "/diverged",
          node = config_.node_id,
          now = clock_.now()] { return save_diverged_store(*store, end, directory, node, now); };
}

// Exports the readable records that the primary lacks. If it may lack more, the store is kept too.
Result<void> LogReceiver::save_damaged_tail(const NodeState& state) {
  const Lsn fork = standby_.snapshot_fork();
  const Lsn end = is_incomplete(state) ? state.needed_end.lsn : standby_.end().lsn;
  if (fork >= end) return {};
  const LogRescue rescue = is_incomplete(state) ? *data_.rescue : LogRescue(log_of(*data_.store));
  // A file holds consecutive records, so each readable run of records gets its own file.
  for (Lsn next = fork + 1; next <= rescue.end().lsn;) {
    const auto [from, last] = readable_part(rescue.log(), next);
    if (from == 0) break;
    const auto read = [&rescue, until = last.lsn](Lsn lsn, const auto& visit) {
      return rescue.log().read(
          lsn, [&](Lsn at, ByteView bytes) { return visit(at, bytes) && at < until; });
    };
    const auto path = export_diverged(read, from, last, config_.data_dir + "/diverged");
    log_->error("replication: records {} to {} are not in the log of {}: {}", from, last.lsn, peer_,
                path ? "see 'tandemqctl diverged list': " + *path : path.error().text);
    if (const auto noted = path ? set_aside(*path, {}) : Result<void>(); !noted) return noted;
    if (path && from == fork + 1 && last.lsn == end) return {};
    next = last.lsn + 1;
  }
  const auto path = quarantine_damaged_store(data_, config_.data_dir);
  if (!path) return failure("the damaged store cannot be kept: " + path.error().text);
  log_->error("replication: {} may lack data that cannot be read here: the store is kept in {}",
              peer_, *path);
  // An entry without data keeps the loss a problem until the operator dismisses it.
  const std::string directory = config_.data_dir + "/diverged";
  const std::string entry = diverged_store_path(directory, {standby_.end().term, fork + 1, 0});
  return make_private_directory(directory)
      .and_then([&] { return make_private_directory(entry); })
      .and_then([&] {
        return write_note(entry, {.status = SetAsideNote::Status::open, .needs_review = true});
      });
}

// The old data stay until the new ones are complete, so there must be space for both.
bool LogReceiver::has_room(const SnapshotBegin& snapshot) {
  const std::uint64_t free = free_disk_bytes(config_.data_dir);
  const std::uint64_t wanted = snapshot.bytes + config_.store.low_bytes;
  if (data_.on_disk == nullptr || free >= wanted) {
    sync_error_.clear();
    return true;
  }
  retry_sync_at_ = clock_.now() + kFullSyncRetry;
  const bool is_new = sync_error_.empty();
  sync_error_ = fmt::format(
      "it is waiting for disk space for a full sync: {} must be free on the disk of data.dir, but "
      "only {} are: make room ('tandemqctl diverged list', data.dir/quarantine, old backups)",
      format_bytes(wanted), format_bytes(free));
  if (is_new) log_->error("replication: this node does not replicate yet: {}", sync_error_);
  drop_link("there is no room for a full sync");
  return false;
}

void LogReceiver::execute(const StartSnapshot& start) {
  const bool resumed = start.begin.resumed && snapshot_;
  if (!resumed && !has_room(start.begin)) return;
  if (!resumed) {
    log_->info("replication: a full sync from {} begins: about {} rows, {} MB", peer_,
               start.begin.rows, start.begin.bytes / 1'000'000);
    snapshot_ = Snapshot{start.begin, {start.begin.snapshot, {}, {}, 0}, clock_.now()};
    require(file_.change([](NodeState& state) { state.sync = NodeState::Sync::receiving; }));
  }
  if (!receiver_) {
    receiver_.emplace(config_.data_dir + "/store.image", buffer_sizes(config_.memory),
                      SnapshotReceiver::Callbacks{
                          [this](const SnapshotProgress& progress) {
                            post([this, progress] {
                              if (snapshot_) snapshot_->progress = progress;
                              standby_.snapshot_taken(progress.rows);
                            });
                          },
                          [this](const Position& at) { post([this, at] { on_installed(at); }); },
                          [this](const std::string& reason) {
                            post([this, reason] { on_sync_failed(reason); });
                          }});
  }
  receiver_->begin(start.begin);
}

// The first failure is retried at once. After further ones this node pauses, because each attempt
// makes the primary read all its data.
void LogReceiver::on_sync_failed(const std::string& reason) {
  sync_error_ = "the full sync has failed: " + reason;
  log_->error("replication: {}", sync_error_);
  snapshot_.reset();
  if (std::exchange(sync_failed_, true)) retry_sync_at_ = clock_.now() + kFullSyncRetry;
  drop_link("the full sync starts again");
}

void LogReceiver::on_installed(const Position& at) {
  log_->info("replication: the full sync is complete, at log position {}", at.lsn);
  if (store_saver())
    log_->warn(
        "replication: {} lacks some of this node's old data: a full copy is kept, see 'tandemqctl "
        "diverged list'",
        peer_);
  stop();
  const auto save = [this, state = file_.state()] {
    if (is_incomplete(state) || data_.store->damage().found()) return save_damaged_tail(state);
    return export_tail(standby_.snapshot_fork(), state.term_seen);
  };
  save_then(save, [this] {
    require(file_.change([](NodeState& state) { state.sync = NodeState::Sync::installing; }));
    pair_.restart("a full sync has completed");
  });
}

void LogReceiver::execute(const HangUp& hang_up) {
  if (hang_up.alarm) log_->error("replication: {}", hang_up.reason);
  send_frames();  // The primary may need the reason.
  drop_link(hang_up.reason);
  if (!hang_up.restarts) return;
  stop();
  pair_.restart(hang_up.reason);
}

void LogReceiver::stop() {
  retry_sync_at_ = {};  // Ends save_then(): a promoted node must discard nothing.
  timer_.cancel();
  if (saver_.is_started()) saver_.stop();
  if (std::exchange(stopped_, true)) return;
  drop_link("this node stops replicating");
  node_.runner.set_committer(nullptr);
  committer_.stop();
}

void LogReceiver::set_timer() {
  const Instant due = standby_.next_due();
  if (stopped_ || due >= timer_at_) return;
  timer_at_ = due;
  const Instant now = clock_.now();
  timer_.expires_after(std::max(0ms, due - now));
  timer_.async_wait([this](const asio::error_code& error) {
    if (error || stopped_) return;
    timer_at_ = Instant::never();
    // If this process was suspended, the deadline has passed while frames from the primary are
    // still unread. They may say that this node is outdated. Two rounds of the event loop read the
    // first frame, which restarts the timeout, before tick() hangs up.
    post([this] { post([this] { standby_.tick(clock_.now()); }); });
  });
}

}  // namespace tandemq
