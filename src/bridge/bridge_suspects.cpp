#include "bridge/bridge_suspects.hpp"

#include "bridge/bridge_topics.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr int kStrikesMax = 3;
// The probe messages that precede a suspect, by its strikes. The suspect first goes alone, because
// a probe may use up a small quota. Its last attempt lies between two rows of probes, so that the
// end of a fault cannot be mistaken for proof against the message.
constexpr std::array<int, kStrikesMax + 1> kProbesByStrikes = {0, 0, 3, 3};
constexpr int kDiscreetSearches = 3;  // The searches that use only the first probe topic.
constexpr Milliseconds kBanTime = 60s;
constexpr std::size_t kBannedTopicsMax = 100;
// A message within these measures is ordinary, and never a reason to hold back others.
constexpr std::array<std::size_t, 4> kOrdinaryShape = {0, 16, 256, 4'096};

template <class Measures>
void raise_to(Measures& maxima, const Measures& other) {
  for (std::size_t i = 0; i < maxima.size(); ++i) maxima[i] = std::max(maxima[i], other[i]);
}

}  // namespace

BridgeSuspects::BridgeSuspects(std::uint16_t window_max)
    : window_max_(window_max), window_(window_max), accepted_(kOrdinaryShape) {}

BridgeSuspects::Shape BridgeSuspects::shape_of(const mqtt::Publish& packet) {
  return {has_doubtful_character(packet.topic) ? 1U : 0U,
          1 + static_cast<std::size_t>(std::ranges::count(packet.topic, '/')), packet.topic.size(),
          packet.payload.size()};
}

bool BridgeSuspects::may_need_qos1(const mqtt::Publish& packet, bool may_lack_qos2) const {
  return may_lack_qos2 && !has_accepted_qos2_ && packet.qos == mqtt::QoS::exactly_once;
}

int BridgeSuspects::probes_before(const mqtt::Publish& packet, bool may_lack_qos2) const {
  if (!packet.dup || packet.packet_id != suspect_id_) return 0;
  if (message_blamed_ || may_need_qos1(packet, may_lack_qos2)) return 0;
  return kProbesByStrikes[static_cast<std::size_t>(strikes_)];
}

bool BridgeSuspects::record_failed_probe(std::size_t topics) {
  // Subscribers can see the later topics, so a short fault must not lead to them.
  if (failed_searches_ >= kDiscreetSearches && ++probe_topic_ < topics) {
    strikes_ = kStrikesMax - 1;
    window_ = 1;
    return true;
  }
  // The broker takes nothing, so neither the message, its QoS nor the window was the cause.
  ++failed_searches_;
  probe_topic_ = 0;
  strikes_ = 0;
  lowered_id_ = 0;
  window_ = window_max_;
  return false;
}

std::string_view BridgeSuspects::check(const mqtt::Publish& packet, Instant now,
                                       bool may_lack_qos2) {
  if (strikes_ == kStrikesMax && packet.dup && packet.packet_id == suspect_id_) {
    if (may_need_qos1(packet, may_lack_qos2)) {
      lowered_id_ = packet.packet_id;
      strikes_ = 0;
      return {};
    }
    if (lowered_id_ == packet.packet_id) lowered_id_ = 0;  // Its QoS was not the cause.
    blame_message(packet, now);
    return "the other site closes the connection each time it receives this message";
  }
  const auto applies = [&](const Bans& bans) {
    for (std::size_t i = 0; i < bans.size(); ++i)
      if (now < bans[i].until && shape_of(packet)[i] >= bans[i].from) return true;
    return false;
  };
  const auto topic = banned_topics_.find(packet.topic);
  if (applies(bans_) || (packet.qos == mqtt::QoS::at_most_once && applies(qos0_bans_)) ||
      (topic != banned_topics_.end() && now < topic->second))
    return "the other site has just closed the connection because of a similar message";
  return {};
}

void BridgeSuspects::blame_message(const mqtt::Publish& packet, Instant now) {
  strikes_ = 0;
  if (ban(bans_, shape_of(packet), now) || !topic_blamed_) return;
  std::erase_if(banned_topics_, [now](const auto& one) { return one.second <= now; });
  if (banned_topics_.size() < kBannedTopicsMax) banned_topics_[packet.topic] = now + kBanTime;
}

bool BridgeSuspects::ban(Bans& bans, const Shape& shape, Instant now) const {
  for (std::size_t i = 0; i < shape.size(); ++i) {
    if (shape[i] <= accepted_[i]) continue;
    // A second culprit below a ban shows that the limit is unknown: send only proven sizes.
    bans[i] = {now < bans[i].until ? accepted_[i] + 1 : shape[i], now + kBanTime};
    return true;
  }
  return false;
}

void BridgeSuspects::record_sent(const mqtt::Publish& packet) {
  const Shape shape = shape_of(packet);
  raise_to(sent_, shape);
  if (packet.qos == mqtt::QoS::at_most_once) return raise_to(sent_qos0_, shape);
  if (!fence_) fence_ = Fence{packet.packet_id, sent_};
}

void BridgeSuspects::record_ping() {
  if (!fence_) fence_ = Fence{0, sent_};
}

void BridgeSuspects::record_response(std::uint16_t packet_id) {
  if (packet_id == suspect_id_) strikes_ = failed_searches_ = 0;
  if (!fence_ || fence_->packet_id != packet_id) return;
  raise_to(accepted_, fence_->sent);
  fence_.reset();
}

bool BridgeSuspects::record_end(const BridgeProtocol::End& end, bool was_stable, Instant now) {
  using enum mqtt::ReasonCode;
  topic_blamed_ = end.reason_code == topic_name_invalid || end.reason_code == not_authorized;
  const bool blamed = topic_blamed_ || end.reason_code == packet_too_large ||
                      end.reason_code == malformed_packet ||
                      end.reason_code == payload_format_invalid;
  const bool unexplained = end.reason_code == success || end.reason_code == unspecified_error ||
                           end.reason_code == protocol_error ||
                           end.reason_code == receive_maximum_exceeded;
  const bool suspicious =
      end.closed_by_remote && (blamed || unexplained) && end.server_reference.empty();
  const Shape qos0 = std::exchange(sent_qos0_, {});
  sent_ = {};
  fence_.reset();
  if (was_stable) window_ = window_max_;
  // Missing rights may be those of the login, and may return.
  message_blamed_ = blamed && end.reason_code != not_authorized && !end.probe_failed;
  if (end.probe_failed) return record_failed_probe(end.probe_topics);

  // QoS 0 is not repeated, so there is no second chance to test it.
  const bool banned_qos0 = suspicious && ban(qos0_bans_, qos0, now);
  if (banned_qos0 || !end.stuck) {
    strikes_ = 0;
  } else if (window_ > 1) {
    strikes_ = 0;
    window_ = blamed ? std::uint16_t{1} : static_cast<std::uint16_t>(window_ / 2);
  } else if (end.over_quota || end.went_silent) {
    strikes_ = 0;
  } else {
    const bool same = end.sole_unacknowledged_id != 0 && end.sole_unacknowledged_id == suspect_id_;
    strikes_ = same ? std::min(strikes_ + 1, kStrikesMax) : 1;
    suspect_id_ = end.sole_unacknowledged_id;
    if (strikes_ == kStrikesMax) window_ = window_max_;  // The window was not the cause.
  }
  return banned_qos0 || (suspicious && end.unacknowledged > 0);
}

void BridgeSuspects::widen_window() {
  window_ = static_cast<std::uint16_t>(std::min<int>(window_max_, window_ * 4));
}

}  // namespace tandemq
