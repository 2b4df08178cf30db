#include "bridge/bridge_trial.hpp"

#include "bridge/bridge_caveats.hpp"
#include "bridge/bridge_topics.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/core.h>

namespace tandemq {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::uint32_t kTrialPacketMax = 1U << 20U;  // It wants no messages.
constexpr int kPings = 3;
constexpr Seconds kTalkMax = 30s;
constexpr std::string_view kConnect = "CONNECT";

// Only the probe asks for a persistent session, and it does not subscribe. With MQTT 3 the SUBACK
// for an `out` line shows whether the other site has QoS 2.
BridgeSettings settings_of_talk(BridgeSettings settings, const BridgeGreeting& greeting) {
  if (!greeting.only_probes) settings.session_expiry_s = 0;
  for (BridgeTopic& row : settings.topics)
    if (row.qos == 2 && greeting.dialect.version != mqtt::Version::v5)
      row.direction = BridgeDirection::in;
  return settings;
}

std::string sentence_of(const SiteLimits& limits) {
  std::string text = fmt::format("the bridge sends {} unanswered messages, QoS up to {}",
                                 limits.window, limits.qos_max);
  if (limits.packet_size_max != UINT32_MAX)
    text += fmt::format(", packets of up to {} bytes", limits.packet_size_max);
  return text + (limits.retains ? "" : ", no retained messages");
}

// "0.4 ms"
std::string in_tenths_of_ms(Microseconds time) {
  const std::int64_t tenths = std::max<std::int64_t>(1, time / 100us);
  return fmt::format("{}.{} ms", tenths / 10, tenths % 10);
}

std::string round_trip_text(Microseconds time, std::uint16_t window) {
  const std::int64_t most = window * 1s / std::max(1us, time);
  return fmt::format("{}: a window of {} gives at most {} messages a second", in_tenths_of_ms(time),
                     window, most);
}

}  // namespace

// The client's side of one MQTT connection.
struct BridgeTrial::Talk {
  Talk(BridgeTrial& owner, mqtt::Version spoken) : trial(owner), version(spoken) {}
  virtual ~Talk() = default;

  virtual void on_packet(mqtt::Packet&& packet) = 0;
  virtual void on_tick() = 0;
  virtual void on_lost(std::string why, bool closed_there) = 0;
  virtual std::vector<mqtt::Packet> take_packets() = 0;
  [[nodiscard]] virtual bool is_over() const = 0;
  virtual void report() = 0;  // Called once, after the connection is closed.

  BridgeTrial& trial;
  const mqtt::Version version;
};

// Connects and subscribes as the bridge does, and measures the round trip.
struct BridgeTrial::Login final : Talk {
  Login(BridgeTrial& owner, BridgeGreeting greeting)
      : Talk(owner, greeting.dialect.version),
        settings(settings_of_talk(owner.settings_, greeting)),
        protocol(settings, std::move(greeting), {}, owner.now_()) {}

  void on_packet(mqtt::Packet&& packet) override {
    if (pinged_at && std::holds_alternative<mqtt::Ping>(packet)) {
      const auto took = Clock::now() - *std::exchange(pinged_at, std::nullopt);
      round_trip = std::min(round_trip, std::chrono::floor<Microseconds>(took));
      ++pings;
    }
    protocol.from_there(std::move(packet), trial.now_());
  }

  void on_tick() override {
    protocol.tick(trial.now_());
    if (++elapsed == kTalkMax) protocol.fail("it does not answer SUBSCRIBE and PINGREQ in 30 s");
  }

  void on_lost(std::string why, bool closed_there) override {
    if (closed_there) return protocol.closed_there(std::move(why));
    protocol.fail(std::move(why));
  }

  std::vector<mqtt::Packet> take_packets() override {
    std::vector<mqtt::Packet> packets = protocol.take_packets().there;
    if (protocol.serves() && !pinged_at && !is_over()) {
      pinged_at = Clock::now();
      packets.emplace_back(mqtt::Ping{mqtt::PacketType::pingreq});
    }
    return packets;
  }

  [[nodiscard]] bool is_over() const override { return protocol.end() || pings == kPings; }
  void report() override { trial.report_login(protocol, round_trip); }

