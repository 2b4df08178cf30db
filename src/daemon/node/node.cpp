#include "daemon/node/node.hpp"

#include "admin/commands/admin_call.hpp"
#include "admin/monitoring/change_entry.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/os/entropy.hpp"
#include "base/os/tick.hpp"
#include "base/text.hpp"
#include "config/files.hpp"
#include "config/reload.hpp"
#include "daemon/node/login_cache.hpp"
#include "failover/probes/reach.hpp"
#include "failover/vip/vip.hpp"
#include "server/alert/alert_text.hpp"
#include "server/net/bridge_session.hpp"
#include "server/shared_config/config_history.hpp"

#include <array>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr Milliseconds kShutdownTimeout = 5s;       // For clients to read their last packets.
constexpr Milliseconds kAddressHoldMax = 300ms;     // How long stop() keeps the virtual IP.
constexpr Milliseconds kWitnessReleaseMax = 300ms;  // How long it waits for the witness.
constexpr Milliseconds kSteppedDownMax =
    30ms;  // How long it waits for clients after stepping down.
constexpr Milliseconds kShutdownPollInterval = 20ms;
constexpr Milliseconds kProbePoll = 2ms;
constexpr Milliseconds kLongStepMin = 100ms;
constexpr auto kPeriodicCheckInterval = 500ms;
constexpr Milliseconds kClockStepMin = 1s;

// Returns null if the log is not archived.
std::unique_ptr<Archiver> make_archiver(const std::string& directory, const Data& data,
                                        const std::shared_ptr<Logger>& log) {
  if (directory.empty()) return nullptr;
  return std::make_unique<Archiver>(
      directory, *data.store, data.position,
      Archive::Callbacks{[log](const std::string& text) { log->info("{}", text); },
                         [log](const std::string& text) { log->error("{}", text); }});
}

// `secret_file` holds the pair's shared secret, and is empty without a peer.
LoginMemory make_login_memory(const std::string& secret_file) {
  // A file that cannot be read stops the start elsewhere.
  std::string secret = secret_file.empty() ? "" : read_secret(secret_file).value_or("");
  return LoginMemory(std::move(secret), Entropy().take_bytes(LoginMemory::kSaltSize));
}

}  // namespace

Node::Node(Configuration& configuration, AdminSocket& admin_socket, Relay* relay, Data& data,
           failover::RoleCounts& counts, AlertService& alerts, CrashRecord& crash,
           OutageService& outages, timeline::Service& timeline, ProblemHistory& problem_history,
           std::shared_ptr<Logger> log)
    : settings_(configuration.in_force.settings),
      config_(settings_.config),
      log_(std::move(log)),
      clock_(data.node.log_ahead),
      data_(data),
      file_(data_.node, [this](const NodeState& state) { return write_state(state); }),
      outages_(outages),
      history_(outages.history()),
      role_counts_(counts),
      alerts_(alerts),
      crash_(crash),
      timeline_(timeline),
      certificates_(configuration.in_force.certificates),
      relay_(relay),
      incarnation_(Entropy().take_number()),
      connection_log_(log_),
      archiver_(make_archiver(config_.store.archive_dir, data_, log_)),
      runner_(io_, clock_, connection_log_),
      known_logins_(make_login_memory(config_.replication.secret_file)),
      disk_guard_(io_, config_, runner_.timings(),
                  {[this](bool low) { on_disk_low(low); },
                   [this] {
                     runner_.reclaim();
                     if (pair_) pair_->links().receiver().reclaim();
                   },
                   [this](bool stalled) { on_disk_stalled(stalled); },
                   [this] {
                     if (pair_) pair_->poll();
                   },
                   [this] {
                     watch_service();
                     return outages_.save(disk_guard_);
                   }}),
      memory_guard_(config_.memory.max_bytes),
      scrubber_(*data_.on_disk, config_, *log_, clock_.now()),
      problem_log_([this](const std::string& text) { log_->warn("{}", text); },
                   [this](const std::string& text) { log_->info("{}", text); }),
      problem_history_(problem_history),
      standby_sinks_([this](const std::string& text) { log_->info("{}", text); }),
      supervisor_(io_),
      signals_(io_),
      stop_timer_(io_),
      config_service_(
          {*this, io_, runner_, *data_.state, data_.state->config(), configuration, log_}) {
  log_->set_level(log_level_of(config_.log_level));
  set_log_ahead(clock_.ahead());
  alerts_.configure(config_);
  persist_logins(known_logins_, config_, log_);
  if (has_remote_node(config_)) make_pair();
  server_.emplace(MqttServer::Parts{io_, clock_, config_, certificates_, runner_,
                                    pair_ ? &pair_->clients() : nullptr, log_});
  make_admin(admin_socket);
  if (pair_)
    timeline_.set_listener(
        [this] { asio::post(io_, [this] { pair_->links().share_timeline(); }); });
}

