#include "failover/witness/make_witness.hpp"

#include "config/config.hpp"
#include "config/text_files.hpp"
#include "failover/witness/etcd_witness.hpp"
#include "failover/witness/kubernetes_witness.hpp"
#include "outbound/kubernetes_api.hpp"

#include <utility>

namespace tandemq {

Result<std::unique_ptr<Witness>> make_witness(asio::io_context& io, const Config& config,
                                              PairSecrets secrets, Milliseconds timeout) {
  const WitnessConfig& witness = config.witness;
  if (!witness.address.empty()) {
    TRY(address, parse_witness_address(witness.address));
    if (!secrets) {
      auto read = read_secrets(config.replication.secret_file);
      if (!read) return failure("replication.secret_file: " + read.error().text);
      secrets = [all = std::move(*read)] { return all; };
    }
    return make_link_witness(io, std::move(*address), std::move(secrets), timeout);
  }
  if (!witness.kubernetes_lease.empty()) {
    const TRY(access, kubernetes_access_of(config.kubernetes));
    return make_kubernetes_witness(io, *access, witness.kubernetes_lease, timeout);
  }
  if (witness.etcd.empty()) return std::unique_ptr<Witness>();
  EtcdWitnessConfig etcd;
  etcd.timeout = timeout;
  etcd.urls = witness.etcd;
  etcd.cluster = config.cluster_id;
  etcd.user = witness.etcd_user;
  etcd.ca = witness.etcd_ca;
  etcd.cert = witness.etcd_cert;
  etcd.key = witness.etcd_key;
  if (!witness.etcd_password_file.empty()) {
    auto password = read_first_line(witness.etcd_password_file);
    if (!password) return failure("witness.etcd_password_file: " + password.error().text);
    etcd.password = std::move(*password);
  }
  return make_etcd_witness(io, etcd);
}

}  // namespace tandemq
