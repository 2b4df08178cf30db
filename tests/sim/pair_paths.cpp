// PairNode: what it sees besides the link: node/node_paths over the real Heartbeat.
#include "tests/sim/beat_net.hpp"
#include "tests/sim/pair_node.hpp"

#include <algorithm>
#include <utility>

namespace tandemq::sim {

namespace {

constexpr std::uint32_t kAsksOfTimeout = 8;

}  // namespace

void PairNode::open_paths() {
  Life& life = *life_;
  if (world_.plan.second_path) {
    life.heartbeat.emplace("secret", Heartbeat::Identity{1, number(), life.incarnation + 1});
    life.beat_at = world_.now;
  }
  const failover::Settings& settings = life.controller->settings();
  if (settings.policy != FailoverPolicy::gateway) return;
  life.gateway.emplace(settings.takeover_gap());
  life.ask_at = world_.now;
}

void PairNode::ask_gateway() {
  life_->ask_at =
      world_.now + std::max(1ms, life_->controller->settings().heartbeat_timeout / kAsksOfTimeout);
  ++life_->pings;
  if (world_.ping_lost_once_in > 0 && world_.random.once_in(world_.ping_lost_once_in)) return;
  if (world_.off_until[index_] <= world_.now)
    life_->gateway->on_response(life_->pings, world_.now, life_->pings, world_.now);
}

void PairNode::send_beat() {
  Life& life = *life_;
  if (!life.heartbeat) return;
  life.said = life.controller->own_beat();
  life.beat_at = world_.now + config_.replication.heartbeat_interval;
  world_.beats->send(index_, life.heartbeat->beat(life.said, world_.now), world_.now);
}

void PairNode::tell_news() {
  if (life_->heartbeat && life_->said != life_->controller->own_beat()) send_beat();
}

// As server/pair/peer_status_exchange: the first Readiness follows the Welcome.
void PairNode::report() {
  Life& life = *life_;
  if (!world_.plan.reports) return;
  const failover::PairController& controller = *life.controller;
  const Blocker found = failover::blocker_of(controller.machine().role(), controller.facts(), {},
                                             controller.settings(), world_.now);
  if (life.blocker.update(found, false, leads(), world_.now)) life.reported_on = 0;
  if (life.link == 0 || (!leads() && life.standby->status().greeting)) return;
  if (std::exchange(life.reported_on, life.link) == life.link) return;
  Readiness readiness{life.blocker.value(), {}, 0};
  if (!has(PairFault::hides_its_rules)) readiness.rules = controller.rules();
  world_.net->send(life.link, index_, readiness, world_.now);
}

void PairNode::take_report(const Readiness& readiness) {
  life_->controller->on_peer_rules(readiness);
}

void PairNode::take_beat(const std::string& bytes) {
  if (!runs() || !life_->heartbeat) return;
  Life& life = *life_;
  const auto taken = life.heartbeat->on_datagram(bytes, world_.now);
  if (!taken) return world_.checker.find("node " + file_.node + ": " + taken.error().text);
  if (taken->needs_reply) send_beat();
  if (!taken->counts) return;
  const bool noted = follows() && life.controller->must_record_outdated() &&
                     (has(PairFault::notes_nothing) || outdate());
  if (noted) {
    tell("notes that it is outdated");
    life.heartbeat->confirm_outdated();
  }
  look();
  if (noted) send_beat();
}

}  // namespace tandemq::sim