Node::~Node() {
  io_.stop();  // Fails the commands that wait for a node that never started.
  admin_.reset();
  server_.reset();
  timeline_.set_listener(nullptr);
  problem_history_.on_problems_lost();
  drain_recorder();
}

Result<void> Node::start(ExitTime exit_at) {
  exit_at_ = exit_at;
  is_leaving_ = exit_at.has_value();
  if (exit_at) schedule_exit(*exit_at);
  if (auto opened = admin_->open(); !opened) return opened;
  for (const int signal : {SIGTERM, SIGINT, SIGHUP}) {
    asio::error_code error;
    signals_.add(signal, error);
    if (error) return failure("cannot wait for signals: " + error.message());
  }
  wait_for_signal();
  if (auto started = server_->start(); !started) return started;
  // Before clients come, and before systemd is notified: tandemqctl works from then on.
  if (auto started = admin_->start(); !started) return started;
  disk_guard_.start();
  run_periodic_checks();
  config_service_.start();
  return begin_role();
}

bool Node::run() {
  data_.store->damage().set_listener(
      [log = log_](const std::string& text) { log->error("stored data are damaged: {}", text); });
  const auto on_stopped = [this] {
    admin_->set_accepting(false);
    server_->finish();
    // First, because the next steps wait for the disk.
    if (after_run_ == AfterRun::restart) supervisor_.restarting();
    if (pair_) pair_->stop();
  };
  const Milliseconds harmless = config_.failover.heartbeat_timeout / 5;
  runner_.loop({.long_step = std::max(harmless, kLongStepMin),
                .on_long_step = std::bind_front(&Node::note_long_step, this),
                .blocked_max = std::min(harmless, kLongStepMin),
                .on_stopped = on_stopped});
  const bool restarts = after_run_ == AfterRun::restart;
  runner_.finish();
  if (archiver_) archiver_->stop();
  if (restarts && runner_.leads() && feed_->switchover().phase() == Switchover::Phase::accepted) {
    data_.position = primary_->position();
    data_.is_reusable = primary_->release_state(
        [this](const TableChanges& changes) { data_.store->write_tables(changes); });
  }
  return restarts;
}

// ---------------------------------------------------------------- clock and disk

void Node::watch_clock() {
  set_log_ahead(clock_.ahead());
  const Milliseconds shift = file_.state().log_ahead - clock_.ahead();
  if (std::chrono::abs(shift) < kClockStepMin) return;
  log_->warn(
      "the clock of this machine was set {} by {} s; sessions and messages still expire by elapsed "
      "time",
      shift > 0ms ? "forward" : "back", std::chrono::abs(shift) / 1s);
  const auto written =
      file_.change([ahead = clock_.ahead()](NodeState& state) { state.log_ahead = ahead; });
  if (!written) log_->error("{}", written.error().text);
}

// A primary must stay able to hand over and to close its connections, so it begins no write that is
// likely to block. After an offer it does not take the risk: a stall may not be noticed yet.
Result<void> Node::write_state(const NodeState& state) {
  // The write that completes a promotion follows a successful sync of the log.
  const bool completes_promotion = file_.state().damage == NodeState::Damage::incomplete ||
                                   file_.state().needed_end != Position{};
  if (runner_.leads() && !io_.stopped() && !completes_promotion) {
    if (disk_guard_.is_late())
      return failure("node.state is not written: the disk does not respond");
    if (feed_->switchover().has_offered_lead())
      return failure("node.state is not written during a switchover");
  }
  return write_node_state(config_.data_dir, state);
}

void Node::on_disk_stalled(bool stalled) {
  if (!stalled) return log_->info("the disk of {} responds again", config_.data_dir);
  log_->error("the disk of {} is stalled: it has not completed a write for {} ms", config_.data_dir,
              disk_guard_.stalled_for().count());
}

