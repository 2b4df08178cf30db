#include "server/pair/pair_links.hpp"

#include "base/fmt.hpp"
#include "server/net/mqtt_server.hpp"
#include "server/net/relay/relay.hpp"
#include "server/pair/lost_tail.hpp"
#include "server/pair/pair_service.hpp"
#include "server/pair/pair_status.hpp"

#include <algorithm>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {

// ---------------------------------------------------------------- start, lead, stop

Result<void> PairLinks::start() {
  receiver_ = std::make_unique<LogReceiver>(node_, controller_, pair_);
  connector_ =
      std::make_unique<PeerConnector>(node_.io, node_.clock, node_.config(), node_.log, *this);
  return connector_->start();
}

void PairLinks::lead(const Primary& primary, Feed& feed, LogSender::Shared shared) {
  sender_ = std::make_unique<LogSender>(node_, controller_, pair_, feed, shared);
  primary_ = &primary;
  feed_ = &feed;
  feed.align_pings(node_.clock.tick_origin());
}

void PairLinks::reload() {
  connector_->set_secrets(node_.settings.secrets);
  configure_relay();
}

void PairLinks::poll() {
  if (leads()) {
    feed_->set_disk_late(node_.disk.is_late(), node_.clock.now());
    if (controller_.awaits_successor()) feed_->end_hold_down();
    pair_.peer_status().set_report(Report::Kind::flushes, commit_report(node_.config()));
  } else {
    receiver_->apply_deferred();
    receiver_->set_disk_late(node_.disk.is_late());
    receiver_->standby().set_disk_low(node_.disk.is_too_low_to_replicate());
  }
}

void PairLinks::stop() {
  connector_->stop();
  receiver_->stop();
}

// ---------------------------------------------------------------- connections

void PairLinks::share_timeline() {
  constexpr std::size_t kLinkBacklogMax = 64U << 10U;  // Bytes.
  if (!receiver_ || node_.is_follower() || !has_link()) return;
  PeerLink* const link = leads() ? &sender_->link() : receiver_->welcomed_link();
  if (link == nullptr || !link->is_open() || link->unsent_bytes() > kLinkBacklogMax) return;
  std::string report = node_.timeline_service.take_report();
  if (!report.empty()) link->send(Report{Report::Kind::timeline, std::move(report)});
}

bool PairLinks::has_link() const {
  return leads() ? sender_->has_link() : receiver_->has_link();
}

bool PairLinks::is_in_sync() const {
  if (!has_link()) return false;
  if (!leads()) return receiver_->standby().in_sync();
  return feed_->status(node_.clock.now()).commit == CommitPoint::Phase::paired;
}

// A node with restored data does not dial, so that it keeps them until the operator decides.
bool PairLinks::wants_link() const {
  if (!controller_.may_dial()) return false;
  if (leads()) return node_.is_follower() ? sites_.is_dial_due() : !sender_->has_link();
  return !node_.data.restored && receiver_->wants_link();
}

// Returns the time of the last input on the link that `caller` competes with, if there is one. A
// standby may replace its own silent link. After a restart without a reboot it has none, because
// its kernel has closed it.
std::optional<Instant> PairLinks::rival_heard_at(const PeerLink& caller, const Hello& hello) const {
  if (hello.is_primary || !has_link()) return std::nullopt;
  const Milliseconds silence = leads() ? sender_->link().silence() : receiver_->silence();
  const bool is_silent = silence >= node_.config().failover.heartbeat_timeout / 2;
  if (leads()) {
    const Hello& known = feed_->standby_hello();
    const bool has_rebooted = hello.boot_id != known.boot_id &&
                              host_of(caller.address()) == host_of(sender_->link().address());
    if (is_silent && (hello.incarnation == known.incarnation || has_rebooted)) return std::nullopt;
  } else if (is_silent || receiver_->standby().status().greeting) {
    return std::nullopt;
  }
  return node_.clock.now() - silence;
}

