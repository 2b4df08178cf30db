// The part of BridgeProtocol between CONNACK and forwarding: it subscribes on both brokers.
#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "bridge/bridge_echoes.hpp"
#include "bridge/bridge_protocol.hpp"
#include "bridge/bridge_suspects.hpp"
#include "bridge/bridge_topics.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace tandemq {
namespace {

using mqtt::QoS;

constexpr std::size_t kDemandedAtOnce = 1'000;  // The most filters that await a SUBACK.
constexpr std::size_t kDeniedLogged = 20;       // The most denied filters that are logged.
// The memory of an element of a std::set or std::map, without its text.
constexpr std::size_t kNodeBytes = 96;

// Returns the bytes of memory that the packet takes, roughly.
std::size_t memory_of(const mqtt::Publish& packet) {
  return sizeof(mqtt::Packet) + packet.topic.size() + packet.payload.size() +
         properties_size(packet.properties) +
         packet.properties.list().capacity() * sizeof(mqtt::Property);
}

// Returns false if one of the lines has QoS 2, or also goes out.
bool may_come_twice(const BridgeLineIndex::Overlap& lines) {
  return lines.qos_max < 2 && !lines.has_outgoing;
}

std::map<std::string, QoS> qos_by_filter(const std::vector<mqtt::SubscribeEntry>& entries) {
  std::map<std::string, QoS> all;
  for (const mqtt::SubscribeEntry& entry : entries) all.emplace(entry.filter, entry.qos);
  return all;
}

std::string remote_mark(const BridgeSettings& settings, std::string_view filter) {
  return fmt::format("{}/there/{}", client_of(settings), filter);
}

std::string local_mark(const BridgeSettings& settings, std::string_view filter) {
  return fmt::format("{}/here/{}", client_of(settings), filter);
}

}  // namespace

std::vector<std::string> marked_remote_filters(const BridgeSettings& settings,
                                               const BridgeSession& session) {
  const std::string mark = remote_mark(settings, "");
  std::vector<std::string> filters;
  for (const std::string& one : session.filters)
    if (one.starts_with(mark)) filters.push_back(one.substr(mark.size()));
  return filters;
}

// ---------------------------------------------------------------- retained messages of both sides

// Fetches the remote retained messages. Mosquitto and tandemq send them all before they respond to
// a later PINGREQ.
void BridgeProtocol::compare() {
  const auto all = qos_by_filter(remote_subscriptions());
  // The other site may have lost retained messages that it was sent.
  const bool again = has_lost_session_;
  for (const BridgeTopic& row : settings_.topics) {
    if (!goes_out(row) || !limits_.retains || !options_.wants_retained) continue;
    const std::string filter = row.remote_prefix + row.filter;
    const bool comes =
        row.direction == BridgeDirection::both && all.contains(filter) && !denied_.contains(filter);
    const bool was_sent =
        session_.filters.contains(local_mark(settings_, row.local_prefix + row.filter));
    // MQTT 3 cannot subscribe without getting retained messages, which must not replace ours.
    if (comes && !is_v5() && session_present_ && !has_remote_subscription(filter))
      compare_.fetched.insert(filter);
    if (was_sent ? !again : !comes) continue;
    compare_.request.filters.push_back(row.local_prefix + row.filter);
    if (comes) compare_.fetched.insert(filter);
  }
  if (compare_.request.filters.empty() && compare_.fetched.empty()) return join();
  phase_ = Phase::comparing;
  subscribe_for_comparison();
  await_page();
}

// Gives every line its subscription at once, so that the remote broker queues messages even if the
// connection ends during the comparison.
void BridgeProtocol::subscribe_for_comparison() {
  std::vector<mqtt::SubscribeEntry> others;
  for (mqtt::SubscribeEntry& entry : remote_subscriptions()) {
    if (compare_.fetched.contains(entry.filter)) {
      compare_.subscribed.insert(entry.filter);
      entry.retain_handling = 0;
      subscribe_remote({std::move(entry)});
    } else if (!has_remote_subscription(entry.filter) && !denied_.contains(entry.filter)) {
      // Other retained messages could hold up the fetched ones, so MQTT 5 requests them later.
      if (!is_v5()) compare_.subscribed.insert(entry.filter);
      entry.retain_handling = 2;
      others.push_back(std::move(entry));
    }
  }
  subscribe_remote(std::move(others));
}

