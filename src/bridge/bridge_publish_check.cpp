#include "bridge/bridge_publish_check.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "bridge/bridge_caveats.hpp"
#include "bridge/bridge_topics.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

using mqtt::PacketType;

constexpr std::size_t kBurstMessages = 60;
constexpr std::size_t kBacklogMessages = 5;
constexpr std::size_t kCheckWindow = 10;
// RabbitMQ turns a dot into a slash, NATS closes the connection at a dot or a space, and ActiveMQ
// cuts a topic at a comma or a question mark.
constexpr std::string_view kUnusualCharacters = ". ,?";
constexpr std::string_view kTestPayload = "tandemq bridge test ";
constexpr Milliseconds kQuietTime = 3s;  // After this silence, a missing message counts as lost.
constexpr Milliseconds kResponseMax = 15s;
constexpr Milliseconds kConnectionMax = 3min;

}  // namespace

BridgePublishCheck::BridgePublishCheck(const BridgeSettings& settings, std::string topic,
                                       BridgeDialect dialect, SiteLimits limits,
                                       std::optional<std::string> password)
    : settings_(settings),
      topic_(std::move(topic)),
      dialect_(dialect),
      limits_(limits),
      password_(std::move(password)) {
  // Test at least QoS 1, because queued messages are sent with it.
  qos_ = 1;
  for (const BridgeTopic& row : settings.topics) qos_ = std::max(qos_, row.qos);
  qos_ = std::min(qos_, limits.qos_max);
  plan();
}

mqtt::Publish BridgePublishCheck::message(const std::string& level, std::uint8_t qos) {
  mqtt::Publish packet;
  packet.topic = fmt::format("{}/{}", topic_, level);
  packet.payload = fmt::format("{}{}", kTestPayload, ++message_count_);
  packet.qos = static_cast<mqtt::QoS>(qos);
  packet.packet_id = qos == 0 ? 0 : static_cast<std::uint16_t>(message_count_);
  return packet;
}

void BridgePublishCheck::plan() {
  const std::uint8_t low_qos = std::min<std::uint8_t>(qos_, 1);
  std::vector<mqtt::Publish> burst;
  for (std::size_t i = 0; i < kBurstMessages; ++i)
    burst.push_back(message("burst", i % 2 == 0 ? low_qos : qos_));
  plan_.push_back({Purpose::burst, burst, burst});
  for (const char character : kUnusualCharacters) {
    const std::vector one = {message(std::string{'a', character, 'b'}, low_qos)};
    plan_.push_back({Purpose::character, one, one});
  }
  if (std::ranges::none_of(settings_.topics, comes_in)) return;

  std::vector<mqtt::Publish> retained;
  std::vector<mqtt::Publish> backlog;
  if (limits_.retains) retained.emplace_back(message("retained", low_qos)).retain = true;
  if (qos_ > 0 && !settings_.clean_session && settings_.session_expiry_s > 0) {
    for (std::size_t i = 0; i < kBacklogMessages; ++i) backlog.push_back(message("backlog", qos_));
  }
  plan_.push_back({Purpose::retain, retained});
  plan_.push_back({Purpose::subscribe, {}, retained});
  if (!backlog.empty()) {
    plan_.push_back({Purpose::backlog, backlog});
    plan_.push_back({Purpose::resume, {}, backlog});
    plan_.push_back({Purpose::resume_again, {}, backlog});
  }
  for (mqtt::Publish& one : retained) one.payload.clear();
  plan_.push_back({Purpose::clean_up, retained});
}

// ---------------------------------------------------------------- one connection

bool BridgePublishCheck::acts_as_bridge() const {
  const Purpose purpose = current().purpose;
  return purpose == Purpose::subscribe || purpose == Purpose::resume ||
         purpose == Purpose::resume_again;
}

mqtt::Connect BridgePublishCheck::make_connect() const {
  mqtt::Connect connect;
  connect.version = dialect_.version;
  // No Local would withhold messages that were published under the client id of the session.
  const Purpose purpose = current().purpose;
  const bool is_other_client = purpose == Purpose::retain || purpose == Purpose::backlog;
  connect.client_id = settings_.client_id + (is_other_client ? "2" : "");
  connect.keep_alive_s = settings_.keep_alive_s;
  if (!settings_.user.empty()) connect.user_name = settings_.user;
  connect.password = password_;
  if (!acts_as_bridge()) return connect;
  if (dialect_.announces_bridge) announce_bridge(connect, settings_.name);
  if (settings_.clean_session) return connect;
  connect.clean_start = false;
  connect.properties.add(mqtt::PropertyId::session_expiry_interval, std::uint32_t{600});
  return connect;
}