// Even after a restart, a duplicate must neither lead nor let its peer do so.
void PairLinks::record_duplicate(bool is_duplicate) {
  const auto written = node_.file.change([is_duplicate](NodeState& state) {
    state.is_duplicate = is_duplicate;
    if (!is_duplicate) return;
    state.role = NodeState::Role::standby;
    state.outdated = true;
  });
  if (!written) node_.log->error("replication: {}", written.error().text);
}

void PairLinks::on_accepted(PeerConnector::Link link, Hello&& hello) {
  record_duplicate(
      false);  // The peer lacks a link, and its replication.peer leads to this machine.
  if (const auto refusal = duplicates_.on_hello(
          hello, link->address(), rival_heard_at(*link, hello), leads(), node_.clock.now())) {
    for (const Frame& frame : *refusal) link->send(frame);
    return link->close();
  }
  const auto refused = controller_.on_hello(link->peer(), hello);
  pair_.schedule_actions();
  if (!refused) return sender_->attach_link(std::move(link), std::move(hello));
  const NodeState& state = node_.file.state();
  if (state.damage == NodeState::Damage::incomplete && controller_.may_dial())
    for (const Frame& frame : node_.data.rescue->frames_for(hello, state.term_seen))
      link->send(frame);
  link->send(*refused);
  link->close();
}

bool PairLinks::serves_clients() const {
  const PairService::Callbacks& node = pair_.callbacks();
  return node.is_serving() && !node.is_stopping();
}

void PairLinks::on_relayed(RelayedClient client) {
  pair_.callbacks().accept_relayed(std::move(client));
}

void PairLinks::on_dialled(const PeerConnector::Link& link) {
  if (!controller_.may_dial()) return link->close();
  sites_.on_dialled();
  Hello hello = controller_.make_hello(link->peer());
  if (leads()) return sender_->query_peer(link, std::move(hello));
  // Nobody dials a follower, so it could never learn that it is needed again.
  if (node_.file.state().is_duplicate && !node_.is_follower())
    hello.incarnation = kDuplicateIncarnation;
  receiver_->attach_link(link, std::move(hello));
}

void PairLinks::on_hello_response(const Frame& response) {
  if (const auto* welcome = std::get_if<Welcome>(&response)) controller_.on_response(*welcome);
  const auto* refused = std::get_if<Refused>(&response);
  const bool is_duplicate = refused != nullptr && refused->why == Refused::Why::busy;
  record_duplicate(is_duplicate);
  if (refused != nullptr && !is_duplicate) controller_.on_response(*refused);
  pair_.poll();
}

void PairLinks::on_unreachable(bool refused) {
  sites_.on_dialled();
  controller_.on_unreachable(refused);
  pair_.poll();
}

void PairLinks::on_peer_heard() {
  controller_.on_peer_heard();
}

void PairLinks::dial_now() {
  asio::post(node_.io, [this] {
    if (pair_.callbacks().is_stopping()) return;
    if (wants_link()) connector_->dial_now();
    pair_.poll();
  });
}

// ---------------------------------------------------------------- the relay

void PairLinks::start_relay() const {
  configure_relay();
  if (node_.relay != nullptr) node_.relay->start();
}

void PairLinks::configure_relay() const {
  if (node_.relay == nullptr) return;
  const LimitsConfig limits = with_clients_max(node_.config()).limits;
  node_.relay->configure(
      {node_.settings.secrets, relay_clients_max(limits.max_connections), limits.connect_timeout});
}

bool PairLinks::follows() const {
  return !leads() && has_link() && receiver_->standby().phase() != Standby::Phase::greeting;
}

void PairLinks::poll_relay() {
  const bool is_up = follows();
  if (std::exchange(followed_, is_up) != is_up && node_.relay != nullptr)
    node_.relay->on_link_changed(is_up);
}

