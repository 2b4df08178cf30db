#include "node/node.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"
#include "config/files.hpp"
#include "failover/vip/vip.hpp"
#include "net/bridge_session.hpp"
#include "node/login_cache.hpp"
#include "os/entropy.hpp"
#include "os/tick.hpp"

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <utility>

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
  std::string salt;
  for (Entropy entropy; salt.size() < LoginMemory::kSaltSize;) {
    const auto random = entropy.take();
    salt.append(random.begin(), random.end());
  }
  // A file that cannot be read stops the start elsewhere.
  std::string secret = secret_file.empty() ? "" : read_secret(secret_file).value_or("");
  return LoginMemory(std::move(secret), std::move(salt));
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
  runner_.loop(std::max(config_.failover.heartbeat_timeout / 5, kLongStepMin),
               std::bind_front(&Node::note_long_step, this));
  admin_->set_accepting(false);
  server_->finish();
  const bool restarts = after_run_ == AfterRun::restart;
  if (restarts) supervisor_.restarting();  // First, because the next steps wait for the disk.
  if (pair_) pair_->stop();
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
  problem_log_.backups().poll(disk_guard_, config_.data_dir, clock_.wall());
  if (pair_)
    pair_->peer_status().set_report(Report::Kind::backups, problem_log_.backups().report());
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
  note(ProblemKind::no_backup, problem_log_.backups().problem());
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
  config_service_.reload(force, [this, force, report, before = config_](Lines lines) {
    audit_own_settings(before);
    if (!lines) return report(std::move(lines));
    log_->set_level(log_level_of(config_.log_level));
    data_.doctor_warnings.erase("configuration");  // The edits are in effect now.
    // A file that a bridge names may have been fixed. During a switchover the log must not grow.
    if (server_->serves() && !switches_over()) start_bridges();
    config_service_.reload_managed(force, std::move(*lines), report);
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

}  // namespace tandemq
