// BridgeProtocol once a second: deadlines, pings, and subscriptions that are made again. No
// deadline expires while bytes cross the line.
#include "bridge/bridge_echoes.hpp"
#include "bridge/bridge_protocol.hpp"
#include "bridge/bridge_suspects.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::int64_t kGreetingMax_ms = 10'000;    // The longest silence while connecting.
constexpr std::int64_t kComparingMax_ms = 900'000;  // Retained messages may never stop coming.
constexpr std::int64_t kAnswerMax_ms = 60'000;
constexpr std::int64_t kPongOverdue_ms = 5'000;
constexpr std::int64_t kNoRoom_ms = 60'000;  // As long as messages go out meanwhile.
constexpr std::int64_t kBacklogOver_ms = 1'000;
constexpr std::int64_t kFetchAnyway_ms = 45'000;
constexpr std::int64_t kEchoesOver_ms = 10'000;
constexpr std::size_t kPingsNoted = 1'000;

}  // namespace

void BridgeProtocol::tick(Instant now) {
  if (end_) return;
  now_ = now;
  check_deadlines();
  if (end_) return;
  // SUBACK may stand behind a backlog that takes longer than the connection lasts.
  if (phase_ != Phase::serving && !early_.packets.empty()) {
    connect_here();
    forward_early();
  }
  if (phase_ == Phase::joining || phase_ == Phase::serving) ping();
  if (phase_ != Phase::serving) return;
  ask_again();
  fetch_retained();
  watch_echoes();
}

void BridgeProtocol::check_deadlines() {
  const std::int64_t silent_ms = ms_between(heard_at_, now_);
  if (phase_ != Phase::serving) {
    // A site that responds to a later PINGREQ has left the SUBSCRIBE unanswered.
    const bool is_ignored = phase_ == Phase::joining && answers_.answered_ping > begun_at_ &&
                            ms_between(std::max(begun_at_, message_at_), now_) > kAnswerMax_ms;
    const bool is_endless = phase_ != Phase::joining &&
                            ms_between(begun_at_, now_) >
                                (phase_ == Phase::greeting ? kAnswerMax_ms : kComparingMax_ms);
    if (silent_ms > kGreetingMax_ms || is_ignored || is_endless)
      finish(End::Kind::lost, "it does not answer CONNECT and SUBSCRIBE in time");
    return;
  }
  const std::int64_t keep_alive_ms = limits_.keep_alive_s * 1'000LL;
  if (keep_alive_ms > 0 && silent_ms > keep_alive_ms * 3 / 2)
    return finish(End::Kind::lost,
                  "it has said nothing for " + std::to_string(silent_ms / 1'000) + " s");
  // The acknowledgement may still be on its way, unless the response to a later PINGREQ has come.
  if (!is_idle() && ms_between(answers_.at, now_) > kAnswerMax_ms &&
      (answers_.answered_ping > answers_.at || silent_ms > kAnswerMax_ms))
    return finish(End::Kind::lost, "it does not acknowledge messages");
  // Outgoing messages may free room here. The site repeats a message only on a new connection.
  const bool goes_out = answers_.missing > 0 || ms_between(answers_.at, now_) < kSilence_ms;
  if (!no_room_here_.empty() && (!goes_out || ms_between(no_room_at_, now_) > kNoRoom_ms))
    finish(End::Kind::lost, no_room_here_);
}

std::string_view BridgeProtocol::stall(Instant now) const {
  const auto is_old = [now](Instant since) { return ms_between(since, now) >= kStall_ms; };
  const bool lacks_ack = !is_idle() && is_old(answers_.at);
  const bool lacks_pong =
      !answers_.pings.empty() && ms_between(answers_.pings.front(), now) >= kPongOverdue_ms;
  if (is_old(heard_at_) && (phase_ != Phase::serving || lacks_ack || lacks_pong))
    return "the other site has stopped responding";
  // On a slow line the acknowledgement may be on its way, but not behind a later PINGRESP.
  if (lacks_ack && answers_.answered_ping > answers_.at)
    return "the other site responds to pings, but does not acknowledge messages";
  return {};
}

void BridgeProtocol::ask_again() {
  if (denied_.empty() || ms_between(denied_at_, now_) < kDeniedAgain_ms) return;
  denied_at_ = now_;
  // One by one, because RabbitMQ denies the rest of a SUBSCRIBE together with its first denial.
  for (mqtt::SubscribeEntry& one : subscriptions_there())
    if (denied_.contains(one.filter)) ask_for({std::move(one)});
  for (const std::string& filter : denied_) demand_.changed |= demand_.subscribed.erase(filter) > 0;
  follow_demand();
}

// Retained messages of QoS 1 join the queue at the other site. They wait for the end of a backlog,
// so that a link that is cut again and again does not lengthen that queue each time.
void BridgeProtocol::fetch_retained() {
  const bool is_calm = ms_between(backlog_at_, now_) >= kBacklogOver_ms ||
                       ms_between(begun_at_, now_) >= kFetchAnyway_ms;
  std::vector<mqtt::SubscribeEntry> due;
  for (mqtt::SubscribeEntry& one : std::exchange(stale_, {}))
    if (held_there_.contains(one.filter))
      (is_calm || one.qos == mqtt::QoS::at_most_once ? due : stale_).push_back(std::move(one));
  ask_for(std::move(due));
}

void BridgeProtocol::watch_echoes() {
  if (is_v5() || greeting_.echoes == nullptr) return;
  const Instant last = std::max(message_at_, answers_.at);
  greeting_.echoes->tick(is_idle() && ms_between(last, now_) >= kEchoesOver_ms &&
                         answers_.answered_ping > last);
  limits_.lacks_bridge_flag = greeting_.echoes->is_active();
}

void BridgeProtocol::ping() {
  // If another node of that site has its address now, this ends the connection at once.
  // Neither TCP nor QoS 0 notices a broker that hangs.
  const bool is_silent =
      (answers_.missing > 0 || checks_silence_) && ms_between(heard_at_, now_) >= kSilence_ms;
  const std::int64_t usual_ms =
      (limits_.keep_alive_s > 0 ? limits_.keep_alive_s : settings_.keep_alive_s) * 500LL;
  if (ms_between(pinged_at_, now_) < (is_silent ? std::min(usual_ms, kSilence_ms) : usual_ms))
    return;
  pinged_at_ = now_;
  if (is_silent) checks_silence_ = false;
  if (answers_.pings.size() < kPingsNoted) answers_.pings.push_back(now_);
  if (greeting_.suspects != nullptr) greeting_.suspects->note_ping();
  packets_.there.emplace_back(mqtt::Ping{mqtt::PacketType::pingreq});
  if (early_.connected_here) packets_.here.emplace_back(mqtt::Ping{mqtt::PacketType::pingreq});
}

}  // namespace tandemq
