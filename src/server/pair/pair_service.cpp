#include "server/pair/pair_service.hpp"

#include "base/fmt.hpp"
#include "base/os/tick.hpp"
#include "config/command_words.hpp"
#include "config/listeners/listener_url.hpp"
#include "config/vip_addresses.hpp"
#include "failover/forecast.hpp"
#include "failover/witness/make_witness.hpp"
#include "replication/last_acknowledged.hpp"
#include "server/pair/pair_status.hpp"
#include "storage/store/damage_report.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr Milliseconds kWaitLogDelay = 5s;  // Two starting nodes connect sooner than this.
constexpr Milliseconds kClockOffsetRestart = 10s;
constexpr std::string_view kModes[] = {"async", "received", "written", "flushed"};

failover::PairController::Config controller_config_of(const NodeParts& node) {
  const Config& config = node.config();
  const std::uint64_t number = term_number_of(config.node_id);
  const Data& data = node.data;
  return {failover::settings_of(config),
          {config.node_id, node.incarnation, boot_id().value_or("")},
          config.replication.mode,
          number,
          last_acknowledged(*data.store, data.state->terms(), data.position.lsn, number)};
}

// Returns a blocker if clients would be refused at a virtual IP; otherwise an empty text. A broker
// that listens only locally is behind a proxy, whose addresses are unknown.
std::string unserved_vip_blocker(const Config& config) {
  if (std::ranges::all_of(config.listeners, is_local)) return {};
  for (const std::string& vip : vip_addresses(config.failover.vip_address))
    if (!has_listener_for(config.listeners, vip, !config.failover.vip_command.empty()))
      return fmt::format(
          "no listener accepts clients on vip.address {}. Add 'listener = mqtt://{}' on both "
          "nodes, and restart them",
          without_prefix(vip), format_host_port(wildcard_for(vip), 1883));
  return {};
}

}  // namespace

PairService::PairService(NodeParts node, Callbacks callbacks)
    : node_(std::move(node)),
      callbacks_(std::move(callbacks)),
      controller_(controller_config_of(node_), node_.file, [this] { return current_view(); }),
      peer_status_({[this] { return virtual_ip_ ? virtual_ip_->is_here() : std::nullopt; },
                    [this] { return readiness(); },
                    [this](const Readiness& theirs) {
                      if (!node_.is_follower()) controller_.on_peer_rules(theirs);
                      ports_.on_report(peer_status_.peer_report(Report::Kind::ports));
                    },
                    [this](Milliseconds ahead) { follow_primary_clock(ahead); },
                    [this](const std::string& text) { node_.log->warn("{}", text); },
                    callbacks_.reports, callbacks_.on_report}),
      bridge_probe_(node_),
      forwarder_(node_.io, node_.is_follower()),
      forwarded_(node_.io),
      sites_(node_, *this),
      links_(node_, controller_, sites_, *this),
      probes_(node_, controller_, *this),
      listeners_({callbacks_.try_listeners, [this](const LogLine& line) { log(line); }}),
      switchover_(node_, controller_, links_, *this),
      fence_(node_, controller_, *this),
      requests_(node_, controller_, links_, *this),
      poll_timer_(node_.io) {}

// ---------------------------------------------------------------- start

Result<void> PairService::start() {
  if (auto noted = sites_.start(); !noted) return noted;
  if (auto prepared = prepare(); !prepared) return prepared;
  prepare_tickler();
  if (auto started = links_.start(); !started) return started;
  if (auto started = probes_.start(controller_.settings().heartbeat_timeout); !started)
    return started;
  if (auto opened = virtual_ip_->open(); !opened) return opened;
  node_.log->info("replication: this node is a standby, at log position {}; {}",
                  node_.data.position.lsn,
                  node_.is_follower() ? "it becomes primary only when an operator promotes it"
                                      : "listening on " + node_.config().replication.listen);
  links_.start_relay();
  if (node_.data.restored) node_.log->error("failover: {}", waits_for());
  poll();
  schedule_poll();
  return {};
}