void BridgePublishCheck::on_connected(Instant now) {
  phase_ = Phase::connecting;
  published_ = acknowledged_ = 0;
  arrived_.clear();
  unreleased_.clear();
  released_.clear();
  connected_at_ = progress_at_ = now;
  packets_.clear();
  packets_.emplace_back(make_connect());
}

std::vector<mqtt::Packet> BridgePublishCheck::take_packets() {
  return std::exchange(packets_, {});
}

void BridgePublishCheck::on_packet(const mqtt::Packet& packet, Instant now) {
  if (!is_connected()) return;
  const auto* const publish = std::get_if<mqtt::Publish>(&packet);
  if (publish == nullptr || publish->payload.starts_with(kTestPayload)) progress_at_ = now;
  if (publish != nullptr) {
    on_message(*publish);
  } else if (const auto* connack = std::get_if<mqtt::Connack>(&packet)) {
    on_connack(*connack);
  } else if (const auto* suback = std::get_if<mqtt::SubscriptionAck>(&packet)) {
    if (std::ranges::any_of(suback->reasons, mqtt::is_error))
      return close(fmt::format("it denies the subscription to '{}/#'", topic_));
    phase_ = Phase::publishing;
  } else if (const auto* ack = std::get_if<mqtt::Ack>(&packet)) {
    on_ack(*ack);
  } else if (const auto* disconnect = std::get_if<mqtt::Disconnect>(&packet)) {
    close("it ends the connection: " + std::string(name(disconnect->reason)));
  } else if (phase_ == Phase::fencing) {
    close("");
  }
  advance(false);
}

void BridgePublishCheck::on_connack(const mqtt::Connack& packet) {
  if (packet.reason != mqtt::ReasonCode::success)
    return close(fmt::format("it refuses the client id '{}': {}", make_connect().client_id,
                             name(packet.reason)));
  phase_ = Phase::publishing;
  session_present_ = packet.session_present;
  if (current().awaited.empty() && !acts_as_bridge()) return;
  // A session that was resumed has the subscription already, unless the site hides that.
  if (packet.session_present && current().purpose != Purpose::subscribe) return;
  phase_ = Phase::subscribing;
  const bool as_bridge = acts_as_bridge();
  packets_.emplace_back(mqtt::Subscribe{
      UINT16_MAX, {}, {{topic_ + "/#", static_cast<mqtt::QoS>(qos_), as_bridge, as_bridge, 0}}});
}

void BridgePublishCheck::on_ack(const mqtt::Ack& packet) {
  if (packet.type == PacketType::pubrel) {
    released_.push_back(packet.packet_id);
    if (!unreleased_.empty()) unreleased_.pop_front();
    if (unreleased_.empty()) {
      for (const std::uint16_t id : std::exchange(released_, {}))
        packets_.emplace_back(mqtt::Ack{PacketType::pubcomp, id, {}, {}});
    } else {
      packets_.emplace_back(mqtt::Ack{PacketType::pubrec, unreleased_.front(), {}, {}});
    }
  } else if (is_error(packet.reason)) {
    close("it refuses the message: " + std::string(name(packet.reason)));
  } else if (packet.type == PacketType::pubrec) {
    packets_.emplace_back(mqtt::Ack{PacketType::pubrel, packet.packet_id, {}, {}});
  } else {
    ++acknowledged_;
  }
}

void BridgePublishCheck::on_message(const mqtt::Publish& packet) {
  const bool is_qos2 = packet.qos == mqtt::QoS::exactly_once;
  // aedes 1.2.0 repeats a message if it reads the PUBRECs one by one, before the first PUBCOMP.
  // That order is forced here, so that the result does not depend on timing.
  if (is_qos2 && current().purpose == Purpose::resume) unreleased_.push_back(packet.packet_id);
  if (packet.qos != mqtt::QoS::at_most_once && (!is_qos2 || unreleased_.size() <= 1)) {
    packets_.emplace_back(
        mqtt::Ack{is_qos2 ? PacketType::pubrec : PacketType::puback, packet.packet_id, {}, {}});
  }
  if (packet.payload.starts_with(kTestPayload) && arrived_.size() < message_count_)
    arrived_.emplace(packet.payload, packet.topic);
}

// Publishes what the window allows. At the end, a PINGREQ lets the handshakes of QoS 2 complete.
void BridgePublishCheck::advance(bool is_quiet) {
  if (phase_ != Phase::publishing) return;
  const Connection& connection = current();
  const std::size_t window = std::min<std::size_t>(kCheckWindow, limits_.window);
  while (published_ < connection.messages.size() && published_ < acknowledged_ + window) {
    packets_.emplace_back(connection.messages[published_++]);
    if (qos_ == 0) ++acknowledged_;
  }
  if (acknowledged_ < connection.messages.size()) return;
  const bool awaits =
      count_arrived(connection.awaited) < connection.awaited.size() || !unreleased_.empty();
  if (awaits && !is_quiet) return;
  phase_ = Phase::fencing;
  packets_.emplace_back(mqtt::Ping{PacketType::pingreq});
}

