#include "tests/sim/plan.hpp"

#include "storage/state/session.hpp"

#include <array>
#include <set>
#include <string>
#include <utility>

namespace tandemq::sim {
namespace {

Config config_for(SeededRandom& random) {
  Config config;
  config.mqtt.sys_interval = 0s;
  config.mqtt.will_grace = 0s;  // The ledger asks for each will that fell due.
  config.mqtt.queue_qos0 = random.once_in(3);
  config.limits.max_inflight = static_cast<std::uint16_t>(1 + random.below(8));
  config.limits.receive_maximum = static_cast<std::uint16_t>(1 + random.below(8));
  if (random.once_in(2)) config.memory.message_cache_bytes = random.below(1'500);
  if (random.once_in(2)) config.store.log_keep_bytes = random.below(8'000);
  return config;
}

Role role(std::string id, std::size_t number, SeededRandom& random) {
  Role role;
  role.id = std::move(id);
  role.number = number;
  role.expiry_s = kNeverExpires;
  if (random.once_in(3)) role.version = mqtt::Version::v311;
  if (random.once_in(3)) role.receive_maximum = 1 + random.below(6);
  return role;
}

Role publisher(std::size_t number, SeededRandom& random) {
  Role made = role("publisher" + std::to_string(number), number, random);
  made.publishes = true;
  made.durable = !random.once_in(4);
  if (random.once_in(2)) {
    const bool delays = made.version == mqtt::Version::v5 && random.once_in(2);
    made.will_delay_s = delays ? 1 + random.below(5) : 0;
  }
  return made;
}

Role subscriber(std::size_t number, SeededRandom& random) {
  constexpr std::array<const char*, 8> kFilters = {"t/#", "t/0", "t/+", "+/1",
                                                   "r/#", "w/#", "#",   "+/0/+"};
  Role made = role("subscriber" + std::to_string(number), number, random);
  if (random.once_in(2)) made.qos = mqtt::QoS::at_least_once;
  std::set<std::string> filters;
  for (std::uint32_t i = random.below(3) + 1; i > 0; --i)
    filters.insert(kFilters[random.below(kFilters.size())]);
  made.filters.assign(filters.begin(), filters.end());
  switch (random.below(5)) {
    case 0:
      made.fickle = true;
      break;
    case 1:
      made.version = mqtt::Version::v5;  // In 3.1.1 a clean session also ends clean.
      made.cleans = true;
      break;
    case 2:
      made.version = mqtt::Version::v5;
      made.expiry_s = 2 + random.below(12);
      break;
    default:
      break;
  }
  return made;
}

}  // namespace

Plan plan_for(SeededRandom& random) {
  Plan plan;
  plan.config = config_for(random);
  plan.steps = 60 + static_cast<int>(random.below(200));
  plan.writer_lag = 1ms + random.below(random.once_in(4) ? 400ms : 40ms);
  plan.step_max = 1ms + random.below(150ms);
  std::size_t number = 0;
  for (std::uint32_t i = random.below(2) + 1; i > 0; --i)
    plan.roles.push_back(publisher(number++, random));
  for (std::uint32_t i = random.below(3) + 1; i > 0; --i)
    plan.roles.push_back(subscriber(number++, random));
  // Not drawn, so that the other runs stay as they were.
  if (plan.steps % 7 == 0) plan.roles.back().qos = mqtt::QoS::at_most_once;
  if (random.once_in(2)) {
    Role passing = subscriber(number++, random);
    passing.durable = passing.cleans = false;
    if (plan.steps % 3 == 0) passing.qos = mqtt::QoS::at_most_once;
    plan.roles.push_back(std::move(passing));
  }
  const std::uint32_t members = random.once_in(3) ? 1 + random.below(3) : 0;
  for (std::uint32_t i = 0; i < members; ++i) {
    Role member = role("member" + std::to_string(number), number, random);
    ++number;
    member.shares = true;
    member.filters = {"$share/group/s/#"};
    plan.roles.push_back(std::move(member));
  }
  return plan;
}

}  // namespace tandemq::sim
