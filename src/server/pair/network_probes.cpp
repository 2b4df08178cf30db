#include "server/pair/network_probes.hpp"

#include "server/pair/pair_service.hpp"

#include <algorithm>
#include <string>

namespace tandemq {
namespace {

// The gateways are pinged at least this often within heartbeat.timeout_ms.
constexpr std::uint32_t kPingIntervalDivisor = 8;
// Added to replication.timeout_ms, so that a dead peer is not mistaken for a blocked path.
constexpr Milliseconds kSecondPathSilence = 3s;

}  // namespace

Result<void> NetworkProbes::start(Milliseconds silent_after) {
  const Config& config = node_.config();
  if (!config.failover.heartbeat_listen.empty())
    if (auto opened = open_second_path(); !opened) return opened;
  if (config.failover.gateways.empty()) return {};
  const Milliseconds interval =
      std::min(config.replication.heartbeat_interval, silent_after / kPingIntervalDivisor);
  gateways_ = std::make_unique<GatewayProbe>(
      node_.io,
      GatewayProbe::Config{config.failover.gateways, interval,
                           controller_.settings().takeover_gap(), node_.incarnation},
      GatewayProbe::Callbacks{[this] { return node_.clock.now(); },
                              [this](const std::string& text) { node_.log->warn("{}", text); }});
  return gateways_->start();
}

Result<void> NetworkProbes::open_second_path() {
  const Config& config = node_.config();
  const Heartbeat::Identity us{cluster_number_of(config.cluster_id), term_number_of(config.node_id),
                               node_.incarnation};
  second_path_ = std::make_unique<HeartbeatSocket>(
      node_.io,
      HeartbeatSocket::Config{config.failover.heartbeat_listen, config.failover.heartbeat_peer,
                              config.replication.heartbeat_interval},
      Heartbeat(node_.settings.secrets.front(), us),
      HeartbeatSocket::Callbacks{[this] { return node_.clock.now(); },
                                 [this] { return controller_.own_beat(); },
                                 [this] { on_heartbeat(); },
                                 [this](const std::string& text) { node_.log->warn("{}", text); }});
  second_path_->heartbeat().set_secrets(node_.settings.secrets);
  return second_path_->start();
}

// If the primary asks this node to record that it is outdated, the response is sent only
// afterwards.
void NetworkProbes::on_heartbeat() {
  const bool noted = controller_.must_record_outdated() && pair_.links().receiver().mark_outdated();
  if (noted) second_path_->heartbeat().confirm_outdated();
  pair_.poll();
  if (noted) second_path_->send();
}

void NetworkProbes::stop() {
  if (second_path_) second_path_->stop();
  if (gateways_) gateways_->stop();
}

void NetworkProbes::reload() {
  if (second_path_) second_path_->heartbeat().set_secrets(node_.settings.secrets);
}

void NetworkProbes::announce() {
  if (second_path_) second_path_->send_if_changed();
}

void NetworkProbes::add_to(failover::PairView& view) const {
  if (second_path_) view.heartbeat = &second_path_->heartbeat();
  if (gateways_) view.gateway = &gateways_->record();
}

void NetworkProbes::add_to(FailoverStatus& status) const {
  const Instant now = node_.clock.now();
  status.has_second_path = second_path_ != nullptr;
  if (second_path_ && second_path_->heartbeat().peer() != nullptr)
    status.second_path_age = now - second_path_->heartbeat().received_at();
  const FailoverConfig& config = node_.config().failover;
  if (second_path_ && now - second_path_->heartbeat().round_trip_at() >=
                          kSecondPathSilence + node_.config().replication.timeout)
    status.silent_path = config.heartbeat_listen + " to " + config.heartbeat_peer;
  if (!gateways_) return;
  status.gateway_reachable = gateways_->responds();
  const GatewayRecord& record = gateways_->record();
  if (!record.since().is_never()) status.gateway_age = now - record.responded_at();
}

}  // namespace tandemq