void BridgePublishCheck::tick(Instant now) {
  if (!is_connected()) return;
  const Milliseconds silence = now - progress_at_;
  if (silence > kResponseMax || now - connected_at_ > kConnectionMax)
    return close("it does not respond in time", true);
  advance(silence >= kQuietTime);
}

// Retries a connection once if it ends before CONNACK. NATS may mistake quick reconnects for
// takeovers, and closes the second one in a row (findings/nats_after_takeover.sh).
void BridgePublishCheck::on_lost(const std::string& error) {
  if (phase_ == Phase::connecting && std::exchange(repeated_, next_) != next_)
    phase_ = Phase::closed;
  if (is_connected()) close(error);
}

// ---------------------------------------------------------------- the verdicts

void BridgePublishCheck::close(const std::string& failure_text, bool has_timed_out) {
  const bool was_publishing = phase_ == Phase::publishing || phase_ == Phase::fencing;
  if (failure_text.empty()) packets_.emplace_back(mqtt::Disconnect{});
  phase_ = Phase::closed;
  if (current().purpose == Purpose::character && was_publishing && !has_timed_out) {
    evaluate_character(failure_text);
  } else if (failure_text.empty()) {
    evaluate();
  } else if (error_.empty()) {
    error_ = failure_text;
  }
  if (current().purpose == Purpose::clean_up && !failure_text.empty())
    error_ += fmt::format(
        "; the session '{}' and a retained message below '{}' may remain until the test is "
        "repeated",
        settings_.client_id, topic_);
  const bool has_traces = current().purpose >= Purpose::retain;
  if (error_.empty() || current().purpose == Purpose::clean_up) {
    ++next_;
  } else {
    next_ = plan_.size() - (has_traces ? 1 : 0);
  }
}

std::size_t BridgePublishCheck::count_arrived(const std::vector<mqtt::Publish>& messages) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      messages, [this](const mqtt::Publish& one) { return arrived_.contains(one.payload); }));
}

void BridgePublishCheck::evaluate_character(const std::string& failure_text) {
  const mqtt::Publish& sent = current().messages.front();
  const auto arrived = arrived_.find(sent.payload);
  const std::string subject = fmt::format("Topic: a message to '{}' ", sent.topic);
  if (arrived == arrived_.end()) {
    caveats_.push_back(fmt::format("{}does not arrive{}.", subject,
                                   failure_text.empty() ? "" : ", because " + failure_text));
  } else if (arrived->second != sent.topic) {
    caveats_.push_back(fmt::format("{}arrives as '{}'.", subject, excerpt(arrived->second)));
  }
}

void BridgePublishCheck::evaluate() {
  const Connection& connection = current();
  const std::size_t arrived = count_arrived(connection.awaited);
  const bool lacks_some = arrived < connection.awaited.size();
  if (connection.purpose == Purpose::burst && arrived == 0) {
    error_ = fmt::format(
        "no test message arrives; the login must be allowed to publish and subscribe to '{}/#'",
        topic_);
  } else if (connection.purpose == Purpose::burst && lacks_some) {
    caveats_.push_back(fmt::format(
        "QoS: the other site has accepted {} test messages, and delivered only {}.{}",
        kBurstMessages, arrived, qos_ == 2 ? " They had QoS 1 and 2. Set max_qos = 1." : ""));
  } else if (connection.purpose == Purpose::subscribe && lacks_some) {
    caveats_.emplace_back(
        "Retained messages of the other site do not arrive by a line with a wildcard until they "
        "are published again. Try lines that name each topic.");
  } else if (connection.purpose == Purpose::resume && lacks_some) {
    plan_[next_ + 1].awaited.clear();  // A late message is not a repetition.
    caveats_.push_back(
        fmt::format("Session: {} test messages were published while the session was offline, and "
                    "only {} arrived.",
                    kBacklogMessages, arrived));
  } else if (connection.purpose == Purpose::resume && !session_present_) {
    caveats_.emplace_back(kHiddenSessionCaveat);
  } else if (connection.purpose == Purpose::resume_again && arrived > 0 && qos_ == 2) {
    caveats_.emplace_back(
        "QoS 2 is not kept: the other site delivers a completed message again at the next "
        "connection. Set max_qos = 1.");
  }
}

}  // namespace tandemq