Result<void> PairService::prepare() {
  const Config& config = node_.config();
  if (auto prepared = fence_.start(); !prepared) return prepared;
  TRY(vip, parse_command("vip.command", config.failover.vip_command));
  auto witness = make_witness(node_.io, config, [this] { return node_.settings.secrets; });
  if (!witness) return tl::unexpected(std::move(witness.error()));
  witness_ = std::move(*witness);
  if (auto prepared = service_.start(); !prepared) return prepared;
  virtual_ip_.emplace(node_.io, vip_config_of(config), *vip,
                      failover::VirtualIp::Callbacks{[this] { return node_.clock.now(); },
                                                     [this](const LogLine& line) { log(line); }});
  const VipConfig address = vip_config_of(config);
  if (address.role_file.empty() || address.address.empty() || !vip->empty()) return {};
  keepalived_.emplace(
      address, [this] { return virtual_ip_->write_role(); },
      [this](const std::string& text) { node_.log->warn("failover: {}", text); });
  if (auto started = keepalived_->start(); !started)
    node_.log->warn("failover: {}", started.error().text);
  return {};
}

void PairService::prepare_tickler() {
  const bool has_service = !node_.config().failover.vip_kubernetes_service.empty();
  const Result<void> able =
      has_service ? failure("they cannot be woken through a Service") : failover::Tickler::check();
  if (!able) {
    tickler_error_ = able.error().text;
    node_.log->info(
        "failover: after a takeover idle clients reconnect at their next keep-alive and not at "
        "once: {}",
        tickler_error_);
    return;
  }
  tickler_ = std::make_unique<failover::Tickler>(
      node_.io, node_.config().failover.vip_address,
      [this](const std::string& text) { node_.log->info("{}", text); },
      [this] { return virtual_ip_->is_routed_here(); });
}

void PairService::reload() {
  peer_status_.resend();
  bridge_probe_.schedule();
  links_.reload();
  sites_.reload();
  probes_.reload();
}

// ---------------------------------------------------------------- poll and execute

failover::PairView PairService::current_view() const {
  failover::PairView view;
  view.now = node_.clock.now();
  view.restored = node_.data.restored;
  view.blocker = callbacks_.is_leaving() ? failover::kShuttingDown.text : listeners_.blocker();
  view.lacked_address = node_.counts.lacked_address;
  view.serves = callbacks_.is_serving();
  view.stops = callbacks_.is_stopping();
  links_.add_to(view);
  probes_.add_to(view);
  view.carrier_gone_at = virtual_ip_->carrier_gone_at();
  view.address_gone_at = virtual_ip_->address_gone_at();
  if (keepalived_ && !links_.leads())
    view.address_gone_at = std::min(view.address_gone_at, keepalived_->fault_since());
  view.peer_has_address = peer_status_.peer_has_vip();
  if (node_.disk.is_low()) view.disk = failover::Disk::low;
  if (node_.data.store->damage().found()) view.disk = failover::Disk::damaged;
  if (node_.disk.is_stalled()) view.disk = failover::Disk::stalled;
  view.disk_proved_at = node_.disk.proved_at();
  return view;
}

void PairService::schedule_poll() {
  poll_interval_ = sites_.is_handing_over() ? failover::PairController::kPollInterval
                                            : controller_.poll_interval();
  poll_timer_.expires_at(
      tick_before(std::chrono::steady_clock::now() + poll_interval_, poll_interval_));
  poll_timer_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    poll();
    schedule_poll();
  });
}

void PairService::poll() {
  if (vip_released_) return;
  if (!links_.leads()) listeners_.poll(node_.clock.now());
  if (!links_.leads() && !callbacks_.is_stopping()) links_.poll_relay();
  // The next poll retries a failed write. The resync does not wait for it.
  if (node_.data.store->damage().found()) static_cast<void>(failover::record_damage(node_.file));
  links_.poll();
  virtual_ip_->watch(keepalived_ ? keepalived_->interface() : "");
  if (keepalived_ &&
      keepalived_->poll(links_.leads(), virtual_ip_->is_misplaced(), node_.clock.now()))
    peer_status_.resend();
  if (const auto came = virtual_ip_->came()) node_.counts.lacked_address = !*came;
  if (const std::string why = sites_.poll_handover(callbacks_.is_stopping()); !why.empty())
    controller_.on_site_handed_over(why);
  controller_.poll();
  if (controller_.poll_interval() < poll_interval_) schedule_poll();
  schedule_actions();
  service_.poll();
  log_wait();
  watch_blocker();
  watch_client_network();
  probes_.announce();
  switchover_.poll();
  if (links_.has_link()) return;
  bridge_probe_.on_link_lost();
  forwarder_.disconnect();
  forwarded_.disconnect();
}

