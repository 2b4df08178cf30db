#include "sink/sink_link.hpp"

#include "config/text_files.hpp"
#include "mqtt/frame.hpp"
#include "outbound/client_tls.hpp"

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
  return make_client_context(
      {"broker.", settings.ca, settings.cert, settings.key, kSinkServiceUser});
}

SinkLink::SinkLink(asio::io_context& io, const SinkSettings& settings, Callbacks callbacks)
    : io_(io), settings_(settings), callbacks_(std::move(callbacks)), retry_timer_(io) {}

SinkLink::~SinkLink() {
  if (connection_) connection_->close();
}

void SinkLink::acknowledge(const std::vector<std::uint16_t>& packet_ids) {
  if (!protocol_) return;
  protocol_->acknowledge(packet_ids);
  advance();
}

void SinkLink::report(mqtt::SinkReport kind, const std::string& text) {
  if (std::exchange(reports_[kind], text) == text || !protocol_) return;
  protocol_->report(kind, text);
  advance();
}

// Reads the files again if they were read a while ago, so that a new certificate needs no restart.
Result<void> SinkLink::load_tls_files() {
  const auto now = std::chrono::steady_clock::now();
  if (!settings_.broker_tls || (tls_ && now - tls_loaded_at_ < kTlsReloadInterval)) return {};
  auto context = make_broker_tls(settings_);
  if (!context) return tl::unexpected(std::move(context.error()));
  tls_ = std::move(*context);
  tls_loaded_at_ = now;
  return {};
}

void SinkLink::dial() {
  if (const auto loaded = load_tls_files(); !loaded) return on_ended(loaded.error().text, true);
  connection_ = std::make_shared<MqttConnection>(io_);
  connection_->dial(
      {settings_.broker_host, settings_.broker_port, tls_}, [this](const Result<void>& dialed) {
        if (dialed) return begin();
        const bool is_closed = connection_->failed_step() == kDialTcp;
        on_ended(dialed.error().text + (is_closed ? " (normal on a standby)" : ""), false);
      });
}

// The password is read each time, so that a new one needs no restart.
void SinkLink::begin() {
  std::optional<std::string> password;
  if (!settings_.password_file.empty()) {
    auto line = read_first_line(settings_.password_file, kSinkServiceUser);
    if (!line) return on_ended("broker.password_file: " + line.error().text, true);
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

// Passes on the rows and packets of the protocol, and reads while there is room for more rows.
void SinkLink::advance() {
  if (std::vector<SinkRow> rows = protocol_->take_rows(); !rows.empty())
    callbacks_.rows(std::move(rows));
  connection_->queue(protocol_->take_packets());
  for (const std::string& warning : protocol_->take_warnings()) callbacks_.warn(warning);
  if (protocol_->is_serving() && (!served_ || unsubscribed_ != protocol_->unsubscribed())) {
    served_ = true;
    unsubscribed_ = protocol_->unsubscribed();
    callbacks_.changed();
  }
  if (!protocol_->end().empty()) return on_ended(protocol_->end(), protocol_->was_refused());
  connection_->flush();
  if (callbacks_.has_room()) connection_->read();
}

void SinkLink::on_ended(std::string reason, bool refused) {
  const bool is_new = served_ || reason != last_error_;
  const bool had_begun = protocol_.has_value();
  if (connection_) std::exchange(connection_, nullptr)->close();
  protocol_.reset();
  served_ = false;
  unsubscribed_.clear();
  last_error_ = std::move(reason);
  if (had_begun) callbacks_.lost();
  if (is_new) callbacks_.changed();
  retry_timer_.expires_after(refused ? kRefusedPause : kRetryPause);
  retry_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) dial();
  });
}

}  // namespace tandemq