void Node::on_disk_low(bool low) {
  if (low) {
    log_->error(
        "the disk of {} has less than store.low_bytes free: new messages are refused until there "
        "is space",
        config_.data_dir);
  } else {
    log_->info("the disk of {} has enough space again", config_.data_dir);
  }
  // Record the problem now, because there may be space again by the next check.
  runner_.post([this, low](Primary& primary, Instant now) {
    primary.broker().set_disk_low(low);
    if (low) note_disk(primary.broker().context().telemetry.notes.problems, config_, now);
  });
}

// ---------------------------------------------------------------- periodic checks

void Node::run_periodic_checks() {
  const std::uint64_t resident_bytes = memory_guard_.measure();
  watch_clock();
  watch_service();  // The DiskGuard calls it more often, but not while the disk is stalled.
  scrubber_.poll(clock_.now());
  if (!disk_guard_.is_late()) disk_guard_.run([store = data_.on_disk] { store->check_files(); });
  expiries_.poll(disk_guard_, *data_.state, clock_.now());
  backups_.poll(disk_guard_, config_.data_dir, clock_.wall());
  if (pair_) pair_->peer_status().set_report(Report::Kind::backups, backups_.report());
  if (pair_) pair_->peer_status().set_report(Report::Kind::crash, crash_.report());
  const auto as_primary = [this, resident_bytes](Primary& primary, Instant now) {
    check_as_primary(primary, resident_bytes, now);
  };
  runner_.post(as_primary, [this] { check_as_standby(); });
  asio::post(io_, [this] { poll_timeline(); });  // The checks may record entries.
  check_timer_.expires_at(next_tick(kPeriodicCheckInterval));
  check_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) run_periodic_checks();
  });
}

void Node::check_as_primary(Primary& primary, std::uint64_t resident_bytes, Instant now) {
  BrokerContext& context = primary.broker().context();
  context.logins.clock_ahead = clock_.ahead();
  const bool changed = primary.broker().check_memory(resident_bytes, memory_guard_.max_bytes(), now,
                                                     primary.effects());
  const Pressure pressure = context.backpressure.memory.pressure();
  Problems& problems = context.telemetry.notes.problems;
  problems.end(ProblemKind::no_primary, config_.node_id);
  if (const std::string missing = std::exchange(data_.missing, {}); !missing.empty())
    problems.record({ProblemKind::repaired, config_.node_id, {}, missing, {}, 0}, now);
  if (disk_guard_.is_low()) note_disk(problems, config_, now);
  note_storage(problems, now);
  note_crashes(problems, now);
  admin_->diverged().poll(problems, now);
  note_outages(problems, now);
  note_expiries(problems, now);
  note_machines(problems, now);
  standby_sinks_.close();  // A primary's sinks report over MQTT.
  if (pair_) pair_->peer_status().set_sink_problems({});
  if (pair_ && stop_at_.is_never()) {
    const PairStatus pair = pair_->status();
    note_nodes(problems, config_.node_id, pair, now);
    problem_log_.watch_standby(problems, pair, now);
  }
  note_invalid_bridges(context, now);
  if (stop_at_.is_never() && !switches_over()) provider_keys_.poll(primary, now);
  problem_log_.poll(context, runner_.timings(), now);
  record_problems(problems, now);
  check_alerts(problems, now);
  take_sample(context, resident_bytes, now);
  if (changed) log_memory_pressure(pressure, resident_bytes);
}

void Node::check_as_standby() {
  provider_keys_.load();
  Problems& problems = data_.notes.problems;
  const Instant now = clock_.now();
  if (disk_guard_.is_low()) {
    note_disk(problems, config_, now);
  } else {
    problems.end(ProblemKind::disk_full, config_.node_id);
  }
  if (pair_) {
    const PairStatus pair = pair_->status();
    note_waiting(problems, config_.node_id, pair.failover.waiting_for, now);
    note_relay(problems, config_.node_id, pair, now);
    if (pair.peer.connected && pair.peer.in_sync) expire_copies(problems, now);
    standby_sinks_.poll(config_.listeners, now);
    const SinkProblems sinks = standby_sinks_.problems();
    note_standby_sinks(problems, config_.node_id, sinks, now);
    pair_->peer_status().set_sink_problems(sinks);
  }
  note_storage(problems, now);
  note_crashes(problems, now);
  admin_->diverged().poll(problems, now);
  note_expiries(problems, now);
  note_machines(problems, now);
  expire_on_standby(problems, now);
  record_problems(problems, now);
  check_alerts(problems, now);
  // No primary is left to which the delay could lead the clients.
  if (exit_at_ && pair_->is_peer_dead()) exit_in_order();
}