std::string PairService::waits_for() const {
  if (callbacks_.is_leaving()) return {};
  // The primary may well be alive, so the advice to promote this node would be wrong.
  if (const std::string obstacle = links_.obstacle(); !obstacle.empty())
    return fmt::format("This node cannot replicate from its primary: {}.", obstacle);
  return failover::wait_reason(controller_.machine().role(), controller_.facts(),
                               controller_.settings(), node_.clock.now());
}

// Logs why this node is waiting, after the wait has lasted kWaitLogDelay. Each further reason is
// logged once too, when it has lasted as long.
void PairService::log_wait() {
  if (links_.leads() || callbacks_.is_stopping()) return;
  const std::string waits = waits_for();
  if (waits.empty()) {
    wait_ = {};
    return;
  }
  const Instant now = node_.clock.now();
  const bool is_new = std::exchange(wait_.reason, waits) != waits && !wait_.logged.empty();
  wait_.since = is_new ? now : std::min(wait_.since, now);
  const bool lasts = now - wait_.since >= kWaitLogDelay;
  // The text of a failing full sync has changing numbers.
  if (lasts && wait_.logged.insert(waits.substr(0, waits.find_first_of(".:"))).second)
    node_.log->error("failover: {}", waits);
}

void PairService::watch_blocker() {
  const Instant now = node_.clock.now();
  failover::Facts facts = controller_.facts();
  // In a cloud the address needs no keepalived, and may never appear on an interface.
  if (!node_.config().failover.vip_command.empty()) facts.address_gone_at = Instant::never();
  const bool leads = links_.leads();
  failover::LocalFaults faults{
      leads ? "" : listeners_.blocker(), keepalived_ ? keepalived_->fault() : "",
      virtual_ip_->tracker().blocker(),
      !node_.is_follower() && peer_status_.has_other_vip(node_.config().failover.vip_address)};
  service_.add_to(faults);
  if (faults.route.empty()) faults.route = unserved_vip_blocker(node_.config());
  const failover::Role role = controller_.machine().role();
  Blocker found = blocker_of(role, facts, faults, controller_.settings(), now);
  const bool leaves = !leads && callbacks_.is_leaving();
  if (leaves) found = failover::kShuttingDown;
  blocked_only_by_api_ =
      !leaves && is_blocked_only_by_api(role, facts, faults, controller_.settings(), now);
  const bool at_once =
      !faults.listeners.empty() || facts.rules_differ || leaves || found == failover::kDiskBlocker;
  if (blocker_.update(std::move(found), at_once, leads, now)) report_blocker();
  const bool may_be_blocked = !(leads ? peer_status_.blocker() : blocker_.value()).text.empty();
  const failover::Verdict verdict =
      may_be_blocked ? status().failover.verdict : failover::Verdict{};
  const std::string text = verdict.state == failover::Verdict::State::blocked ? verdict.text() : "";
  // ListenerProbe logs its own fault.
  if (std::exchange(logged_blocker_, text) != text && !text.empty() && faults.listeners.empty())
    node_.log->warn("{} could not take over: {}", leads ? controller_.peer().node : "this node",
                    text);
}

// A standby does not wait for the next ping. Otherwise its status could already be healthy while
// the primary still refuses a switchover.
void PairService::report_blocker() {
  peer_status_.resend();
  if (!links_.leads()) links_.receiver().send_status();
}

void PairService::watch_client_network() {
  const bool holds_vip = links_.leads() && virtual_ip_->is_here() == true;
  vip_conflicts_.poll(holds_vip);
  const Milliseconds silence = node_.clock.now() - controller_.facts().input_at;
  const PortProbe::View view{.hears_peer = links_.has_link() && silence < PortProbe::kInterval,
                             .is_cut_off = failover::is_network_blocker(blocker_.value()) &&
                                           !failover::is_network_blocker(peer_status_.blocker()),
                             .holds_vip = holds_vip && peer_status_.peer_has_vip() == false,
                             .is_vip_contested = vip_conflicts_.is_contested()};
  if (ports_.poll(view)) peer_status_.set_report(Report::Kind::ports, ports_.report());
}

