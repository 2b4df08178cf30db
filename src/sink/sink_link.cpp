#include "sink/sink_link.hpp"

#include "config/text_files.hpp"
#include "mqtt/frame.hpp"
#include "outbound/client_tls.hpp"
#include "sink/sink_process.hpp"

#include <chrono>
#include <optional>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kInputBytes = 262'144;
constexpr Milliseconds kRetryPause = 500ms;
// The broker penalises an address for wrong passwords, and other programs share this address.
constexpr Milliseconds kRefusedPause = 30s;
// Loading the system's CAs is too slow to repeat for each attempt on a standby.
constexpr Seconds kTlsReloadInterval = 30s;

Instant wall_clock() {
  return to_instant(std::chrono::system_clock::now());
}

}  // namespace

Result<std::shared_ptr<asio::ssl::context>> make_broker_tls(const SinkSettings& settings) {
  if (!settings.broker_tls) return std::shared_ptr<asio::ssl::context>();
  return make_client_context(
      {"broker.", settings.ca, settings.cert, settings.key, kSinkServiceUser});
}

SinkLink::SinkLink(asio::io_context& io, const SinkSettings& settings, Callbacks callbacks)
    : io_(io), settings_(settings), callbacks_(std::move(callbacks)), retry_timer_(io) {}

SinkLink::~SinkLink() {
  if (connection_) connection_->close();
}

void SinkLink::start() {
  if (!std::exchange(started_, true)) dial();
}

void SinkLink::stop() {
  started_ = false;
  retry_timer_.cancel();
  close();
  last_error_.clear();
}

void SinkLink::send(const std::vector<mqtt::Packet>& packets) {
  if (!protocol_ || packets.empty()) return;
  connection_->queue(packets);
  transmit();
}

void SinkLink::acknowledge(const std::vector<std::uint16_t>& packet_ids) {
  if (!protocol_) return;
  protocol_->acknowledge(packet_ids);
  transmit();
}

void SinkLink::report(mqtt::SinkReport kind, const std::string& text) {
  if (std::exchange(reports_[kind], text) == text || !protocol_) return;
  protocol_->report(kind, text);
  transmit();
}

void SinkLink::report_event(mqtt::SinkReport kind, const std::string& text, std::uint64_t count) {
  protocol_->report_event(kind, text, count);
  transmit();
}

// Reads the files again if they were read a while ago, so that a new certificate needs no restart.
Result<void> SinkLink::load_tls_files() {
  const auto now = std::chrono::steady_clock::now();
  if (tls_ && now - tls_loaded_at_ < kTlsReloadInterval) return {};
  TRY(context, make_broker_tls(settings_));
  tls_ = std::move(*context);
  tls_loaded_at_ = now;
  return {};
}

void SinkLink::dial() {
  if (const auto loaded = load_tls_files(); !loaded)
    return on_ended(loaded.error().text, Ending::refused);
  connection_ = std::make_shared<MqttConnection>(io_);
  connection_->dial({settings_.broker_host, settings_.broker_port, tls_},
                    [this](const Result<void>& dialed) {
                      if (dialed) return begin();
                      const bool is_closed = connection_->failed_step() == kDialTcp;
                      on_ended(dialed.error().text + (is_closed ? " (normal on a standby)" : ""),
                               is_closed ? Ending::closed : Ending::failed);
                    });
}

// The password is read each time, so that a new one needs no restart.
void SinkLink::begin() {
  std::optional<std::string> password;
  if (!settings_.password_file.empty()) {
    auto line = read_first_line(settings_.password_file, kSinkServiceUser);
    if (!line) return on_ended("broker.password_file: " + line.error().text, Ending::refused);
    password = std::move(*line);
  }
  protocol_.emplace(settings_, std::move(password), wall_clock());
  for (const auto& [kind, text] : reports_) protocol_->report(kind, text);
  MqttConnection::Handlers handlers;
  handlers.received = [this] {
    const Instant now = wall_clock();
    while (auto packet = connection_->next_packet()) protocol_->on_packet(std::move(*packet), now);
  };
  handlers.failed = [this](MqttConnection::Failure kind, const std::string& detail) {
    const bool is_invalid = kind == MqttConnection::Failure::invalid_packet;
    protocol_->fail((is_invalid ? "the broker " : "the connection is closed: ") + detail);
  };
  handlers.progress = [this] { advance(); };
  handlers.tick = [this] {
    protocol_->tick(wall_clock(), connection_->is_reading());
    advance();
  };
  connection_->start(mqtt::Version::v5, mqtt::kPacketSizeMax, std::move(handlers), kInputBytes);
  advance();
}

// Passes the output of the protocol on to the owner and to the broker.
void SinkLink::advance() {
  connection_->queue(protocol_->take_packets());
  std::vector<SinkMessage> messages = protocol_->take_messages();
  if (!messages.empty() && callbacks_.messages) callbacks_.messages(std::move(messages));
  for (const std::string& warning : protocol_->take_warnings()) sink_warn(warning);
  if (protocol_->is_serving() && (!served_ || unsubscribed_ != protocol_->unsubscribed())) {
    served_ = true;
    unsubscribed_ = protocol_->unsubscribed();
    callbacks_.changed();
  }
  if (const auto acks = protocol_->take_acks(); !acks.empty() && callbacks_.acks)
    callbacks_.acks(acks);
  if (!protocol_->end().empty())
    return on_ended(protocol_->end(), protocol_->was_refused() ? Ending::refused : Ending::closed);
  transmit();
}

// Writes the queued packets, and reads while there is room for more messages.
void SinkLink::transmit() {
  connection_->queue(protocol_->take_packets());
  connection_->flush();
  if (!callbacks_.has_room || callbacks_.has_room()) connection_->read();
}

void SinkLink::close() {
  if (connection_) std::exchange(connection_, nullptr)->close();
  protocol_.reset();
  served_ = false;
  unsubscribed_.clear();
}

void SinkLink::on_ended(std::string reason, Ending ending) {
  const bool is_new = served_ || reason != last_error_;
  const bool had_begun = protocol_.has_value();
  close();
  last_error_ = std::move(reason);
  ending_ = ending;
  if (had_begun && callbacks_.lost) callbacks_.lost();
  if (is_new) callbacks_.changed();
  retry_timer_.expires_after(ending == Ending::refused ? kRefusedPause : kRetryPause);
  retry_timer_.async_wait([this](const asio::error_code& error) {
    if (!error && started_ && !connection_) dial();
  });
}

}  // namespace tandemq