void BridgeProtocol::await_page() {
  send_ping();
  compare_.pongs_due = acks_.pings.size();
}

// Returns whether the message belongs to the comparison, as opposed to being newly published.
bool BridgeProtocol::is_fetched(const mqtt::Publish& message) const {
  if (phase_ != Phase::comparing || compare_.complete || !message.retain) return false;
  if (keeps_retain_flag() && message.qos != QoS::at_most_once) return false;
  return is_valid_name(message.topic) &&
         std::ranges::any_of(incoming_.overlapping_rows(message.topic), [this](const auto* row) {
           return compare_.fetched.contains(row->remote_prefix + row->filter);
         });
}

void BridgeProtocol::on_packet_while_comparing(mqtt::Packet&& packet) {
  if (std::holds_alternative<mqtt::Ping>(packet)) {
    if (compare_.complete || --compare_.pongs_due > 0) return;
    if (std::exchange(compare_.more, false)) return await_page();
    compare_.complete = compare_.request_ready = true;
    return;
  }
  auto* const message = std::get_if<mqtt::Publish>(&packet);
  if (message != nullptr && is_fetched(*message)) return record_retained(std::move(*message));
  if (message != nullptr && message->retain && is_valid_name(message->topic))
    if (const auto name = incoming_.translate(message->topic)) {
      record_remote_topic(name->topic);
      compare_.remote_messages.erase(name->topic);  // The fetched value must not replace this one.
    }
  on_packet_while_joining(std::move(packet));
}

bool BridgeProtocol::record_remote_topic(const std::string& topic) {
  const bool is_new = compare_.topics_bytes <= options_.bounds.comparison &&
                      compare_.request.remote_topics.insert(topic).second;
  if (is_new) compare_.topics_bytes += kNodeBytes + topic.size();
  return is_new;
}

void BridgeProtocol::record_retained(mqtt::Publish&& message) {
  compare_.more = true;
  acknowledge_remote(message);  // An interrupted comparison fetches the message again.
  message.qos = QoS::at_most_once;
  message.packet_id = 0;
  message.dup = false;
  auto name = incoming_.translate(message.topic);
  if (!name) return;
  const bool comes_again =
      !is_v5() && keeps_retain_flag() && std::min(name->row->qos, settings_.max_qos) > 0;
  if (record_remote_topic(name->topic) && comes_again)
    compare_.repeats.insert(BridgeEchoes::digest_of(message));
  // Keep the message only for a new topic line. Otherwise it may also be arriving with a higher
  // QoS, or its deletion may be queued locally.
  const auto is_new = [&](const BridgeTopic* row) {
    return row->direction == BridgeDirection::both &&
           !session_.filters.contains(local_mark(settings_, row->local_prefix + row->filter));
  };
  if (std::ranges::none_of(outgoing_.overlapping_rows(name->topic), is_new)) return;
  compare_.remote_messages_bytes += kNodeBytes + name->topic.size() + memory_of(message);
  if (compare_.remote_messages_bytes > options_.bounds.comparison)
    return drop(name->topic,
                "the other site has more than 64 MB of retained messages; this one comes when it "
                "is published again");
  compare_.remote_messages.insert_or_assign(std::move(name->topic), std::move(message));
}

std::optional<BridgeComparison> BridgeProtocol::take_comparison_request() {
  if (!std::exchange(compare_.request_ready, false)) return std::nullopt;
  BridgeComparison request{compare_.request.filters,
                           std::exchange(compare_.request.remote_topics, {})};
  if (compare_.topics_bytes <= options_.bounds.comparison || request.filters.empty())
    return request;
  // With an incomplete list, our retained messages could replace those of the other site.
  drop(request.filters.front(),
       "the other site has too many retained topics to compare them with ours; retained messages "
       "cross when they are published again");
  compare_.remote_messages.clear();
  return BridgeComparison{};
}

