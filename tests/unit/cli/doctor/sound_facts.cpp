#include "tests/unit/cli/doctor/sound_facts.hpp"

#include "tests/tidy/source.hpp"

#include <algorithm>

namespace tandemq::tests {

using namespace doctor;

Facts sound_facts() {
  Config config;
  config.failover.heartbeat_listen = "192.0.2.1:7400";
  config.failover.heartbeat_peer = "192.0.2.2:7400";
  config.failover.vip_role_file = "/run/tandemq/role";
  config.failover.vip_claim_file = "/run/tandemq/claim";
  config.failover.vip_address = "192.0.2.10/24";
  config.replication.listen = "192.0.2.1:7400";
  config.replication.peer = "192.0.2.2:7400";
  config.replication.secret_file = "/etc/tandemq/secret";
  Facts facts;
  facts.config = config;
  facts.version = facts.own_version = facts.peer_version = "1.0";
  facts.is_primary = true;
  facts.failover_role = "paired";
  facts.phase = "streaming";
  facts.in_sync = true;
  facts.takeover.state = "ready";
  facts.max_open_files = 1'048'576;
  facts.net_raw = true;
  facts.vip_assigned = true;
  facts.peer_connected = true;
  facts.clock_offset = 3ms;
  facts.peer_vip_assigned = false;
  facts.data_dir_exists = true;
  facts.disk_free_bytes = 100ULL << 30U;
  facts.kernel = {4'096, 1'000, 262'144, 1};
  facts.secret.exists = true;
  facts.role_directory.exists = true;
  facts.claim_directory.exists = true;
  facts.keepalived_runs = true;
  facts.keepalived_path = "/etc/keepalived/keepalived.conf";
  facts.keepalived = read_keepalived_file(tidy::read_file("etc/keepalived.conf.a"));
  return facts;
}

bool found(const Facts& facts, std::string_view check, Diagnosis::Level level,
           std::string_view words) {
  const auto diagnoses = run_checks(facts);
  return std::any_of(diagnoses.begin(), diagnoses.end(), [&](const Diagnosis& diagnosis) {
    return diagnosis.check == check && diagnosis.level == level &&
           diagnosis.text.find(words) != std::string::npos;
  });
}

}  // namespace tandemq::tests
