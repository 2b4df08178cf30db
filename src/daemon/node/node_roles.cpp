// Node: its roles. It is the primary at once without a peer, and otherwise when the pair decides
// so.
#include "access/digest.hpp"
#include "base/fmt.hpp"
#include "base/os/entropy.hpp"
#include "base/shell_word.hpp"
#include "base/text.hpp"
#include "daemon/node/node.hpp"
#include "server/net/bridge_session.hpp"
#include "storage/journal/config_entries.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::string_view kStarted = "started";

// Returns "" if the nodes have the same settings.
std::string differences_line(const NodeStatus& status) {
  std::string keys = status.pair ? join(status.pair->peer.different_settings) : "";
  if (keys.empty()) return keys;
  return fmt::format(
      "the other node has different values for {}: make them the same in the files of both nodes",
      keys);
}

}  // namespace

void Node::make_pair() {
  PairService::Callbacks callbacks;
  callbacks.lead = [this] { return lead(); };
  callbacks.restart = [this] {
    if (after_run_ == AfterRun::exit) after_run_ = AfterRun::restart;
    stop();
  };
  callbacks.is_serving = [this] { return server_->serves(); };
  callbacks.is_stopping = [this] { return !stop_at_.is_never(); };
  callbacks.is_leaving = [this] { return exit_at_.has_value(); };
  callbacks.try_listeners = [this] { return try_listeners(); };
  callbacks.accept_relayed = [this](RelayedClient client) {
    server_->accept_relayed(std::move(client));
  };
  callbacks.archived = archived();
  callbacks.status = [this] { return status(); };
  callbacks.reports = [this] { return admin_->console().reports(); };
  callbacks.on_report = [this](const Report& report) {
    if (report.kind == Report::Kind::timeline) {
      timeline_.on_report(report.bytes);
      pair_->links().share_timeline();
    }
    admin_->console().on_peer_report(report);
    if (primary_) return;
    if (report.kind == Report::Kind::roster)
      outages_.watch().apply_roster(report.bytes, clock_.now());
    if (report.kind == Report::Kind::problems) data_.notes.problems.apply_shared(report.bytes);
  };
  pair_ = std::make_unique<PairService>(
      NodeParts{io_, clock_, settings_, data_, file_, history_, role_counts_, runner_, disk_guard_,
                known_logins_, incarnation_, log_, timeline_, relay_},
      std::move(callbacks));
}

void Node::make_admin(AdminSocket& admin_socket) {
  NodeMethods methods;
  methods.status = [this] { return status(); };
  methods.stats = [this] {
    CoreStats all = stats();
    all.set_aside_messages = admin_->diverged().open_messages();
    return all;
  };
  methods.is_stopping = [this] { return !stop_at_.is_never(); };
  methods.reload = [this](bool force, Reloaded reloaded) {
    reload(force, [this, reloaded = std::move(reloaded)](Result<std::vector<std::string>> lines) {
      if (const std::string hint = differences_line(status()); lines && !hint.empty())
        lines->push_back(hint);
      reloaded(std::move(lines));
    });
  };
  methods.configure = [this](ConfigCall call, auto done) {
    config_service_.run(std::move(call), std::move(done));
  };
  methods.config_sources = [this] { return config_service_.sources(); };
  methods.drain_recorder = [this] { drain_recorder(); };
  admin_.emplace(
      AdminParts{io_, clock_, config_, certificates_, data_, archiver_.get(), runner_,
                 server_->bridges(), pair_.get(), alerts_, timeline_, log_, std::move(methods)},
      admin_socket);
}

Result<void> Node::begin_role() {
  note_begin();
  if (auto started = pair_ ? pair_->start() : Result<void>(); !started) return started;
  has_role_ = true;
  outages_.watch().begin_run(clock_.now());
  if (!pair_) return lead();
  supervisor_.ready("following");
  return {};
}