void BridgeProtocol::on_comparison_result(const std::set<std::string>& both) {
  if (end_ || phase_ != Phase::comparing) return;
  if (!both.empty())
    warnings_.push_back(
        fmt::format("{} retained topics exist on both sides, such as '{}'; each side keeps its "
                    "message until the next one is published",
                    both.size(), excerpt(*both.begin(), 200)));
  for (auto& [topic, message] : std::exchange(compare_.remote_messages, {}))
    if (!both.contains(topic)) early_.packets.emplace_back(std::move(message));
  if (early_.connected_locally) forward_early();
  join();
}

void BridgeProtocol::join() {
  phase_ = Phase::joining;
  begun_at_ = now_;
  restore_remote_subscriptions(session_present_);
  if (pending_subscribes_.empty()) join_local();
}

// ---------------------------------------------------------------- subscriptions

std::vector<mqtt::SubscribeEntry> BridgeProtocol::remote_subscriptions() {
  std::vector<mqtt::SubscribeEntry> all;
  std::set<std::string, std::less<>> filters;
  for (const BridgeTopic& row : settings_.topics) {
    const std::string filter = row.share + row.remote_prefix + row.filter;
    if (!comes_in(row) || row.demand) continue;
    if (!filters.insert(filter).second) continue;
    // Do not request retained messages for a `both` line, or the brokers would swap their values.
    const bool from_here = row.direction == BridgeDirection::both || !options_.wants_retained;
    const std::uint8_t retain_handling = from_here ? 2 : 1;
    all.push_back({filter, static_cast<QoS>(row.qos), true, true, retain_handling});
  }
  return all;
}

bool BridgeProtocol::has_remote_subscription(std::string_view filter) const {
  if (is_shared(filter)) return false;  // After a restart Mosquitto has only the other kind.
  if (!is_v5() && options_.missed_connack) return false;  // MQTT 5 subscribes again in any case.
  return session_present_ && session_.filters.contains(remote_mark(settings_, filter));
}

// With MQTT 5, subscribes to everything again, which does not resend retained messages. This covers
// a remote session that has no subscriptions because the last connection ended before SUBSCRIBE
// arrived.
void BridgeProtocol::restore_remote_subscriptions(bool session_present) {
  std::vector<mqtt::SubscribeEntry> wanted = remote_subscriptions();
  const auto fixed = qos_by_filter(wanted);
  // A comparison or an interrupted connection may have subscribed without the retained messages.
  if (session_present_ || options_.after_loss || compare_.complete)
    for (mqtt::SubscribeEntry& entry : wanted)
      if (entry.retain_handling == 1 && !has_remote_subscription(entry.filter))
        entry.retain_handling = 0;
  std::set<std::string> kept = compare_.subscribed;
  std::vector<std::string> old;
  for (const std::string& filter : marked_remote_filters(settings_, session_)) {
    if (!session_present) break;
    const bool is_fixed = fixed.contains(filter);
    if (is_fixed && !has_remote_subscription(filter)) continue;
    // Retained messages that were published with QoS 0 were not queued for the bridge.
    if (is_fixed && may_come_twice(incoming_.overlap_of(filter)))
      stale_.push_back({filter, fixed.at(filter), true, true, 0});
    if (!is_fixed && demand_.wanted.empty()) {
      old.push_back(filter);
    } else if (!is_fixed || !is_v5()) {  // follow_demand() decides about those that are not fixed.
      kept.insert(filter);
      remote_filters_.insert(filter);
    }
  }
  std::erase_if(wanted, [&](const mqtt::SubscribeEntry& entry) {
    return kept.contains(entry.filter) || denied_.contains(entry.filter);
  });
  subscribe_remote(std::move(wanted));
  unsubscribe_remote(old);
}

void BridgeProtocol::set_demand(DemandedFilters filters) {
  demand_.changed |= filters != demand_.wanted;
  demand_.wanted = std::move(filters);
  follow_demand();
}