// With different router ids, a node that takes over cannot outbid a primary that hangs.
Readiness PairService::readiness() const {
  Readiness readiness{blocker_.value(), node_.settings.digests,
                      static_cast<std::uint64_t>(node_.clock.now().ms), controller_.rules(),
                      node_.config().failover.vip_address};
  if (keepalived_ && !keepalived_->router_id().empty() && !node_.is_follower())
    readiness.settings.emplace_back("virtual_router_id in keepalived.conf",
                                    keepalived_->router_id());
  return readiness;
}

void PairService::record_role_event(std::string from, std::string_view event, std::string to,
                                    std::string why) {
  const Term term = links_.leads() ? links_.end().term : node_.file.state().term_seen;
  failover::RoleEvent noted{node_.clock.now(),  term.counter,  std::move(from),
                            std::string(event), std::move(to), std::move(why)};
  node_.counts.add(noted);
  node_.history.add(std::move(noted));
}

// Runs the actions as a separate task, because an action may destroy the object that called.
void PairService::schedule_actions() {
  if (std::exchange(actions_scheduled_, true)) return;
  asio::post(node_.io, [this] {
    actions_scheduled_ = false;
    while (const auto next = controller_.next())
      std::visit(
          [this](const auto& action) {
            if constexpr (requires { switchover_.execute(action); }) {
              switchover_.execute(action);
            } else if constexpr (requires { peer_status_.execute(action); }) {
              peer_status_.execute(action);
            } else {
              execute(action);
            }
          },
          *next);
  });
}

void PairService::execute(const failover::RoleChanged& action) {
  const failover::Machine::Change& change = action.change;
  if (!vip_released_) virtual_ip_->on_role_changed(change.to);
  service_.poll();
  record_role_event(std::string(name_of(change.from)), name_of(change.event),
                    std::string(name_of(change.to)), std::string(change.why));
}

void PairService::execute(const failover::BeginTerm& action) {
  const Term seen = node_.file.state().term_seen;
  const PeerConnector::Link link = action.offered ? links_.receiver().release_link() : nullptr;
  const Result<void> led = callbacks_.lead();
  controller_.on_term_begun(led);
  if (action.offered) switchover_.on_lead_attempt(link, seen, led);
  if (!led) requests_.fail_promotion(led.error());
}

void PairService::execute(const failover::ApplyQuorumChange&) {
  if (links_.leads()) node_.runner.run([](Primary&, Instant) {});
}

void PairService::execute(const failover::AskWitness& action) {
  witness_->run(action.request, [this](const WitnessOutcome& outcome) {
    controller_.on_witness_response(outcome);
    poll();
  });
}

void PairService::execute(const failover::NearMiss& action) {
  ++node_.counts.near_misses;
  node_.log->debug("the primary was silent for {} ms", action.silence.count());
}

void PairService::log(const LogLine& line) {
  node_.log->log(line.severity, "{}", line.text);
}

// ---------------------------------------------------------------- role changes

void PairService::restart(const std::string& why, bool aside) {
  if (!controller_.end_run(aside)) return;
  node_.log->warn("this node restarts with its new role: {}", why);
  record_role_event(std::string(name_of(controller_.machine().role())), failover::kRestarts,
                    std::string(name_of(failover::Role::reconciling)), why);
  switchover_.end_run();
  if (links_.leads()) links_.feed().end();
  callbacks_.restart();
}

// Follows the clock of the primary, so that sessions and messages expire at the same time on both
// nodes. If the clocks are too far apart, this node restarts, so that all its timers begin again.
void PairService::follow_primary_clock(Milliseconds ahead) {
  if (links_.leads() || std::chrono::abs(ahead) < kClockOffsetRestart) return;
  const Milliseconds log_ahead = node_.clock.ahead() + ahead;
  const auto written =
      node_.file.change([log_ahead](NodeState& state) { state.log_ahead = log_ahead; });
  if (!written) node_.log->error("{}", written.error().text);
  restart(fmt::format("its clock differs by {} s from the primary's, which it follows from now on",
                      std::chrono::abs(ahead) / 1s));
}