  const BridgeSettings settings;
  BridgeProtocol protocol;
  std::optional<Clock::time_point> pinged_at;  // When the unanswered PINGREQ was sent.
  Seconds elapsed{};                           // Since the connection began.
  int pings = 0;                               // That were answered.
  Microseconds round_trip = 1s;
};

// One connection of the BridgePublishCheck.
struct BridgeTrial::Publishing final : Talk {
  explicit Publishing(BridgeTrial& owner)
      : Talk(owner, owner.check_->version()), check(*owner.check_) {
    check.on_connected(owner.now_());
  }

  void on_packet(mqtt::Packet&& packet) override { check.on_packet(packet, trial.now_()); }
  void on_tick() override { check.tick(trial.now_()); }
  void on_lost(std::string why, bool /*closed_there*/) override { check.on_lost(why); }
  std::vector<mqtt::Packet> take_packets() override { return check.take_packets(); }
  [[nodiscard]] bool is_over() const override { return !check.is_connected(); }
  void report() override { trial.continue_check(); }

  BridgePublishCheck& check;
};

BridgeTrial::BridgeTrial(asio::io_context& io, BridgeSettings settings, Depth depth,
                         std::function<Instant()> now, std::string test_topic)
    : io_(io),
      settings_(std::move(settings)),
      depth_(depth),
      now_(std::move(now)),
      test_topic_(std::move(test_topic)) {
  if (depth_ == Depth::ends_session) {
    settings_.topics.clear();
  } else {
    settings_.client_id += ".test";
  }
  settings_.state_topic.clear();
  settings_.resume = false;
  for (BridgeTopic& topic : settings_.topics) topic.demand = false;  // A client may want all of it.
  begin();
}

BridgeTrial::~BridgeTrial() {
  if (connection_) connection_->close();
}

std::vector<BridgeStep> BridgeTrial::take_steps() {
  return std::exchange(steps_, {});
}

void BridgeTrial::add(std::string_view step, bool passed, std::string found) {
  steps_.push_back(
      {settings_.addresses[address_].text, std::string(step), passed, std::move(found)});
}

void BridgeTrial::next_address() {
  attempts_.reset();
  check_.reset();
  ++address_;
  if (!done()) begin();
}

void BridgeTrial::begin() {
  constexpr std::string_view kFiles = "files";
  auto files = read_bridge_files(settings_, settings_.addresses[address_]);
  if (!files) {
    add(kFiles, false, files.error().text);
    return next_address();
  }
  files_ = std::move(*files);
  const std::string& cert = settings_.addresses[address_].cert;
  if (!files_.own_objection.empty()) {  // Some sites do not look at it.
    add(kFiles, false, fmt::format("our certificate '{}' {}", cert, files_.own_objection));
  } else if (files_.server.tls || files_.password || !files_.server.proxy_login.empty()) {
    add(kFiles, true, "all can be read");
  }
  dial();
}

void BridgeTrial::dial() {
  const bool again = attempts_.has_value();  // What was found is known.
  connection_ = std::make_shared<MqttConnection>(io_);
  connection_->dial(
      files_.server,
      [this](const Result<void>& dialed) {
        if (!dialed) return on_dial_failed(dialed.error().text);
        if (depth_ != Depth::as_far_as_tls) return start_talk();
        connection_ = nullptr;
        next_address();
      },
      [this, again](std::string_view step, const std::string& found) {
        if (!again) add(step, true, found);
      });
}

void BridgeTrial::on_dial_failed(const std::string& error) {
  const std::string why = error == kDialTimedOut ? "it does not answer in 10 s" : error;
  if (!check_) {
    add(connection_->failed_step(), false, why);
    return next_address();
  }
  check_->on_connected(now_());  // The check fails, and may still have to clean up.
  check_->on_lost(why);
  continue_check();
}

std::unique_ptr<BridgeTrial::Talk> BridgeTrial::make_talk() {
  if (check_) return std::make_unique<Publishing>(*this);
  if (!attempts_) attempts_.emplace(settings_, depth_ == Depth::all);
  BridgeGreeting greeting = attempts_->greeting(now_());
  greeting.password = files_.password;
  greeting.packet_size_max = kTrialPacketMax;
  greeting.wants_retained = false;
  return std::make_unique<Login>(*this, std::move(greeting));
}