// The step may cause a failover, which ends this run before a check could log the problem.
void Node::note_long_step(Milliseconds took, const std::string& operation) {
  const std::string time = fmt::format("{} ms", took.count());
  if (took >= config_.failover.heartbeat_timeout)
    log_->warn("one step took {}, because of {}", time, operation);
  const auto record = [=, this](Problems& problems) {
    problems.record({ProblemKind::long_step, config_.node_id, {}, time, operation}, clock_.now());
  };
  runner_.post([record](Primary& primary,
                        Instant) { record(primary.broker().context().telemetry.notes.problems); },
               [this, record] { record(data_.notes.problems); });
}

void Node::log_memory_pressure(Pressure pressure, std::uint64_t resident_bytes) const {
  const std::string has = fmt::format("{} of {} (memory.max_bytes)", format_bytes(resident_bytes),
                                      format_bytes(memory_guard_.max_bytes()));
  switch (pressure) {
    case Pressure::none:
      return log_->info("memory use is {}: the broker reads from all publishers again", has);
    case Pressure::publishers:
      return log_->warn(
          "memory use is {}: the broker does not read from the clients that publish most", has);
    case Pressure::connections:
      return log_->error(
          "memory use is {}: new clients are refused, and the broker does not read from "
          "publishers",
          has);
  }
}

void Node::note_storage(Problems& problems, Instant now) const {
  const auto note = [&](ProblemKind kind, const std::string& detail) {
    note_condition(problems, kind, config_.node_id, detail, now);
  };
  note_damage(problems, config_, data_.store->damage().message(), now);
  note(ProblemKind::disk_stalled, disk_guard_.is_stalled() ? config_.data_dir : "");
  const PairStatus pair = pair_ ? pair_->status() : PairStatus();
  note_duplicates(problems, config_.node_id, pair, now);
  note(ProblemKind::resyncing, pair.replication.resync);
  note(ProblemKind::kubernetes_api, pair.kubernetes_error);
  note(ProblemKind::config_refused, config_service_.problem());
  note(ProblemKind::archive_stalled, archiver_ ? archiver_->error() : "");
  note(ProblemKind::audit_failed, admin_->audit().problem());
  const bool has_disk_problem = disk_guard_.is_late() || disk_guard_.is_low();
  std::string unwritten = timeline_.problem();
  if (const std::string roster = outages_.problem(); !roster.empty())
    append_item(unwritten, roster, " ");
  note(ProblemKind::timeline_failed, has_disk_problem ? "" : unwritten);
  note(ProblemKind::no_backup, backups_.problem());
}

// ---------------------------------------------------------------- signals, reload, stop

void Node::wait_for_signal() {
  signals_.async_wait([this](const asio::error_code& error, int signal) {
    if (error) return;
    signal == SIGHUP ? reload_and_log() : end_process(signal);
    wait_for_signal();
  });
}

void Node::reload_and_log() {
  supervisor_.reloading();
  reload(false, [this](const Result<std::vector<std::string>>& lines) {
    audit_signal(lines.has_value());
    supervisor_.ready(runner_.leads() ? "serving" : "following");
  });
}

void Node::reload(bool force, Reloaded reloaded) {
  admin_->audit().reopen();
  using Lines = Result<std::vector<std::string>>;
  const auto report = [this, reloaded = std::move(reloaded)](Lines lines) {
    if (lines) {
      for (const std::string& line : *lines) log_->info("reload: {}", line);
    } else {
      log_->error("reload failed: {}", lines.error().text);
    }
    reloaded(std::move(lines));
  };
  config_service_.reload(
      force, [this, force, report, before = config_](Result<ConfigService::AppliedEdits> applied) {
        audit_own_settings(before);
        if (!applied) return report(tl::unexpected(applied.error()));
        log_->set_level(log_level_of(config_.log_level));
        data_.doctor_warnings.erase("configuration");  // The edits are in effect now.
        // A file that a bridge names may have been fixed. During a switchover the log must not
        // grow.
        if (server_->serves() && !switches_over()) start_bridges();
        // The refusal that asked to confirm the harm did not mention the managed files.
        config_service_.reload_managed(force && !applied->has_forced_harm,
                                       std::move(applied->lines), report);
      });
}

