#include "tests/sim/sim_bridge.hpp"

#include "broker/bridging/bridge_retained.hpp"
#include "broker/operate.hpp"
#include "mqtt/via.hpp"
#include "server/net/bridge_session.hpp"

#include <iterator>
#include <string>
#include <utility>

namespace tandemq::sim {

void SimBridge::begin(Instant now) {
  BridgeSession session = bridge_session(here_.primary(), settings_, now, here_.entropy());
  here_.finish(now, false);
  BridgeConnectOptions greeting{{mqtt::Version::v5, true}, {}, UINT32_MAX};
  if (far_ != nullptr) {
    greeting = attempts_.next_options(now);
    greeting.packet_size_max = UINT32_MAX;
    greeting.window = suspects_.window();
    greeting.suspects = &suspects_;
  }
  protocol_.emplace(settings_, std::move(greeting), std::move(session), now);
  link_there_ = &there_.open(false);
}

void SimBridge::cut() {
  protocol_.reset();
  for (Link* const link :
       {std::exchange(link_here_, nullptr), std::exchange(link_there_, nullptr)}) {
    if (link == nullptr) continue;
    link->up.resize(random_.below(link->up.size() + 1));
    link->left = true;
  }
}

void SimBridge::lose_session(Instant now) {
  cut();
  there_.run(now, true);  // Handles the packets received on the old connection.
  Step step(there_.primary().broker().context(), now, there_.primary().effects());
  delete_session(step, settings_.client_id);
  there_.finish(now, true);
}

void SimBridge::act(Instant now, bool all) {
  if (!protocol_ && !all && !random_.once_in(3)) return;
  if (!protocol_) begin(now);
  if (!all && random_.once_in(60)) return cut();
  const std::size_t count = all ? SIZE_MAX : 1 + random_.below(8);
  take(link_there_, true, count, now);
  if (link_here_ != nullptr) take(link_here_, false, count, now);
  protocol_->tick(now);
  if (protocol_->take_first_acceptance()) mark_joined(now);
  compare(now);
  auto packets = protocol_->take_packets();
  if (!packets.local.empty() && link_here_ == nullptr) link_here_ = &here_.open(true);
  for (mqtt::Packet& packet : packets.remote) tamper(packet);
  for (mqtt::Packet& packet : packets.local)
    if (std::holds_alternative<mqtt::Connect>(packet)) tamper(packet);
  if (link_here_ != nullptr) std::ranges::move(packets.local, std::back_inserter(link_here_->up));
  send_remote(std::move(packets.remote), now);
  if (protocol_->end()) finish(now);
}

void SimBridge::mark_joined(Instant now) {
  Step step(here_.primary().broker().context(), now, here_.primary().effects());
  set_mark(step, client_of(settings_), client_of(settings_) + std::string(kJoinedMark), true);
  here_.finish(now, true);
}

void SimBridge::send_remote(std::vector<mqtt::Packet> packets, Instant now) {
  if (far_ != nullptr && protocol_->end() && protocol_->end()->closed_by_remote) return;
  for (mqtt::Packet& packet : packets) {
    if (far_ != nullptr && !far_->carry_to_site(packet, now))
      return protocol_->on_remote_closed("the line is cut");
    link_there_->up.push_back(std::move(packet));
  }
}

void SimBridge::finish(Instant now) {
  if (far_ != nullptr) {
    there_.run(now, true);  // The packets ahead of the cut arrive.
    attempts_.record_end(*protocol_, now);
    if (link_here_ != nullptr) suspects_.record_end(*protocol_->end(), false, now);
  }
  cut();
}

void SimBridge::take(Link* link, bool from_there, std::size_t count, Instant now) {
  for (; count > 0 && !link->down.empty(); --count) {
    mqtt::Packet packet = std::move(link->down.front());
    link->down.pop_front();
    if (from_there) {
      if (far_ != nullptr && !far_->carry_to_bridge(packet))
        return protocol_->on_remote_closed("the line is cut");
      tamper(packet);
      protocol_->on_remote_packet(std::move(packet), now);
    } else {
      protocol_->on_local_packet(std::move(packet));
    }
  }
  if (link->closed && link->down.empty()) protocol_->fail("a broker has closed the connection");
}

// As server/net/bridges does it.
void SimBridge::compare(Instant now) {
  const auto question = protocol_->take_comparison_request();
  if (!question) return;
  Seeding seeding{question->remote_topics};
  Step step(here_.primary().broker().context(), now, here_.primary().effects());
  for (const std::string& filter : question->filters)
    for (TopicCursor cursor; !cursor.done;)
      seed_bridge(step, client_of(settings_), filter, cursor, seeding);
  here_.finish(now, false);
  protocol_->on_comparison_result(seeding.common_topics);
}

void SimBridge::tamper(mqtt::Packet& packet) {
  auto* const connect = std::get_if<mqtt::Connect>(&packet);
  if (connect != nullptr && fault_ == BridgeFault::keeps_ids) {
    mqtt::Properties others;
    for (const mqtt::Property& property : connect->properties.list())
      if (property.text != mqtt::kNewSessionProperty) others.add(property);
    connect->properties = std::move(others);
  }
  auto* const message = std::get_if<mqtt::Publish>(&packet);
  if (message != nullptr && fault_ == BridgeFault::keeps_ids) message->dup = true;
  const bool forgets = fault_ == BridgeFault::forgets_sites;
  if (message == nullptr || (!forgets && fault_ != BridgeFault::loses_identity)) return;
  mqtt::Properties others;
  for (const mqtt::Property& property : message->properties.list()) {
    const auto via = mqtt::parse_via(property.value);
    if (property.text != mqtt::kViaProperty || !via) {
      others.add(property);
    } else if (!forgets) {
      others.add_user(property.text, std::to_string(++forged_) + " " + settings_.name.substr(4) +
                                         " " + std::string(via->sites));
    }
  }
  message->properties = std::move(others);
}

bool SimBridge::is_quiet() const {
  const auto is_empty = [](const Link* link) {
    return link != nullptr && link->up.empty() && link->down.empty();
  };
  return serves() && is_empty(link_here_) && is_empty(link_there_);
}

}  // namespace tandemq::sim
