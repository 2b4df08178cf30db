// The part of BridgeProtocol that builds SUBSCRIBE and UNSUBSCRIBE packets for the remote broker,
// within the limits of that broker.
#include "base/fmt.hpp"
#include "bridge/bridge_protocol.hpp"
#include "mqtt/via.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

using mqtt::PropertyId;
using mqtt::QoS;

constexpr std::size_t kFiltersPerPacket = 8;  // The limit of AWS IoT.

// Makes a SUBSCRIBE with one entry request its retained messages with QoS 0, which tells them from
// new ones and needs no acknowledgements. A second entry restores the QoS within the same packet,
// so no failure can leave the QoS 0 subscription behind.
void fetch_with_qos0(mqtt::Subscribe& packet) {
  mqtt::SubscribeEntry lasting = packet.entries.front();
  if (lasting.retain_handling != 0 || lasting.qos == QoS::at_most_once) return;
  packet.entries.front().qos = QoS::at_most_once;
  lasting.retain_handling = 1;
  packet.entries.push_back(std::move(lasting));
}

}  // namespace

void BridgeProtocol::unsubscribe_remote(const std::vector<std::string>& filters) {
  for (std::size_t i = 0; i < filters.size(); i += kFiltersPerPacket) {
    mqtt::Unsubscribe packet;
    packet.packet_id = free_packet_id();
    for (std::size_t k = i; k < std::min(filters.size(), i + kFiltersPerPacket); ++k)
      packet.filters.push_back(filters[k]);
    packets_.remote.emplace_back(std::move(packet));
  }
}

// Gives overlapping filters the same QoS and an identifier each, for BridgeCopies.
void BridgeProtocol::subscribe_remote(std::vector<mqtt::SubscribeEntry> wanted, bool on_demand) {
  std::vector<mqtt::SubscribeEntry> others;
  for (mqtt::SubscribeEntry& one : wanted) {
    const BridgeLineIndex::Overlap overlap = incoming_.overlap_of(one.filter);
    const bool overlaps = overlap.lines > 1;
    if (overlaps && limits_.subscription_ids)
      one.qos = std::max(one.qos, static_cast<QoS>(overlap.qos_max));
    if (overlaps && !on_demand && limits_.subscription_ids) {
      send_subscribe({one}, BridgeCopies::identifier_of(one.filter));
      continue;
    }
    if (overlaps && !on_demand)
      warnings_.push_back(
          fmt::format("'{}' overlaps another line, and the other site has no Subscription "
                      "Identifiers: it may send a message once for each line",
                      one.filter));
    others.push_back(std::move(one));
  }
  send_subscribe(std::move(others),
                 on_demand && limits_.subscription_ids ? mqtt::kDemandIdentifier : 0);
}

void BridgeProtocol::send_subscribe(std::vector<mqtt::SubscribeEntry> wanted,
                                    std::uint32_t identifier) {
  for (std::size_t i = 0; i < wanted.size(); i += kFiltersPerPacket) {
    mqtt::Subscribe packet;
    packet.packet_id = free_packet_id();
    if (identifier != 0) packet.properties.add(PropertyId::subscription_identifier, identifier);
    const std::size_t end = std::min(wanted.size(), i + kFiltersPerPacket);
    for (std::size_t k = i; k < end; ++k) {
      pending_subscribes_[packet.packet_id].push_back(wanted[k]);
      packet.entries.push_back(std::move(wanted[k]));
    }
    if (phase_ == Phase::comparing && keeps_retain_flag()) fetch_with_qos0(packet);
    packets_.remote.emplace_back(std::move(packet));
  }
}

}  // namespace tandemq