std::vector<std::string> Node::apply_new_config(Primary* primary, bool only_users) {
  if (pair_) pair_->reload();
  server_->set_limits();
  alerts_.configure(config_);
  memory_guard_.set_max(config_.memory.max_bytes);
  if (primary != nullptr && only_users) primary->broker().replace_users(provider_keys_.access());
  if (primary != nullptr && !only_users)
    primary->broker().reload(with_clients_max(config_), provider_keys_.access(), clock_.now(),
                             primary->effects());
  admin_->set_certificate();
  expiries_.read_soon();
  provider_keys_.fetch_soon();
  return server_->set_certificates();
}

void Node::stop() {
  if (!stop_at_.is_never()) return;  // Already stopping.
  stop_at_ = clock_.now() + kShutdownTimeout;
  end_service();
  // The successor inherits the open problems, and records only their ends.
  if (runner_.leads())
    record_problems(primary_->broker().context().telemetry.notes.problems, clock_.now());
  // A node that has stepped down can neither write node.state nor forward commands, so they wait
  // for its next role.
  if (after_run_ == AfterRun::restart && !disk_guard_.is_late()) admin_->set_accepting(false);
  close_listeners();
  if (pair_) pair_->begin_stop(after_run_ != AfterRun::restart);
  if (after_run_ == AfterRun::restart && runner_.leads()) disk_guard_.prove(clock_.now());
  wait_for_clients();
}

// Keep the virtual IP address until clients have received DISCONNECT.
void Node::wait_for_clients() {
  const Instant at = clock_.now();
  if (disk_guard_.is_late()) admin_->set_accepting(true);  // The next role may be far off.
  // Until a node that has stepped down ends this run, the pair lacks its standby or its primary,
  // and clients that have just arrived get no response. MqttServer::finish() sends what is left.
  const bool has_stepped_down =
      runner_.leads() && (after_run_ == AfterRun::restart ||
                          feed_->switchover().phase() == Switchover::Phase::accepted);
  const bool gives_up = has_stepped_down && at >= stop_at_ + (kSteppedDownMax - kShutdownTimeout);
  const bool ends = !runner_.leads() || server_->connections() == 0 || gives_up || at >= stop_at_;
  if (pair_ && (ends || at >= stop_at_ + (kAddressHoldMax - kShutdownTimeout)))
    pair_->release_vip();
  if (!runner_.leads()) return io_.stop();
  // Repeated, to catch clients that were still being accepted.
  runner_.run([](Primary& primary, Instant now) {
    primary.broker().disconnect_clients(now, primary.effects());
  });
  if (gives_up || disk_guard_.is_stalled() || feed_->switchover().has_offered_lead())
    runner_.run([](Primary& primary, Instant) { primary.abandon_outputs(); });
  const bool released = !pair_ || pair_->has_released_witness() ||
                        clock_.now() >= stop_at_ + (kWitnessReleaseMax - kShutdownTimeout);
  const bool gone = (server_->connections() == 0 || gives_up) && released;
  if (gone || clock_.now() >= stop_at_) return wait_for_disk();
  stop_timer_.expires_after(kShutdownPollInterval);
  stop_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) wait_for_clients();
  });
}

// The next run needs the disk. Until the disk responds, the loop goes on as a node without a role,
// so that the operator gets responses and systemd's watchdog is fed.
void Node::wait_for_disk() {
  const Instant began_at = stop_at_ - kShutdownTimeout;
  const bool responds = disk_guard_.proved_at() >= began_at && !disk_guard_.is_late();
  if (after_run_ != AfterRun::restart || responds) return io_.stop();
  if (disk_guard_.is_late() && !runner_.is_retired()) {
    log_->warn("this node has stepped down, and restarts when its disk responds");
    pair_->release_vip();
    pair_->stop();
    admin_->set_accepting(true);
    runner_.retire();
    data_.notes = ClientNotes();
    problem_history_.on_problems_lost();
    supervisor_.ready("waiting for its disk");
    leave_address(vip_config_of(config_));
  }
  stop_timer_.expires_after(runner_.is_retired() ? kShutdownPollInterval : kProbePoll);
  stop_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) wait_for_disk();
  });
}

