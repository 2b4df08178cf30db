// The part of BridgeProtocol that runs once a second: timeouts, pings and repeated subscriptions.
// Any traffic on the connection resets the timeouts for silence.
#include "base/fmt.hpp"
#include "bridge/bridge_echoes.hpp"
#include "bridge/bridge_protocol.hpp"
#include "bridge/bridge_suspects.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kConnectSilenceMax = 10s;  // The longest silence while connecting.
constexpr Milliseconds kComparingMax = 15min;     // Retained messages may never stop coming.
constexpr Milliseconds kResponseTimeout = 60s;
constexpr Milliseconds kPongOverdue = 5s;
constexpr Milliseconds kNoRoomTimeout = 60s;  // Applies while messages are still going out.
constexpr Milliseconds kBacklogQuietTime = 1s;
constexpr Milliseconds kFetchDelayMax = 45s;
constexpr Milliseconds kEchoQuietTime = 10s;
constexpr std::size_t kPingsTrackedMax = 1'000;

}  // namespace

void BridgeProtocol::tick(Instant now) {
  if (end_) return;
  now_ = now;
  check_deadlines();
  if (end_) return;
  // SUBACK may be queued behind a backlog that takes longer than the connection lasts.
  if (phase_ != Phase::serving && !early_.packets.empty()) {
    connect_local();
    forward_early();
  }
  if (was_accepted()) ping();
  if (phase_ != Phase::serving) return;
  retry_denied();
  fetch_retained();
  watch_echoes();
}

Milliseconds BridgeProtocol::keep_alive() const {
  return Seconds(limits_.keep_alive_s > 0 ? limits_.keep_alive_s : settings_.keep_alive_s);
}

// Returns how long the data ahead of the next response may need to reach the remote broker. A proxy
// that buffers takes the data at once, so TCP shows no progress while it is under way.
Milliseconds BridgeProtocol::transit_time() const {
  const std::size_t bytes =
      acks_.pings.empty() ? acks_.longest_run : acks_.pings.front().longest_run;
  return Seconds(static_cast<std::int64_t>(bytes / options_.line_rate));
}

void BridgeProtocol::check_deadlines() {
  const Milliseconds silence = now_ - received_at_;
  if (phase_ != Phase::serving) {
    // A site that responds to a later PINGREQ has left the SUBSCRIBE unanswered.
    const bool is_ignored = phase_ == Phase::joining && acks_.last_answered_ping > begun_at_ &&
                            now_ - std::max(begun_at_, message_at_) > kResponseTimeout;
    const bool is_endless =
        phase_ != Phase::joining &&
        now_ - begun_at_ > (phase_ == Phase::connecting ? kResponseTimeout : kComparingMax);
    if (silence > kConnectSilenceMax + transit_time() || is_ignored || is_endless)
      finish(End::Kind::lost, "the other site does not respond to CONNECT and SUBSCRIBE in time");
    return;
  }
  if (silence > keep_alive() * 3 / 2 + transit_time())
    return finish(End::Kind::lost, fmt::format("it has sent nothing for {} s", silence / 1s));
  // The acknowledgement may still be on its way, unless the response to a later PINGREQ has come.
  if (!is_idle() && now_ - acks_.at > kResponseTimeout && acks_.last_answered_ping > acks_.at)
    return finish(End::Kind::lost, "it does not acknowledge messages");
  // Outgoing messages may free local space. The remote broker resends only on a new connection.
  const bool goes_out = acks_.missing > 0 || now_ - acks_.at < kSilenceBeforePing;
  if (!local_full_error_.empty() && (!goes_out || now_ - local_full_at_ > kNoRoomTimeout))
    finish(End::Kind::lost, local_full_error_);
}

std::string_view BridgeProtocol::stall(Instant now) const {
  const auto is_old = [now](Instant since) { return now - since >= kStallThreshold; };
  const bool lacks_ack = !is_idle() && is_old(acks_.at);
  const bool lacks_pong = !acks_.pings.empty() && now - acks_.pings.front().at >= kPongOverdue;
  if (is_old(received_at_) && (phase_ != Phase::serving || lacks_ack || lacks_pong))
    return "the other site has stopped responding";
  // On a slow line the acknowledgement may be on its way, but not behind a later PINGRESP.
  if (lacks_ack && acks_.last_answered_ping > acks_.at)
    return "the other site responds to pings, but does not acknowledge messages";
  return {};
}

void BridgeProtocol::retry_denied() {
  if (denied_.empty() || now_ - denied_at_ < kDeniedRetryInterval) return;
  denied_at_ = now_;
  // One by one, because RabbitMQ denies the rest of a SUBSCRIBE together with its first denial.
  for (mqtt::SubscribeEntry& one : remote_subscriptions())
    if (denied_.contains(one.filter)) subscribe_remote({std::move(one)});
  for (const std::string& filter : denied_) demand_.changed |= demand_.subscribed.erase(filter) > 0;
  follow_demand();
}

// Retained QoS 1 messages join the remote queue. Fetch them only after a backlog has drained, so
// that a link that keeps failing does not lengthen that queue each time.
void BridgeProtocol::fetch_retained() {
  const bool is_calm =
      now_ - backlog_at_ >= kBacklogQuietTime || now_ - begun_at_ >= kFetchDelayMax;
  std::vector<mqtt::SubscribeEntry> due;
  for (mqtt::SubscribeEntry& one : std::exchange(stale_, {}))
    if (remote_filters_.contains(one.filter))
      (is_calm || one.qos == mqtt::QoS::at_most_once ? due : stale_).push_back(std::move(one));
  subscribe_remote(std::move(due));
}

void BridgeProtocol::watch_echoes() {
  if (is_v5() || options_.echoes == nullptr) return;
  const Instant last = std::max(message_at_, acks_.at);
  const bool is_quiet =
      is_idle() && now_ - last >= kEchoQuietTime && acks_.last_answered_ping > last;
  options_.echoes->tick(is_quiet);
  if (is_quiet) compare_.repeats.clear();  // A full remote queue has dropped these copies.
  limits_.lacks_bridge_flag = options_.echoes->is_active();
}

void BridgeProtocol::ping() {
  // Ping early after a silence, because neither TCP nor QoS 0 detects a broker that hangs. If
  // another remote node has taken over the address, the ping also ends the connection at once.
  const bool is_silent =
      (acks_.missing > 0 || checks_silence_) && now_ - received_at_ >= kSilenceBeforePing;
  const Milliseconds usual = keep_alive() / 2;
  if (now_ - pinged_at_ < (is_silent ? std::min(usual, kSilenceBeforePing) : usual)) return;
  if (is_silent) checks_silence_ = false;
  send_ping();
}

void BridgeProtocol::send_ping() {
  pinged_at_ = now_;
  acks_.run = 0;
  if (acks_.pings.size() < kPingsTrackedMax)
    acks_.pings.push_back({now_, std::exchange(acks_.longest_run, 0)});
  if (options_.suspects != nullptr) options_.suspects->record_ping();
  packets_.remote.emplace_back(mqtt::Ping{mqtt::PacketType::pingreq});
  if (early_.connected_locally) packets_.local.emplace_back(mqtt::Ping{mqtt::PacketType::pingreq});
}

}  // namespace tandemq