// The records that go to the tables may not be committed yet. So the term must be written first,
// because from then on this node's log is authoritative.
Result<PairService::LeadPosition> PairService::begin_term() {
  links_.receiver().stop();
  const TRY(term, controller_.begin_term());
  if (!vip_released_) virtual_ip_->on_term_begun();
  Standby& standby = links_.receiver().standby();
  if (const auto changes = standby.finish_tables()) {
    node_.data.store->write_tables(*changes);
    standby.tables_written();
  }
  return LeadPosition{*term, standby.end(), standby.tables_at()};
}

std::function<void(Instant)> PairService::feed(const Primary& primary, Feed& feed,
                                               LogSender::Shared shared) {
  forwarder_.on_promoted();
  links_.lead(primary, feed, shared);
  sites_.lead(primary.position().term, feed);
  return [this, &feed](Instant at) {
    links_.replicate(at);
    sites_.committed(feed.committed());
  };
}

void PairService::tickle_clients() {
  if (tickler_) tickler_->tickle(links_.receiver().clients().all());
}

void PairService::begin_stop(bool exits) {
  if (exits && !links_.leads() && !node_.is_follower()) {
    blocker_.update(failover::kShuttingDown, true, false, node_.clock.now());
    report_blocker();
  }
  if (tickler_) tickler_->stop();
  controller_.release();
  schedule_actions();
}

void PairService::release_vip() {
  if (std::exchange(vip_released_, true)) return;
  poll_timer_.cancel();
  fence_.cancel();
  service_.stop();
  virtual_ip_->release(controller_.machine().has_heir());
}

void PairService::stop() {
  probes_.stop();
  sites_.stop();
  links_.stop();
  controller_.write_last_role();
}

// ---------------------------------------------------------------- status

bool PairService::is_stepping_down() const {
  return controller_.machine().role() == failover::Role::demoting;
}

PairStatus PairService::status() const {
  const Config& config = node_.config();
  const Instant now = node_.clock.now();
  PairStatus status;
  status.peer.address = config.replication.peer;
  status.replication.mode = kModes[static_cast<std::size_t>(config.replication.mode)];
  sites_.add_to(status, !node_.is_follower() && !links_.leads() && links_.has_link());
  links_.add_to(status);
  status.unreachable_sites = bridge_probe_.errors();
  status.vip_address = config.failover.vip_address;
  status.vip_assigned = virtual_ip_->is_here();
  if (keepalived_) status.keepalived_fault = keepalived_->fault();
  status.vip_report = virtual_ip_->tracker().report();
  if (witness_) status.witness = witness_status(*controller_.witness(), *witness_, config, now);
  service_.add_to(status);
  status.blocked_only_by_api = blocked_only_by_api_;

  FailoverStatus& failover = status.failover;
  failover = failover_status(controller_.machine().role(), controller_.facts(),
                             controller_.settings(), node_.history.events(), now);
  probes_.add_to(failover);
  ports_.add_to(status);
  vip_conflicts_.add_to(status);
  const bool follows = status.peer.connected && (links_.leads() || status.peer.role == "primary");
  failover.verdict = failover::verdict_of(
      {links_.leads(), follows, status.peer.in_sync && !status.replication.outdated,
       controller_.settings().policy, blocker_.value(),
       node_.is_follower() ? Blocker{} : peer_status_.blocker(),
       links_.leads() ? status.peer.blocked_ports : status.blocked_ports,
       ports_.blocks_only_standby(links_.leads())});
  const bool is_blocked = failover.verdict.state == failover::Verdict::State::blocked;
  const std::string blocker = links_.leads() ? failover.verdict.unreachable
                              : is_blocked   ? failover.verdict.text()
                                             : "";
  if (!blocker.empty() && failover.serves_if_peer_dies) {
    failover.serves_if_peer_dies = false;
    failover.if_peer_dies = "serves no clients: " + blocker;
  }
  failover.tickle_acks.reason = tickler_error_;
  if (tickler_) failover.tickle_acks.sent = tickler_->sent();
  if (links_.leads()) return status;
  failover.tickle_acks.clients_known = links_.receiver().clients().size();
  failover.waiting_for = waits_for();
  return status;
}

}  // namespace tandemq