// ---------------------------------------------------------------- alerts
// The facts from which AlertService decides what to send.

void Node::note_crashes(Problems& problems, Instant now) {
  std::optional<CrashRecord::Peer> peer;
  if (const PeerStatus seen = pair_ ? pair_->status().peer : PeerStatus(); seen.connected)
    peer = {seen.node, pair_->peer_status().peer_report(Report::Kind::crash), seen.in_sync};
  if (!crash_.poll(problems, runner_.leads(), peer, now)) return;
  disk_guard_.run([record = crash_, log = log_] {
    if (const auto saved = record.save(); !saved) log->warn("{}", saved.error().text);
  });
}

void Node::note_machines(Problems& problems, Instant now) {
  std::string theirs = pair_ ? pair_->peer_status().peer_report(Report::Kind::machine) : "";
  if (!theirs.empty() && !pair_->status().peer.connected) theirs.clear();
  machine_watch_.poll(problems,
                      {disk_guard_.free_bytes(), runner_.timings().fsync_ns, data_.doctor_warnings,
                       theirs, runner_.leads()},
                      now);
  if (pair_) pair_->peer_status().set_report(Report::Kind::machine, machine_watch_.report());
}

void Node::record_problems(const Problems& problems, Instant now) {
  for (timeline::Entry& entry :
       problem_history_.poll(problems, {config_.node_id, runner_.leads(), now, clock_.ahead()}))
    timeline_.add(std::move(entry));
}

void Node::note_expiries(Problems& problems, Instant now) {
  expiries_.note(problems, certificates_, clock_.wall(), now);
  if (!pair_) return;
  PeerStatusExchange& exchange = pair_->peer_status();
  exchange.set_report(Report::Kind::expiries, expiries_.report(certificates_, clock_.wall()));
  if (runner_.leads())
    ExpiryWatch::note_report(problems, exchange.peer_report(Report::Kind::expiries), now);
}

void Node::check_alerts(Problems& problems, Instant now) {
  const NodeStatus node = status();
  AlertFacts facts{
      .node = config_.node_id,
      .standing = node.leads ? AlertFacts::Standing::leads : AlertFacts::Standing::aside,
      .serves =
          node.leads && server_->serves() && !disk_guard_.is_stalled() && !disk_guard_.is_low(),
      .steady = to_instant(std::chrono::steady_clock::now()),
      .log_time = now,
      .wall = clock_.wall()};
  facts.outage = outages_.watch().take_alert();
  if (node.pair && stop_at_.is_never() && !is_leaving_) {
    const PairStatus& pair = *node.pair;
    if (!runner_.leads() && pair.peer.role == "primary") {
      facts.standing = AlertFacts::Standing::follows;
    } else if (!runner_.leads() && !pair.is_follower) {
      facts.standing = AlertFacts::Standing::lost;
    }
    facts.serves = facts.serves && pair.failover.verdict.unreachable.empty();
    facts.follows_fault = !pair_->offer_reason().empty();
    facts.is_whole = pair.peer.in_sync && pair.failover.verdict.is_standby_fit() &&
                     problems.open(ProblemKind::set_aside).empty();
    facts.advice = pair.failover.waiting_for;
    if (node.leads && !std::exchange(has_reported_lead_, true))
      facts.failover = failover_reason(history_.events(), pair_->offer_reason());
  }
  alerts_.poll(facts, problems);
}

// ---------------------------------------------------------------- audit trail
// Audits changes of the configuration, which need not come from a command.

std::function<void()> Node::audit_of(const ConfigProposal& proposal) {
  std::vector<std::string> lines = proposal.setting_lines;
  lines.insert(lines.end(), proposal.file_lines.begin(), proposal.file_lines.end());
  return [this, author = proposal.author, version = proposal.version, lines = std::move(lines)] {
    note_changes(author, version, lines);
  };
}

