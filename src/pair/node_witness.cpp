#include "pair/node_witness.hpp"

#include "config/files.hpp"
#include "failover/etcd_witness.hpp"

#include <string>
#include <utility>

namespace tandemq {

Result<std::unique_ptr<Witness>> make_witness(asio::io_context& io, const Config& config) {
  const WitnessConfig& witness = config.witness;
  if (witness.etcd.empty()) return std::unique_ptr<Witness>();
  EtcdWitnessConfig etcd;
  etcd.urls = witness.etcd;
  etcd.cluster = config.cluster_id;
  etcd.user = witness.user;
  etcd.ca = witness.ca;
  etcd.cert = witness.cert;
  etcd.key = witness.key;
  if (!witness.password_file.empty()) {
    auto password = read_first_line(witness.password_file);
    if (!password) return failure("witness.etcd_password_file: " + password.error().text);
    etcd.password = std::move(*password);
  }
  auto made = make_etcd_witness(io, etcd);
  if (!made) return failure("witness.etcd: " + made.error().text);
  return made;
}

WitnessStatus witness_status(const failover::WitnessDialogue& dialogue, Instant now) {
  WitnessStatus status;
  status.answers = dialogue.answered_at().ms > 0 && dialogue.trouble().empty();
  status.takes_writes = !dialogue.full();
  if (dialogue.answered_at().ms > 0) status.age_ms = ms_between(dialogue.answered_at(), now);
  status.trouble = dialogue.concern();
  status.record = dialogue.entry().record;
  return status;
}

}  // namespace tandemq
