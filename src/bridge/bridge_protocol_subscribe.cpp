// The part of BridgeProtocol that builds SUBSCRIBE and UNSUBSCRIBE packets for the remote broker,
// within the limits of that broker.
#include "base/fmt.hpp"
#include "bridge/bridge_protocol.hpp"
#include "mqtt/encode.hpp"
#include "mqtt/via.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace tandemq {
namespace {

using mqtt::PropertyId;
using mqtt::QoS;

constexpr std::size_t kFiltersPerPacket = 8;  // The limit of AWS IoT.
// The bytes of the fixed header, the packet id and a Subscription Identifier.
constexpr std::size_t kSubscribeHeadMax = 12;

std::size_t entry_size(std::string_view filter) {
  return 2 + filter.size() + 1;
}

// Divides the items into batches, each of which fits into one packet of `size_max` bytes.
template <class Item, class FilterOf>
std::vector<std::vector<Item>> in_packets(std::vector<Item> items, FilterOf filter_of,
                                          std::size_t size_max) {
  std::vector<std::vector<Item>> batches;
  std::size_t size = 0;
  for (Item& item : items) {
    const std::size_t more = entry_size(std::invoke(filter_of, item));
    if (batches.empty() || batches.back().size() == kFiltersPerPacket || size + more > size_max) {
      batches.emplace_back();
      size = kSubscribeHeadMax;
    }
    size += more;
    batches.back().push_back(std::move(item));
  }
  return batches;
}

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

bool BridgeProtocol::fits(const mqtt::Packet& packet) const {
  return mqtt::encoded_size(packet, options_.dialect.version) <= limits_.packet_size_max;
}

std::string_view BridgeProtocol::filter_error(std::string_view filter) const {
  if (!limits_.wildcards && has_wildcard(filter))
    return "it supports no wildcards, so give each topic a line of its own";
  if (!limits_.shared_subscriptions && is_shared(filter))
    return "it supports no shared subscriptions";
  if (kSubscribeHeadMax + entry_size(filter) > limits_.packet_size_max)
    return "the filter exceeds its maximum packet size";
  return {};
}

void BridgeProtocol::unsubscribe_remote(std::vector<std::string> filters) {
  std::erase_if(filters, [this](const auto& filter) { return !filter_error(filter).empty(); });
  auto batches = in_packets(std::move(filters), std::identity(), limits_.packet_size_max);
  for (auto& batch : batches)
    packets_.remote.emplace_back(mqtt::Unsubscribe{free_packet_id(), {}, std::move(batch)});
}

// Gives overlapping filters the same QoS and an identifier each, for BridgeCopies.
void BridgeProtocol::subscribe_remote(std::vector<mqtt::SubscribeEntry> wanted, bool on_demand) {
  std::vector<mqtt::SubscribeEntry> others;
  for (mqtt::SubscribeEntry& one : wanted) {
    if (const std::string_view error = filter_error(one.filter); !error.empty()) {
      deny(one.filter, error);
      continue;
    }
    if (is_shared(one.filter)) one.no_local = false;  // [MQTT-3.8.3-4]
    const BridgeLineIndex::Overlap overlap = incoming_.overlap_of(one.filter);
    const bool overlaps = overlap.lines > 1;
    if (overlaps && limits_.subscription_ids)
      one.qos = std::max(one.qos, static_cast<QoS>(overlap.qos_max));
    one.qos = std::min(one.qos, static_cast<QoS>(limits_.subscription_qos_max));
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
  auto batches =
      in_packets(std::move(wanted), &mqtt::SubscribeEntry::filter, limits_.packet_size_max);
  for (auto& batch : batches) {
    mqtt::Subscribe packet{free_packet_id(), {}, batch};
    if (identifier != 0) packet.properties.add(PropertyId::subscription_identifier, identifier);
    if (phase_ == Phase::comparing && keeps_retain_flag()) fetch_with_qos0(packet);
    if (!fits(packet)) packet.entries = batch;  // The retained messages then count as new ones.
    pending_subscribes_[packet.packet_id] = std::move(batch);
    packets_.remote.emplace_back(std::move(packet));
  }
}

}  // namespace tandemq