// A standby without the setting reports that too, because a load balancer would send it clients.
void PairLinks::add_relay_to(PairStatus& status) const {
  const bool is_set = node_.relay != nullptr;
  const bool differs =
      follows() && std::ranges::count(status.peer.different_settings, "failover.relay") > 0;
  if (!is_set && !differs) return;
  RelayStats& relay = status.relay.emplace(is_set ? node_.relay->stats() : RelayStats());
  relay.refusals = connector_->relay_refusals();
  if (leads()) relay.problem.clear();
  if (differs)
    relay.problem =
        fmt::format("failover.relay is {} here, and {} on the primary", is_set, !is_set);
}

// ---------------------------------------------------------------- status

std::string PairLinks::obstacle() const {
  if (leads()) return {};
  if (node_.file.state().is_duplicate && connector_->problem().empty())
    return "another machine has its place. If this machine is a clone, switch it off; otherwise "
           "switch off the clone";
  if (receiver_->is_paused())
    return receiver_->sync_error().empty() ? "it is saving the data that the primary lacks"
                                           : receiver_->sync_error();
  if (!receiver_->standby().wants_primary()) return failover::kDiskBlocker.text;
  return !has_link() && node_.disk.is_late() ? "its disk does not respond" : "";
}

Position PairLinks::end() const {
  return leads() ? primary_->position() : receiver_->standby().end();
}

void PairLinks::add_to(failover::PairView& view) const {
  view.feed = feed_;
  view.has_link = has_link() || sites_.is_handing_over();  // SiteHandover watches its own link.
  view.end = end();
  view.terms = &node_.data.state->terms();
  if (leads()) return;
  view.standby = receiver_->standby().status();
  // Asks the kernel only if the primary seems to be late.
  const bool is_late =
      view.now - view.standby.last_frame_at >= node_.config().failover.heartbeat_timeout / 2;
  if (is_late && view.has_link && !view.standby.greeting)
    view.input_at = view.now - receiver_->silence();
  view.takes_snapshot = receiver_->snapshot().has_value();
}

void PairLinks::add_to(PairStatus& status) const {
  add_role_to(status);
  PeerStatus& peer = status.peer;
  peer.node = controller_.peer().node;
  peer.duplicate = duplicates_.duplicate(node_.clock.now());
  if (const auto& about = pair_.peer_status().last()) {
    peer.version = about->version;
    peer.clock_offset = pair_.peer_status().clock_offset();
    peer.vip_assigned = pair_.peer_status().peer_has_vip();
  }
  peer.different_settings = pair_.peer_status().differences();
  if (peer.connected) peer.sink_problems = pair_.peer_status().peer_sink_problems();
  if (!peer.connected) peer.problem = connector_->problem();
  if (!peer.connected && peer.problem.empty() &&
      controller_.peer().blocker.kind == Blocker::Kind::disk)
    peer.problem = failover::kDiskBlocker.text;
  if (!leads() && !receiver_->sync_error().empty()) peer.problem = receiver_->sync_error();
  add_relay_to(status);
}

void PairLinks::add_role_to(PairStatus& status) const {
  const Instant now = node_.clock.now();
  if (leads())
    return add(status, LeadingView{feed_->status(now), feed_->committed(), has_link(),
                                   sender_->peer_end().lsn});
  const Standby& standby = receiver_->standby();
  ReceiverView view{standby.status(),
                    has_link(),
                    standby.primary_end().lsn,
                    controller_.peer().end,
                    node_.file.state().outdated,
                    std::nullopt};
  if (const auto& snapshot = receiver_->snapshot())
    view.snapshot = {snapshot->begin, snapshot->progress.rows, now - snapshot->began_at};
  add(status, view, now);
  const bool is_incomplete = node_.file.state().damage == NodeState::Damage::incomplete;
  if (is_incomplete || node_.data.store->damage().found())
    status.replication.resync = view.snapshot ? "running" : "waiting";
}

}  // namespace tandemq
