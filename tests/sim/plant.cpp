#include "tests/sim/plant.hpp"

#include "base/fmt.hpp"
#include "tests/sim/pair_stage.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace tandemq::sim {
namespace {

// The longest outage after a single fault, and after several. Both include the time that the
// simulated clients take to publish again.
constexpr Milliseconds kSingleFaultOutage = 5s;
constexpr Milliseconds kOutageMax = 15s;
constexpr Milliseconds kFaultTakesEffect = 2'500ms;  // Every timeout has expired by then.
constexpr Milliseconds kHarmlessStall = 360ms;
constexpr Milliseconds kRetransmission = 200ms;  // TCP's shortest timeout on Linux.
constexpr std::uint32_t kFaultsMax = 7;

struct PlantLayout {
  bool has_router = false;
  bool has_two_cards = false;
  bool is_upgraded = false;
};

class Plant {
 public:
  Plant(PairStage& stage, PlantLayout layout) : stage_(stage), layout_(layout) {}

  void play() {
    stage_.tell(fmt::format("router: {}, two cards: {}, upgraded: {}", layout_.has_router,
                            layout_.has_two_cards, layout_.is_upgraded));
    stage_.may_overlap(kOutageMax);
    stage_.observe([this] { observe(); });
    rewire();
    stage_.pass(1s);
    const std::uint32_t faults = 1 + stage_.below(kFaultsMax);
    while (changes_ < faults) {
      change(stage_.below(2));
      if (changes_ == faults || stage_.once_in(3)) {
        expect_service(changes_ == 1 ? kSingleFaultOutage : kOutageMax);
        stage_.check(has_primary_suffered_ || stage_.counts().leads == 1,
                     "faults of the standby alone leave the primary in its role");
      } else if (!stage_.once_in(3)) {
        stage_.pass(stage_.below(stage_.once_in(2) ? 600ms : 3'000ms));
      }
    }
    repair();
    expect_service(kOutageMax);
    stage_.observe(nullptr);
    stage_.in_sync_within(5min);
    stage_.one_leads_within(1s);
  }

 private:
  // A node's switch port in the client network. A blocked port has a carrier, but forwards nothing.
  enum class Port : std::uint8_t { forwarding, unplugged, blocked };

  [[nodiscard]] PairWorld& world() const { return stage_.parts().world; }
  [[nodiscard]] const PairNode& node(NodeIndex index) const { return stage_.parts().nodes[index]; }

  // ---------------------------------------------------------------- faults

  // Begins a fault, or ends one.
  void change(NodeIndex index) {
    ++changes_;
    switch (stage_.below(12)) {
      case 0:
        stage_.has_ended(index) ? stage_.start(index) : stage_.crash(index);
        break;
      case 1:
      case 2:
        stage_.has_ended(index) ? stage_.start(index) : stage_.lose_power(index);
        break;
      case 3:
      case 4:
        world().disk_low[index] = !world().disk_low[index];
        world().low_disks_replicate = stage_.once_in(3);
        break;
      case 5:
      case 6:
        toggle_port(index);
        if (stage_.once_in(4)) ports_[other(index)] = ports_[index];  // The whole switch.
        break;
      case 7:
        is_router_up_ = !is_router_up_;
        break;
      case 8:
        is_second_cable_up_ = !is_second_cable_up_;
        break;
      case 9:
        is_lossy_ = !is_lossy_ && world().plan.second_path;
        break;
      default:
        stall(index);
    }
    rewire();
  }

  // Only a router reveals a blocked port.
  void toggle_port(NodeIndex index) {
    const Port fault = layout_.has_router && stage_.once_in(2) ? Port::blocked : Port::unplugged;
    ports_[index] = ports_[index] == Port::forwarding ? fault : Port::forwarding;
  }

  // Pauses a node. The other one may be paused too, or lose power at that moment.
  void stall(NodeIndex index) {
    const Milliseconds length = stage_.below(stage_.once_in(2) ? kHarmlessStall : 3'000ms);
    const bool stalls_both = stage_.once_in(3);
    if (!stalls_both && stage_.once_in(3)) stage_.lose_power(other(index));
    for (const NodeIndex paused : {kA, kB}) {
      if (stage_.has_ended(paused) || (paused != index && !stalls_both)) continue;
      stage_.pause(paused);
      stalled_for_[paused] += length;
    }
    stage_.pass(length);
    for (const NodeIndex paused : {kA, kB})
      if (node(paused).hangs()) stage_.go_on(paused);
  }

  void repair() {
    ports_ = {};
    world().disk_low = {};
    is_router_up_ = is_second_cable_up_ = true;
    is_lossy_ = false;
    rewire();
    for (const NodeIndex index : {kA, kB})
      if (stage_.has_ended(index)) stage_.start(index);
  }

  // Passes the state of the cables on to the simulated networks.
  void rewire() {
    stage_.tell(fmt::format("ports {} {}, low disks {} {}, router {}, second cable {}, lossy {}",
                            static_cast<int>(ports_[kA]), static_cast<int>(ports_[kB]),
                            world().disk_low[kA], world().disk_low[kB], is_router_up_,
                            is_second_cable_up_, is_lossy_));
    const Instant now = world().now;
    std::vector routes{ports_[kA] == Port::forwarding && ports_[kB] == Port::forwarding};
    const bool has_beats = layout_.has_two_cards ? is_second_cable_up_ : routes.front();
    if (layout_.has_two_cards && !layout_.is_upgraded) routes.push_back(is_second_cable_up_);
    world().net->set_routes(routes);
    world().beats->heal(now);
    world().beats->set_lost_once_in(is_lossy_ ? 10 : UINT32_MAX);
    // Without datagrams, a retransmission can hold up the heartbeats for longer than the timeout.
    if (is_lossy_ && !has_beats) world().checker.permit_idle_term();
    world().ping_lost_once_in = is_lossy_ ? 10 : 0;
    for (const NodeIndex index : {kA, kB}) {
      if (!has_beats) world().beats->cut(index, Instant::never());
      world().off_until[index] = is_online(index) ? now : Instant::never();
      Instant& gone_at = world().carrier_gone_at[index];
      gone_at = ports_[index] == Port::unplugged ? std::min(gone_at, now) : Instant::never();
    }
    observe();
  }

  // A lost segment holds up a TCP connection, three times as long if it is lost again.
  void lose_segments() {
    if (!is_lossy_ || world().now < next_loss_at_) return;
    const Instant until = world().now + kRetransmission * (stage_.once_in(5) ? 3 : 1);
    world().net->delay(stage_.below(2), until);
    next_loss_at_ = until + stage_.below(1'000ms);
  }

  // ---------------------------------------------------------------- liveness

  [[nodiscard]] bool is_online(NodeIndex index) const {
    return ports_[index] == Port::forwarding && (is_router_up_ || !layout_.has_router);
  }

  [[nodiscard]] bool is_fit(NodeIndex index) const {
    return node(index).runs() && ports_[index] == Port::forwarding && !world().disk_low[index];
  }

  [[nodiscard]] bool can_connect() const {
    return node(kA).runs() && node(kB).runs() &&
           std::ranges::count(world().net->routes(), true) > 0;
  }

  // Returns whether the node has told its peer that the peer may lead.
  [[nodiscard]] bool has_yielded(NodeIndex index) const {
    return node(index).leads() ? node(index).feed().switchover().has_offered_lead()
                               : node(index).controller().peer().may_lead;
  }

  // A node that was in sync knows that it has every message until something happens to itself.
  void observe() {
    lose_segments();
    has_primary_suffered_ = has_primary_suffered_ || !is_fit(kA) || !is_online(kA) ||
                            node(kA).hangs() || !is_second_cable_up_;
    const bool are_together = stage_.are_in_sync() && !node(kA).hangs() && !node(kB).hangs() &&
                              std::ranges::count(world().net->routes(), false) == 0;
    for (const NodeIndex index : {kA, kB}) {
      const bool is_disturbed = !is_fit(index) || !is_online(index) || has_yielded(index) ||
                                node(index).file().outdated || !world().insync.contains(index);
      if (is_disturbed || !are_together) calm_since_[index] = world().now;
      if (world().now - calm_since_[index] >= 700ms) {
        is_certain_[index] = true;
        stalled_for_[index] = 0ms;
      }
      if (is_disturbed || stalled_for_[index] > kHarmlessStall) is_certain_[index] = false;
    }
  }

  [[nodiscard]] bool owes_service(NodeIndex index) const {
    if (!is_fit(index)) return false;
    if (changes_ == 1 && stalled_for_[index] <= kHarmlessStall) return true;
    if (can_connect()) return ports_[other(index)] != Port::blocked || is_router_up_;
    return is_certain_[index] || node(index).file().role == NodeState::Role::solo;
  }

  void expect_service(Milliseconds limit) {
    stage_.pass(kFaultTakesEffect);
    if (!owes_service(kA) && !owes_service(kB)) return;
    const Position before = world().checker.last_acknowledged();
    const auto acknowledges = [&](NodeIndex index) {
      const Position& released = world().checker.last_acknowledged();
      return is_fit(index) && stage_.leads(index) && released != before &&
             released.term == node(index).end().term;
    };
    // The clients come and go at random, and once in a while all are quiet for the whole time.
    const Instant deadline = world().now + limit - kFaultTakesEffect;
    const auto has_had_no_work = [&](NodeIndex index) {
      return world().now >= deadline && is_fit(index) && stage_.leads(index) &&
             node(index).serves() && !node(index).holds_back() &&
             node(index).feed().committed() == node(index).end().lsn;
    };
    const auto is_served = [&] { return acknowledges(kA) || acknowledges(kB); };
    stage_.within(limit - kFaultTakesEffect, "clients are served",
                  [&] { return is_served() || has_had_no_work(kA) || has_had_no_work(kB); });
    if (!is_served()) stage_.within(kOutageMax, "the next client is served", is_served);
  }

  PairStage& stage_;
  const PlantLayout layout_;
  std::uint32_t changes_ = 0;  // The number of faults that have begun or ended.
  std::array<Port, 2> ports_{};
  bool is_router_up_ = true;
  bool is_second_cable_up_ = true;
  bool is_lossy_ = false;  // The networks lose a tenth of their packets.
  Instant next_loss_at_;
  bool has_primary_suffered_ = false;  // A fault has affected the first primary.
  std::array<Instant, 2> calm_since_{};
  std::array<Milliseconds, 2> stalled_for_{};  // The sum of the pauses since the last calm.
  std::array<bool, 2> is_certain_{};  // The node can know that it has every acknowledged message.
};

}  // namespace

PairOutcome run_plant(std::uint64_t seed, PairFault fault, std::ostream* trace) {
  const PlantLayout layout{seed % 2 == 1, seed / 2 % 2 == 1, seed / 4 % 4 == 3};
  PairScenario scenario;
  scenario.script = [layout](PairStage& stage) { Plant(stage, layout).play(); };
  scenario.arrange = [layout](PairPlan& pair) {
    pair.plan.config.replication.mode = ReplicationMode::flushed;
    pair.second_path = layout.has_two_cards || !layout.is_upgraded;
  };
  const Setting setting = layout.has_router ? Setting::gateway : Setting::heartbeat;
  return PairStage(scenario, setting, seed, fault, trace).play();
}

}  // namespace tandemq::sim
