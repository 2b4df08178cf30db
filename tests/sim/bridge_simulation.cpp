#include "tests/sim/bridge_simulation.hpp"

#include "storage/state/session.hpp"

#include <algorithm>
#include <utility>

namespace tandemq::sim {
namespace {

constexpr int kRoundsMax = 2'000;  // Until all has come to rest; a run needs some dozens.
constexpr std::size_t kWindow = 8;

constexpr std::size_t kOnePath = 2;  // The place of s/# in kSiteFilters.
const std::vector<std::string> kSiteFilters = {"t/#", "r/#", "s/#"};

BridgeSettings settings_to(std::string name, const std::vector<std::string>& filters) {
  BridgeSettings settings;
  settings.client_id = "plant." + name;
  settings.name = std::move(name);
  for (const std::string& filter : filters)
    settings.topics.push_back({filter, BridgeDirection::both, 2, "", ""});
  return settings;
}

}  // namespace

BridgeSimulation::BridgeSimulation(std::uint64_t seed, BridgeFault fault, std::ostream* story)
    : random_(seed),
      story_(story),
      sites_{Site(1, random_, fault == BridgeFault::commits_early), Site(2, random_, false)} {
  ledger_.expect_paths();
  for (Site& site : sites_) site.fail_over(now_);  // Creates the site's first Primary.
  const BridgeSettings first = settings_to("site2", {"#"});
  bridges_.emplace_back(first, sites_[0], sites_[1], fault, random_);
  bridges_.emplace_back(settings_to("site1", {"t/#", "r/#", "x/#"}), sites_[1], sites_[0], fault,
                        random_);
  if (fault == BridgeFault::both_dial)
    bridges_.emplace_back(first, sites_[0], sites_[1], fault, random_);
  std::size_t number = 0;
  for (std::size_t site = 0; site < sites_.size(); ++site) {
    add_client(site, number++, true);
    add_client(site, number++, false);
  }
}

void BridgeSimulation::add_client(std::size_t site, std::size_t number, bool publishes) {
  Role role;
  role.id = (publishes ? "publisher" : "subscriber") + std::to_string(number);
  role.number = number;
  role.expiry_s = kNeverExpires;
  role.publishes = publishes;
  if (!publishes) role.filters = kSiteFilters;
  const std::size_t reader =
      ledger_.add_reader({role.id, role.qos, role.durable, false, role.filters});
  clients_.push_back(
      {SimClient(std::move(role), reader, kWindow, random_, ledger_,
                 SimClient::Callbacks{[this, site] { return &sites_[site].open(false); }, story_}),
       site});
}

BridgeOutcome BridgeSimulation::run() {
  run_bridges(kRoundsMax);  // Messages published before a bridge is set up go nowhere.
  const int steps = 60 + static_cast<int>(random_.below(150));
  while (outcome_.step < steps && ledger_.findings().empty()) {
    ++outcome_.step;
    step();
  }
  if (ledger_.findings().empty()) settle();
  if (ledger_.findings().empty()) ledger_.verify();
  if (ledger_.findings().empty()) check_retained();
  outcome_.findings = ledger_.findings();
  outcome_.messages = ledger_.message_count();
  for (Site& site : sites_)
    outcome_.repeated += site.primary().broker().context().telemetry.counters.messages_repeated;
  return outcome_;
}

// Runs until all messages at the sites have been forwarded, for at most `rounds` rounds.
void BridgeSimulation::run_bridges(int rounds) {
  do {
    now_ += 1ms;
    for (SimBridge& bridge : bridges_) bridge.act(now_, true);
    for (Site& site : sites_) site.run(now_, true);
  } while (--rounds > 0 && !are_bridges_quiet());
}

bool BridgeSimulation::are_bridges_quiet() const {
  return std::ranges::all_of(bridges_, [](const SimBridge& bridge) { return bridge.is_quiet(); });
}

void BridgeSimulation::step() {
  if (story_ != nullptr) *story_ << "-- step " << outcome_.step << '\n';
  now_ += random_.below(random_.once_in(40) ? 20'000ms : 100ms);
  if (random_.once_in(25)) fail_over(random_.below(2));
  if (random_.once_in(50)) lose_session(random_.below(2));
  for (Resident& resident : clients_)
    if (random_.below(3) != 0) resident.client.act(now_, false);
  for (Site& site : sites_) site.run(now_, false);
  for (SimBridge& bridge : bridges_)
    if (random_.below(4) != 0) bridge.act(now_, false);
  for (Site& site : sites_) site.finish(now_, false);
  for (Resident& resident : clients_)
    if (random_.below(3) != 0) drain(resident.client, 1 + random_.below(8));
}

void BridgeSimulation::fail_over(std::size_t site) {
  if (story_ != nullptr) *story_ << "-- site " << site + 1 << " fails over\n";
  ++outcome_.failovers;
  for (SimBridge& bridge : bridges_) bridge.cut();
  for (Resident& resident : clients_)
    if (resident.site == site && resident.client.link() != nullptr) resident.client.fail(now_);
  sites_[site].fail_over(now_);
}

void BridgeSimulation::lose_session(std::size_t bridge) {
  if (story_ != nullptr) *story_ << "-- the session of bridge " << bridge + 1 << " is lost\n";
  ++outcome_.lost_sessions;
  bridges_[bridge].lose_session(now_);
  // The other bridge brings what was lost here before newer messages come by this one.
  run_bridges(kRoundsMax);
  if (!are_bridges_quiet()) ledger_.find("the bridges do not come to rest");
  if (bridge != 0) return;
  // Excuses messages in transit to the clients of site 1 that have no other path.
  for (const Resident& resident : clients_)
    if (resident.site == 0 && !resident.client.role().publishes)
      ledger_.loses_queue(resident.client.role().number, kOnePath);
}

void BridgeSimulation::drain(SimClient& client, std::size_t count) {
  Link* const link = client.link();
  if (link == nullptr) return;
  for (; count > 0 && !link->down.empty(); --count) {
    client.take(std::move(link->down.front()), now_);
    link->down.pop_front();
  }
  if (!link->down.empty() || !link->closed) return;
  link->left = true;
  client.lose_link(now_);
}

bool BridgeSimulation::is_quiet() const {
  return std::ranges::all_of(clients_,
                             [](const Resident& resident) { return resident.client.is_quiet(); }) &&
         are_bridges_quiet() &&
         std::ranges::all_of(sites_, [](const Site& sim_site) { return sim_site.is_quiet(); });
}

void BridgeSimulation::settle() {
  for (int i = 0; i < kRoundsMax && ledger_.findings().empty(); ++i) {
    if (is_quiet()) return;
    now_ += 10ms;
    for (Resident& resident : clients_) resident.client.act(now_, true);
    for (SimBridge& bridge : bridges_) bridge.act(now_, true);
    for (Site& site : sites_) site.run(now_, true);
    for (Resident& resident : clients_) drain(resident.client, SIZE_MAX);
  }
  if (ledger_.findings().empty()) ledger_.find("the sites do not come to rest");
}

void BridgeSimulation::check_retained() {
  for (const Site& site : sites_) {
    ledger_.check_retained(site.state());
    for (const std::string& broken : site.state().check()) ledger_.find(broken);
  }
  sites_[0].state().retained_topics().for_each([&](std::string_view topic, std::uint32_t slot) {
    if (!topic.starts_with("r/")) return;
    const MessageRef other = sites_[1].state().find_retained(topic);
    if (!other || other->payload != sites_[0].state().retained(slot)->payload)
      ledger_.find("retained messages differ: " + std::string(topic));
  });
}

}  // namespace tandemq::sim