// Removes old filters only after the new ones are acknowledged, so that no message is missed.
void BridgeProtocol::follow_demand() {
  if (!demand_.changed || !is_serving() || !pending_subscribes_.empty()) return;
  std::vector<mqtt::SubscribeEntry> added;
  for (const auto& [filter, qos] : demand_.wanted)
    if (added.size() < kDemandedAtOnce && demand_.subscribed.insert(filter).second &&
        !(options_.denied.contains(filter) && now_ - begun_at_ < kDeniedRetryInterval))
      added.push_back({filter, static_cast<QoS>(qos), true, true, 2});
  if (!added.empty()) {
    subscribe_remote(std::move(added), true);
    return follow_demand();  // No SUBACK comes if the remote limits rule out all of the filters.
  }
  demand_.changed = false;

  const auto is_old = [&,
                       fixed = qos_by_filter(remote_subscriptions())](const std::string& filter) {
    return !demand_.wanted.contains(filter) && !fixed.contains(filter);
  };
  std::erase_if(denied_, is_old);
  std::erase_if(demand_.subscribed, is_old);
  std::vector<std::string> old;
  mqtt::Unsubscribe marks;
  for (const std::string& filter : remote_filters_) {
    const auto was_to_replace_it = [&](const std::string& one) {
      return intersection(one, filter) == filter;
    };
    if (!is_old(filter) || std::ranges::any_of(denied_, was_to_replace_it)) continue;
    old.push_back(filter);
    marks.filters.push_back(remote_mark(settings_, filter));
  }
  if (old.empty()) return;
  for (const std::string& filter : old) remote_filters_.erase(filter);
  unsubscribe_remote(old);
  marks.packet_id = free_packet_id();
  packets_.local.emplace_back(std::move(marks));
}

// Remembers the first denied filter, because RabbitMQ closes the connection after such a SUBACK.
void BridgeProtocol::record_denial(const std::vector<mqtt::SubscribeEntry>& pending,
                                   const mqtt::SubscriptionAck& packet) {
  const auto first = static_cast<std::size_t>(std::ranges::find_if(packet.reasons, mqtt::is_error) -
                                              packet.reasons.begin());
  if (first < std::min(pending.size(), packet.reasons.size())) last_denied_ = pending[first].filter;
}

void BridgeProtocol::deny(const std::string& filter, std::string_view explanation) {
  if (denied_.empty()) denied_at_ = now_;
  if (denied_.insert(filter).second && denied_.size() <= kDeniedLogged)
    warnings_.push_back(
        fmt::format("the other site denies a subscription to '{}'; {}", filter, explanation));
}

void BridgeProtocol::on_suback(const mqtt::SubscriptionAck& packet) {
  const auto pending = pending_subscribes_.find(packet.packet_id);
  if (pending == pending_subscribes_.end()) return;  // An UNSUBACK.
  record_denial(pending->second, packet);
  std::span<const mqtt::ReasonCode> reasons = packet.reasons;
  // Skip the response to the first entry of fetch_with_qos0().
  if (reasons.size() > pending->second.size()) reasons = reasons.subspan(1);
  mqtt::Subscribe marks;
  for (std::size_t i = 0; i < pending->second.size(); ++i) {
    const std::string& filter = pending->second[i].filter;
    if (i < reasons.size() && !is_error(reasons[i])) {
      // MQTT 3 has no other way to say that it lacks QoS 2.
      if (!is_v5() && pending->second[i].qos == QoS::exactly_once &&
          reasons[i] == mqtt::ReasonCode::granted_qos1)
        disable_qos2();
      remote_filters_.insert(filter);
      denied_.erase(filter);
      marks.entries.push_back({remote_mark(settings_, filter), QoS::at_most_once, true, true, 2});
    } else {
      deny(filter, "it is tried again every 5 minutes");
    }
  }
  pending_subscribes_.erase(pending);
  if (phase_ == Phase::joining && pending_subscribes_.empty()) return join_local();
  if (phase_ != Phase::serving) return;
  marks.packet_id = free_packet_id();
  if (!marks.entries.empty()) packets_.local.emplace_back(std::move(marks));
  follow_demand();
}