// If this run follows another one in the same process, the last event already says why.
void Node::note_begin() {
  const auto& events = history_.events();
  const bool is_first_run = role_counts_.runs++ == 0;
  if (!is_first_run && !events.empty() && events.back().event == failover::kRestarts) return;
  const failover::Role role = pair_ ? failover::Role::reconciling : failover::Role::solo;
  failover::RoleEvent begun{clock_.now(),
                            file_.state().term_seen.counter,
                            {},
                            std::string(kStarted),
                            std::string(name_of(role)),
                            pair_ ? "it has no primary yet" : "it has no peer"};
  begun.after_crash = is_first_run && !crash_.cause().empty();
  if (begun.after_crash) begun.why = "after a crash: " + crash_.cause();
  role_counts_.add(begun);
  history_.add(std::move(begun));
}

// Returns null if the log is not archived.
std::function<Lsn()> Node::archived() const {
  if (!archiver_) return nullptr;
  return [archiver = archiver_.get()] { return archiver->archived(); };
}

std::string Node::try_listeners() {
  if (disk_guard_.is_stalled()) return "its disk is stalled";
  if (!config_service_.blocker().empty()) return config_service_.blocker();
  const std::string relayed = relay_ != nullptr ? relay_->blocker() : "";
  return relayed.empty() ? server_->try_to_open() : relayed;
}

// The next Node begins as a standby, and the relay need not wait until that has loaded its data.
void Node::close_listeners() {
  OpenSockets relayed = server_->close();
  if (relay_ != nullptr && after_run_ == AfterRun::restart) relay_->start(std::move(relayed));
}

// A node that cannot open its listeners begins no term, so that the other one can lead.
Result<void> Node::lead() {
  watch_service();
  if (pair_ && !pair_->links().receiver().apply_deferred())
    return failure("its state in memory does not match its log");
  const auto first = config_service_.prepare_lead().map([this](ConfigService::FirstChanges edits) {
    return config_service_.with_rollback(std::move(edits));
  });
  if (!first) return tl::unexpected(first.error());
  if (auto opened = server_->open(relay_ != nullptr ? relay_->stop() : OpenSockets()); !opened)
    return opened;
  const TRY(begun, pair_ ? pair_->begin_term() : begin_lone_term());
  const Term term = begun->term;

  const Instant now = clock_.now();
  primary_ = std::make_unique<Primary>(*data_.state, with_clients_max(config_),
                                       provider_keys_.access(), term, begun->end, begun->tables_at);
  feed_ = std::make_unique<Feed>(*data_.state, config_.replication, term, begun->end,
                                 commits_without_sync(config_), incarnation_);
  feed_->set_recent_bytes(primary_->buffers().recent_log_bytes);
  BrokerContext& context = primary_->broker().context();
  set_up_broker(context);
  primary_->start(now, first->puts);
  if (Step step(context, now, primary_->effects()); first->bridges)
    for (const std::string& line : set_bridges(step, *first->bridges))
      log_->info("start: {}", line);
  if (Step step(context, now, primary_->effects()); data_.restored) {
    rename_site(step, Entropy().take());
    // Deletes a block that does not exist. A term that changes the configuration never yields.
    step.apply(ConfigPut{config_block_key(std::string(kSha256Size, '\0')), ""});
  }
  // A copy of a broker has the client ids of the original, and both would end each other's
  // connections.
  if (Step step(context, now, primary_->effects());
      data_.restored || (pair_ && pair_->must_pause_bridges()))
    for (const std::string& name : pause_bridges(step, config_.cluster_id))
      log_->warn(
          "bridge '{0}' is paused, because {1}. If it is not, run: tandemqctl bridge resume {2}",
          name,
          data_.restored ? "the data come from a backup: the original may be connected"
                         : "the other site may be connected with it",
          shell_argument(name));
  finish_open_removal(context, *log_);
  // The term is on the disk before anything is done in it (invariant I2).
  const auto record = primary_->seal(now);
  data_.store->append({&*record, 1});
  data_.store->sync();
  if (auto decided = end_restore(data_, config_.data_dir); !decided) return decided;
  config_service_.note_lead();
  feed_->append(*record, now);
  feed_->local(record->position.lsn, record->position.lsn);
  std::function<void(Instant)> replicate = [](Instant) {};
  if (pair_)
    replicate = pair_->feed(*primary_, *feed_, {context.logins.known, context.telemetry.notes});
  runner_.lead(config_, {*primary_, *feed_, *data_.store, archived(), std::move(replicate),
                         [this](LoginToCheck&& check) { server_->check_login(std::move(check)); }});
  log_->info("this node is the primary in term {}, from log position {}", term.counter,
             record->position.lsn);
  begin_service(term);
  server_->serve();
  start_bridges();
  if (pair_) pair_->tickle_clients();
  supervisor_.ready("serving");
  return {};
}