void Node::note_changes(std::string_view author, std::uint64_t version,
                        const std::vector<std::string>& lines) {
  admin_->audit().put_changes(author, version, lines);
  if (auto entry = change_entry(author, version, lines, clock_.wall()))
    timeline_.add(std::move(*entry));
}

void Node::audit_signal(bool has_reloaded) {
  AdminCall call;
  call.at = clock_.now();
  call.command = "config reload";
  call.is_signal = true;
  if (!has_reloaded) call.error = kRefusedForAudit;
  admin_->audit().put(std::move(call));
}

// Shared settings are audited with their version, by the primary.
void Node::audit_own_settings(const Config& before) {
  std::vector<std::string> lines;
  for (const ReloadChange& change : compare(before, config_))
    if (!is_setting(kind_of_item(change.key))) lines.push_back(describe_change(change));
  note_changes(author_of(NodeChangeKind::reload, config_.node_id), 0, lines);
}

// ---------------------------------------------------------------- bridges
// How the item `bridges` of the shared configuration takes effect. The record with a version that
// changes the item also has a BridgeSet for each changed bridge, so the two cannot differ.

std::vector<std::string> Node::apply_bridges(const std::vector<BridgeSettings>& wanted,
                                             Instant now) {
  Step step(primary_->broker().context(), now, primary_->effects());
  std::vector<std::string> losses = set_bridges(step, wanted);
  admin_->streams().when_committed(*primary_, [this] { start_bridges(); });
  return losses;
}

void Node::start_bridges() {
  if (server_->serves() && stop_at_.is_never())
    server_->bridges().apply(*data_.state, config_.cluster_id);
}

// ---------------------------------------------------------------- outages
// The facts from which OutageWatch reports outages.

void Node::watch_service() {
  if (!has_role_) return;
  const Instant now = clock_.now();
  OutageWatch& watch = outages_.watch();
  const bool has_peer = pair_ && is_in_pair(config_);
  if (has_peer) outages_.note_carrier(pair_->carrier_gone_at(), now);
  // A follower cannot tell whether the other site serves its clients.
  if (pair_ && !has_peer && !primary_ && pair_->links().has_link()) watch.forget_service();
  if (has_peer && !primary_) {
    const LogReceiver::Contact contact = pair_->links().receiver().last_contact();
    OutageCause loss = OutageCause::unknown;
    if (now - contact.at >= config_.failover.heartbeat_timeout) loss = OutageCause::silence;
    if (contact.was_closed) loss = pair_->is_peer_dead() ? OutageCause::crash : OutageCause::closed;
    watch.hear_primary(contact.at, loss);
  }
  if (pair_ && watch.awaits_service() && pair_->status().vip_assigned == false)
    watch.note_unreachable(now);
  watch.tick(now);
  outages_.flush();
}

void Node::begin_service(Term term) {
  using failover::Event;
  using failover::Reach;
  const std::string& event = history_.events().back().event;
  OutageWatch::Lead lead{
      .term = term.counter,
      .has_peer = is_in_pair(config_),
      .is_unproven = event == name_of(Event::promote) || event == name_of(Event::waited),
      .node = config_.node_id,
      .peer = pair_ ? pair_->status().peer.node : ""};
  if (event == name_of(Event::handed_over)) {
    const std::string& reason = pair_->offer_reason();
    if (reason.empty()) {
      lead.offer = OutageCause::switchover;
    } else if (reason == failover::kDiskFailed || reason == failover::kDiskLow) {
      lead.offer = OutageCause::disk;
    } else {
      lead.offer = OutageCause::network;
      lead.noticed_after = reason == name_of(Reach::none)   ? failover::kCarrierGone
                           : reason == name_of(Reach::lost) ? failover::kAddressGone
                                                            : config_.failover.heartbeat_timeout;
    }
  }
  outages_.watch().begin_lead(lead, clock_.now());
}

void Node::end_service() {
  const bool steps_down = after_run_ == AfterRun::restart;
  watch_service();
  outages_.watch().end_lead(steps_down ? OutageCause::step_down : OutageCause::stop, clock_.now());
  outages_.flush();
}

void Node::note_outages(Problems& problems, Instant now) {
  outages_.watch().note_set_aside(admin_->diverged().open_messages(), now);
  note_condition(problems, ProblemKind::clients_missing, "clients", outages_.watch().problem(),
                 now);
}