// A broker may send all that has waited for the bridge before it responds to SUBSCRIBE. Ending the
// connection would only repeat that, so a full buffer or the next tick starts the forwarding early.
// During a check of the session the packets are ignored: the site repeats them afterwards.
void BridgeProtocol::on_packet_while_joining(mqtt::Packet&& packet) {
  if (const auto* suback = std::get_if<mqtt::SubscriptionAck>(&packet)) return on_suback(*suback);
  if (early_.connected_locally) return on_packet_while_serving(std::move(packet));
  const auto* const message = std::get_if<mqtt::Publish>(&packet);
  auto* const ack = std::get_if<mqtt::Ack>(&packet);
  if ((message == nullptr && ack == nullptr) || session_flag_ == SessionFlag::checking) return;
  if (ack != nullptr) ack->properties = {};
  early_.bytes += message != nullptr ? memory_of(*message) : sizeof packet;
  early_.packets.push_back(std::move(packet));
  if (early_.bytes < options_.bounds.backlog) return;
  connect_local();
  forward_early();
}

void BridgeProtocol::forward_early() {
  for (mqtt::Packet& packet : std::exchange(early_.packets, {}))
    on_packet_while_serving(std::move(packet));
}

void BridgeProtocol::join_local() {
  if (session_flag_ == SessionFlag::checking)
    return finish(End::Kind::checked, "it connects again");
  connect_local();
  mqtt::Subscribe wanted;
  wanted.entries = local_subscriptions(settings_);
  std::vector<std::string> marks;
  if (!settings_.clean_session) marks.push_back(client_of(settings_) + std::string(kJoinedMark));
  if (lacks_qos2_) marks.push_back(client_of(settings_) + "/qos1");
  mqtt::Subscribe fetched;  // Marks that follow the retained messages fetched from the other site.
  const std::set<std::string> compared(compare_.request.filters.begin(),
                                       compare_.request.filters.end());
  for (mqtt::SubscribeEntry& one : wanted.entries) {
    // Keep at least QoS 1, so that messages are still queued. Do not lower the QoS while the lack
    // of QoS 2 is only a guess.
    if (limits_.qos_max < 2 && (options_.suspects == nullptr || !options_.suspects->lacks_qos2()))
      one.qos = std::min(one.qos, QoS::at_least_once);
    std::string mark = local_mark(settings_, one.filter);
    // Retained messages are sent once. Retain Handling 1 lets an interrupted delivery continue.
    const bool is_compared = compared.contains(one.filter);
    const bool has_begun = session_.filters.contains(mark);
    const bool continues = has_begun && !is_compared && session_.filters.contains(one.filter);
    one.retain_handling = continues ? 1 : has_begun || is_compared ? 2 : 0;
    if (is_compared && !has_begun && !early_.packets.empty()) {
      fetched.entries.push_back({std::move(mark), QoS::at_most_once, true, true, 2});
    } else {
      marks.push_back(std::move(mark));
    }
  }
  for (const std::string& filter : remote_filters_) marks.push_back(remote_mark(settings_, filter));
  for (std::string& mark : marks)
    wanted.entries.push_back({std::move(mark), QoS::at_most_once, true, true, 2});
  std::set<std::string, std::less<>> filters;
  for (const mqtt::SubscribeEntry& one : wanted.entries) filters.insert(one.filter);
  mqtt::Unsubscribe old;
  for (const std::string& filter : session_.filters)
    if (!filters.contains(filter)) old.filters.push_back(filter);
  wanted.packet_id = free_packet_id();
  old.packet_id = free_packet_id();
  if (!old.filters.empty()) packets_.local.emplace_back(std::move(old));
  if (!wanted.entries.empty()) packets_.local.emplace_back(std::move(wanted));
  phase_ = Phase::serving;
  announce_state();
  forward_early();
  // After a takeover before this packet, the next primary fetches the messages again.
  if (!fetched.entries.empty()) {
    fetched.packet_id = free_packet_id();
    packets_.local.emplace_back(std::move(fetched));
  }
  follow_demand();
}

}  // namespace tandemq
