#include "pair/pair_links.hpp"

#include "pair/pair_status.hpp"

#include <utility>

#include <asio/post.hpp>

namespace tandemq {

// ---------------------------------------------------------------- start, lead, stop

Result<void> PairLinks::start() {
  follow();
  connector_ = std::make_unique<PeerConnector>(
      node_.io, node_.clock, node_.config(), node_.log,
      PeerConnector::Callbacks{[this](PeerConnector::Link link, Hello&& hello) {
                                 take_call(std::move(link), std::move(hello));
                               },
                               [this] { return wants_link(); },
                               [this](const PeerConnector::Link& link) { answer_call(link); },
                               [this](const std::string&, bool refused) {
                                 sites_.called();
                                 controller_.unreachable(refused);
                                 callbacks_.look();
                               }});
  return connector_->start();
}

void PairLinks::follow() {
  receiver_ = std::make_unique<LogReceiver>(
      node_.io, node_.clock, node_.config(), node_.data, node_.file, controller_, node_.log,
      LogReceiver::Callbacks{callbacks_.archived, callbacks_.restart,
                             [this](const Frame& answer) { take_answer(answer); },
                             [this] { dial_now(); },
                             [this](const std::string& reach) {
                               controller_.offered(reach);
                               node_.disk.prove(node_.clock.now());
                               callbacks_.look();
                             },
                             callbacks_.switchover_refused, beside_.about, beside_.reach,
                             beside_.forwarder, node_.logins, node_.runner.timings()});
}

void PairLinks::lead(const Primary& primary, Feed& feed, LogSender::Shared shared) {
  const auto later = [this](const std::function<void()>& callback) {
    return [this, &callback] { asio::post(node_.io, callback); };
  };
  sender_ = std::make_unique<LogSender>(
      node_.runner, feed, *node_.data.store, clients_, shared, node_.log,
      LogSender::Callbacks{[this](QuorumChange wish) { return controller_.grants(wish); },
                           later(callbacks_.look), later(callbacks_.switchover_wished),
                           [this] { dial_now(); }, [this] { sites_.meet(sender_->peer()); },
                           [this](const std::string& why) {
                             controller_.superseded(why);
                             callbacks_.act();
                           },
                           beside_.about, beside_.reach, beside_.forwarded});
  primary_ = &primary;
  feed_ = &feed;
}

void PairLinks::reload() {
  connector_->set_secrets(node_.settings.secrets);
}

void PairLinks::set_disk_low(bool low) {
  if (receiver_) receiver_->set_disk_low(low);
}

void PairLinks::set_disk_late(bool late) {
  if (leads()) return feed_->set_disk_late(late, node_.clock.now());
  receiver_->set_disk_late(late);
}

void PairLinks::stop() {
  connector_->stop();
  receiver_->stop();
}

// ---------------------------------------------------------------- connections

bool PairLinks::has_link() const {
  return leads() ? sender_->has_link() : receiver_->has_link();
}

bool PairLinks::is_in_sync() const {
  if (!has_link()) return false;
  if (!leads()) return receiver_->standby().in_sync();
  return feed_->status(node_.clock.now()).commit == CommitPoint::Phase::paired;
}

// Data that come from a backup are kept until the operator decides.
bool PairLinks::wants_link() const {
  if (!controller_.may_call()) return false;
  if (leads()) return node_.is_follower() ? sites_.may_call() : !sender_->has_link();
  return !node_.data.restored && receiver_->wants_link();
}

void PairLinks::take_call(PeerConnector::Link link, Hello&& hello) {
  const auto refused = controller_.take_call(link->peer(), hello);
  callbacks_.act();
  if (!refused) return sender_->take(std::move(link), std::move(hello));
  const NodeState& state = node_.file.state();
  if (state.damage == NodeState::Damage::incomplete && controller_.may_call())
    for (const Frame& frame : node_.data.rescue->frames_for(hello, state.term_seen))
      link->send(frame);
  link->send(*refused);
  link->close();
}

void PairLinks::answer_call(const PeerConnector::Link& link) {
  if (!controller_.may_call()) return link->close();
  sites_.called();
  Hello hello = controller_.greet(link->peer());
  if (leads()) return sender_->call(link, std::move(hello));
  receiver_->take(link, std::move(hello));
}

void PairLinks::take_answer(const Frame& answer) {
  if (const auto* welcome = std::get_if<Welcome>(&answer)) controller_.take_answer(*welcome);
  if (const auto* refused = std::get_if<Refused>(&answer)) controller_.take_answer(*refused);
  callbacks_.look();
}

void PairLinks::dial_now() {
  asio::post(node_.io, [this] {
    if (callbacks_.stops()) return;
    if (wants_link()) connector_->dial_now();
    callbacks_.look();
  });
}

// ---------------------------------------------------------------- what there is to see

Position PairLinks::end() const {
  return leads() ? primary_->position() : receiver_->standby().end();
}

void PairLinks::add_to(failover::PairView& view) const {
  view.feed = feed_;
  view.has_link = has_link() || sites_.hands_over();  // SiteHandover watches its own link.
  view.end = end();
  if (leads()) return;
  view.standby = receiver_->standby().status();
  // Asks the kernel only if the primary seems to be late.
  const bool is_late = view.now - view.standby.heard_at >= node_.config().failover.silent_after / 2;
  if (is_late && view.has_link && !view.standby.greeting)
    view.input_at = view.now - receiver_->silence();
  view.takes_snapshot = receiver_->snapshot().has_value();
}

void PairLinks::add_to(PairStatus& status) const {
  add_role_to(status);
  PeerStatus& peer = status.peer;
  peer.node = controller_.peer().node;
  if (const auto& about = beside_.about.last()) {
    peer.version = about->version;
    peer.clock_offset = beside_.about.clock_offset();
    peer.has_address = beside_.about.address_there();
  }
  peer.different_settings = beside_.about.differences();
  if (!peer.connected) peer.problem = connector_->problem();
  if (!leads() && !receiver_->trouble().empty()) peer.problem = receiver_->trouble();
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
    status.replication.refill = view.snapshot ? "running" : "waiting";
}

}  // namespace tandemq