// ---------------------------------------------------------------- shutdown
// Its response to SIGTERM and SIGINT. With shutdown.delay_ms, a primary first hands over. The next
// Node of the process is then a standby that only waits for the end of the delay.

void Node::end_process(int signal) {
  supervisor_.stopping();
  const bool is_repeated = is_leaving_ || after_run_ == AfterRun::exit_by_signal;
  const bool hands_over = signal == SIGTERM && !is_repeated && config_.shutdown_delay > 0ms &&
                          pair_ && runner_.leads() && stop_at_.is_never();
  if (hands_over) return hand_over_and_exit();
  log_->info("{}: stopping", signal == SIGTERM ? "SIGTERM" : "SIGINT");
  exit_in_order();
  if (!is_repeated) return;
  if (pair_) pair_->release_vip();
  io_.stop();
}

void Node::hand_over_and_exit() {
  log_->info("SIGTERM: handing over before stopping");
  is_leaving_ = true;
  // Draining and the offer may each take replication.timeout_ms. The standby's claim at a witness
  // has no limit.
  schedule_exit(std::chrono::steady_clock::now() + 2 * config_.replication.timeout);
  // The switchover is forced, because the standby takes over after the exit anyway.
  pair_->switchover().request(true, [this](const Result<Json>& moved) {
    if (moved) {
      log_->info("this node stops in {} ms (shutdown.delay_ms)", config_.shutdown_delay.count());
      exit_at_ = std::chrono::steady_clock::now() + config_.shutdown_delay;
      return schedule_exit(*exit_at_);
    }
    log_->warn("stopping without a switchover: {}", moved.error().text);
    after_run_ = AfterRun::exit_by_signal;
    asio::post(io_, [this] { stop(); });  // The caller is a part that stop() changes.
  });
}

void Node::schedule_exit(std::chrono::steady_clock::time_point at) {
  exit_timer_.expires_at(at);
  exit_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) exit_in_order();
  });
}

void Node::exit_in_order() {
  after_run_ = AfterRun::exit_by_signal;
  stop();
}

// ---------------------------------------------------------------- timeline
// Passes entries and samples to the timeline.

void Node::poll_timeline() {
  timeline_.set_limits({Days(config_.timeline.keep_days), config_.timeline.max_bytes});
  drain_recorder();
  if (pair_) pair_->links().share_timeline();  // The link may not have been ready for a report.
}

void Node::drain_recorder() {
  const Milliseconds wall_ahead{wall_ms(0)};
  if (primary_)
    timeline_.add_all(primary_->broker().context().telemetry.notes.recorder, wall_ahead);
  timeline_.add_all(data_.notes.recorder, wall_ahead);
  for (const Alert& alert : alerts_.take_queued()) {
    const Json fields = to_json(alert);
    timeline_.add({.at = clock_.wall(),
                   .kind = timeline::Kind::alert,
                   .subject = alert.subject,
                   .code = alert.kind.empty() ? text_of(fields, "event") : alert.kind,
                   .text = fmt::format("{}. {}", title_of(alert), alert.finding),
                   .data = json_text(fields)});
  }
}

void Node::take_sample(BrokerContext& context, std::uint64_t resident_bytes, Instant now) {
  if (!sampler_.is_due(now)) return;
  const auto sum = [](const std::array<std::uint64_t, 3>& by_qos) {
    return by_qos[0] + by_qos[1] + by_qos[2];
  };
  timeline::Sampler::Stats stats;
  stats.connections = context.clients.connections.size();
  stats.connects = context.telemetry.counters.connections_accepted;
  stats.received = sum(context.telemetry.counters.messages_received);
  stats.sent = sum(context.telemetry.counters.messages_sent);
  stats.queued = context.state.queued_count();
  stats.deepest_queue = context.state.deepest_queue();
  stats.dropped = context.telemetry.drops.total();
  stats.commit_ns = runner_.timings().commit_ns.snapshot();
  stats.fsync_ns = runner_.timings().fsync_ns.snapshot();
  stats.memory_bytes = resident_bytes;
  stats.disk_free_bytes = disk_guard_.free_bytes();
  if (pair_) stats.lag_records = pair_->status().replication.lag_records;
  if (const auto sample = sampler_.take(std::move(stats), now, now - clock_.ahead()))
    timeline_.add_sample(*sample);
}

}  // namespace tandemq