void Node::set_up_broker(BrokerContext& context) {
  primary_->broker().set_disk_low(disk_guard_.is_low());
  context.logins.known = std::move(known_logins_);
  record_problems(data_.notes.problems, clock_.now());  // The next check may end a new copy.
  context.telemetry.notes = std::move(data_.notes);
  context.telemetry.notes.roster = &outages_.watch().roster();
  // Token logins may precede the first periodic check.
  context.logins.clock_ahead = clock_.ahead();
  context.logins.accepts_transport = [this](std::uint16_t listener, const TransportLogin& login) {
    return certificates_.accepts(listener, login);
  };
  context.logins.accepts_receipt = [this](std::string_view receipt) {
    return certificates_.accepts_receipt(receipt);
  };
  context.logins.hashes.checks_max = server_->password_checks_max();
  context.logins.remote.checks_max = HttpLogins::kAtOnce;
  context.telemetry.sys.traffic = [this] { return server_->traffic(); };
  AuditLog& audit = admin_->audit();
  context.telemetry.audit.listen(
      [this, &audit](AuditEvent&& event) {
        if (is_warning(event.kind)) connection_log_.warn(event, event.at);
        audit.put(std::move(event));
      },
      audit.active());
}

Result<PairService::LeadPosition> Node::begin_lone_term() {
  const Term above = std::max(file_.state().term_seen, data_.position.term);
  const Term term = failover::next_term(above, term_number_of(config_.node_id), false);
  auto written = failover::record_lead(file_, term);
  if (written)
    written = file_.change([](NodeState& state) {
      state.is_follower = false;
      state.damage = NodeState::Damage::none;
      state.needed_end = {};
    });
  if (!written) return tl::unexpected(written.error());
  return PairService::LeadPosition{term, data_.position, data_.tables_at};
}

NodeStatus Node::status() const {
  const bool leads = runner_.leads();
  Position end = data_.position;
  if (pair_) end = pair_->end();
  if (leads) end = primary_->position();
  NodeStatus status;
  // A node that is stopping commits nothing more.
  status.leads = leads && stop_at_.is_never() && !(pair_ && pair_->is_stepping_down());
  status.node = config_.node_id;
  status.cluster = config_.cluster_id;
  status.term = (leads ? end.term : file_.state().term_seen).counter;
  status.lsn = end.lsn;
  status.persistent_sessions = data_.state->persistent_count();
  if (leads)
    status.memory_pressure = name(primary_->broker().context().backpressure.memory.pressure());
  status.store_damage = data_.store->damage().message();
  if (const auto at = scrubber_.completed_at()) status.scrubbed_ago = clock_.now() - *at;
  if (pair_) status.pair = pair_->status();
  if (const auto last = outages_.watch().last(); last && pair_)
    status.pair->failover.last_takeover =
        TakeoverStatus{(last->at + last->length).ms, last->length, last->text};
  status.disk_stalled_for = disk_guard_.stalled_for();
  return status;
}

CoreStats Node::stats() const {
  CoreStats stats{status()};
  stats.role_changes = role_counts_.changes;
  stats.failovers = role_counts_.leads;
  stats.near_misses = role_counts_.near_misses;
  stats.net = server_->stats();
  stats.alert_channels = alerts_.channels();
  if (primary_) stats.broker = inspect_status(primary_->broker().context(), clock_.now());
  if (primary_) return stats;
  for (std::size_t i = 0; i < kProblemKinds; ++i)
    if (const auto kind = static_cast<ProblemKind>(i); is_about_machine(kind))
      stats.own_problems[i] = data_.notes.problems.is_open(kind, config_.node_id) ? 1 : 0;
  if (data_.state)
    for (const BridgeSettings& bridge : bridges_in_force(*data_.state, config_.cluster_id))
      stats.idle_bridges.emplace_back().status.name = bridge.name;
  return stats;
}

}  // namespace tandemq