void BridgeTrial::start_talk() {
  using Failure = MqttConnection::Failure;
  MqttConnection::Handlers handlers;
  handlers.received = [this] {
    while (auto packet = connection_->next_packet())
      if (!talk_->is_over()) talk_->on_packet(std::move(*packet));
  };
  // After a failed write the read fails too, but it first gets the last packets of the other site.
  handlers.failed = [this](Failure kind, const std::string& detail) {
    if (talk_->is_over()) return;
    if (kind == Failure::read) talk_->on_lost("it closes the connection: " + detail, true);
    if (kind == Failure::invalid_packet) talk_->on_lost("it " + detail, false);
  };
  handlers.progress = [this] { advance(); };
  handlers.tick = [this] {
    if (talk_->is_over()) return finish_talk();
    talk_->on_tick();
    advance();
  };
  talk_ = make_talk();
  connection_->start(talk_->version, kTrialPacketMax, std::move(handlers));
  advance();
}

void BridgeTrial::advance() {
  connection_->queue(talk_->take_packets());
  connection_->flush();
  if (connection_->queued_response_bytes() > kTrialPacketMax && !talk_->is_over())
    talk_->on_lost("it sends packets and does not read the responses", false);
  if (!talk_->is_over()) return connection_->read();
  if (connection_->backlog() == 0)
    finish_talk();  // Otherwise after the write, or at the next tick.
}

void BridgeTrial::finish_talk() {
  connection_->close();
  std::exchange(talk_, nullptr)->report();
}

void BridgeTrial::report_login(const BridgeProtocol& protocol, Microseconds round_trip) {
  const auto& end = protocol.end();
  if (end && end->kind == BridgeProtocol::End::Kind::probed)
    session_expiry_s_ = protocol.limits().session_expiry_s;
  if (end && end->denied.empty() && attempts_->note_end(protocol, now_())) return dial();
  if (end && !protocol.was_greeted()) {
    add(kConnect, false, end->why);
    return next_address();
  }
  add(kConnect, true,
      fmt::format("it accepts '{}' with {}", settings_.client_id,
                  protocol_name(protocol.dialect().version)));
  add("limits", true, sentence_of(protocol.limits()));
  SiteLimits limits = protocol.limits();
  limits.session_expiry_s = session_expiry_s_;
  for (std::string& caveat : caveats_of(settings_, limits))
    add(kCaveatStep, true, std::move(caveat));
  for (const BridgeTopic& row : settings_.topics) {
    const std::string filter = row.there + row.filter;
    if (comes_in(row) && protocol.filters_there().contains(filter))
      add("subscribe", true, fmt::format("'{}' is granted", filter));
    if (comes_in(row) && protocol.denied_there().contains(filter))
      add("subscribe", false,
          fmt::format("'{}' is denied: the login there may not read it", filter));
  }
  if (end) {
    add("subscribe", false, end->why);
    return next_address();
  }
  add("round trip", true, round_trip_text(round_trip, protocol.limits().window));
  // The loss depends on a race in aedes 1.2.0, so test messages would miss it most of the time.
  const BridgeDialect& dialect = protocol.dialect();
  if (dialect.version != mqtt::Version::v5 && dialect.says_bridge && has_way_back(settings_.topics))
    add(kUntestedStep, true,
        "whether the other site handles Mosquitto's bridge flag correctly; aedes accepts the flag "
        "and then loses messages of topics that go both ways, so it needs try_private = false");
  if (test_topic_.empty()) return report_untested();
  check_.emplace(settings_, test_topic_, protocol.dialect(), limits, files_.password);
  dial();
}

void BridgeTrial::continue_check() {
  if (!check_->done()) return dial();
  const bool is_complete = check_->error().empty();
  add("publish", is_complete,
      is_complete ? fmt::format("test messages below '{}' were sent and compared", test_topic_)
                  : check_->error());
  for (const std::string& caveat : check_->caveats()) add(kCaveatStep, true, caveat);
  report_untested();
}

void BridgeTrial::report_untested() {
  if (test_topic_.empty())
    add(kUntestedStep, true,
        "whether messages arrive, and retained ones too; to find out, add --publish=TOPIC");
  if (std::ranges::any_of(settings_.topics, comes_in) && !settings_.clean_session)
    add(kUntestedStep, true,
        "a restart of the other site, and its queue limit; either can lose the messages that wait "
        "there for the bridge");
  next_address();
}

}  // namespace tandemq
