#include "sink/sink_link.hpp"

#include "config/text_files.hpp"
#include "mqtt/decode.hpp"
#include "mqtt/encode.hpp"
#include "mqtt/frame.hpp"

#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include <asio/buffer.hpp>
#include <asio/write.hpp>

namespace tandemq {
namespace {

constexpr std::size_t kInputBytes = 262'144;
constexpr std::int64_t kDialMax_ms = 10'000;
constexpr std::int64_t kRetry_ms = 500;
// The broker makes addresses wait that send wrong passwords, and other programs share ours.
constexpr std::int64_t kRetryRefused_ms = 30'000;

Instant wall_clock() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return {std::chrono::duration_cast<std::chrono::milliseconds>(now).count()};
}

}  // namespace

// What is still under way keeps it.
struct SinkLink::Wire : std::enable_shared_from_this<Wire> {
  Wire(SinkLink& owner, std::shared_ptr<ClientStream> to, std::optional<std::string> password)
      : link(&owner),
        stream(std::move(to)),
        protocol(owner.settings_, std::move(password), wall_clock()),
        timer(owner.io_),
        buffer(kInputBytes, '\0') {}

  void run() {
    tick();
    go_on();
  }

  void close() {
    link = nullptr;
    timer.cancel();
    stream->close();
  }

  void go_on() {
    if (link == nullptr) return;
    if (std::vector<SinkRow> rows = protocol.take_rows(); !rows.empty())
      link->callbacks_.rows(std::move(rows));
    for (const mqtt::Packet& packet : protocol.take_packets())
      mqtt::encode(packet, mqtt::Version::v5, unsent);
    for (const std::string& warning : protocol.take_warnings()) link->callbacks_.warn(warning);
    if (protocol.serves() && (!served || unsubscribed != protocol.unsubscribed())) {
      served = true;
      unsubscribed = protocol.unsubscribed();
      link->callbacks_.changed();
    }
    if (!protocol.end().empty()) {
      SinkLink* const owner = link;
      close();
      return owner->ended(protocol.end(), protocol.was_refused());
    }
    send();
    read();
  }

  void send() {
    if (!sending.empty() || unsent.empty()) return;
    sending.swap(unsent);
    asio::async_write(stream->socket, asio::buffer(sending),
                      [self = shared_from_this()](const asio::error_code& error, std::size_t) {
                        self->sending.clear();
                        self->check(error);
                        self->go_on();
                      });
  }

  void read() {
    if (reading || !link->callbacks_.has_room()) return;
    reading = true;
    stream->socket.async_read_some(
        asio::buffer(buffer),
        [self = shared_from_this()](const asio::error_code& error, std::size_t size) {
          self->reading = false;
          self->input.append(self->buffer.data(), size);
          self->take_packets();
          self->check(error);
          self->go_on();
        });
  }

  void take_packets() {
    const Instant now = wall_clock();
    std::size_t taken = 0;
    while (protocol.end().empty()) {
      const ByteView rest = ByteView(input).substr(taken);
      const mqtt::Frame frame = mqtt::cut_frame(rest, mqtt::kPacketSizeMax);
      if (frame.status == mqtt::FrameStatus::need_more) break;
      auto packet = mqtt::decode(rest.substr(0, frame.size), mqtt::Version::v5);
      if (!packet)
        return protocol.fail("the broker sends a packet that is not valid: " + packet.error().why);
      taken += frame.size;
      protocol.take(std::move(*packet), now);
    }
    input.erase(0, taken);
  }

  void check(const asio::error_code& error) {
    if (error) protocol.fail("the connection is closed: " + error.message());
  }

  void tick() {
    timer.expires_after(std::chrono::seconds(1));
    timer.async_wait([self = shared_from_this()](const asio::error_code& error) {
      if (error || self->link == nullptr) return;
      self->protocol.tick(wall_clock(), self->reading);
      self->tick();
      self->go_on();
    });
  }

  SinkLink* link;  // Null: closed.
  const std::shared_ptr<ClientStream> stream;
  SinkProtocol protocol;
  asio::steady_timer timer;
  std::string buffer;
  std::string input;    // Of which no packet is complete.
  std::string sending;  // Under way.
  std::string unsent;   // What goes next.
  bool reading = false;
  bool served = false;
  std::string unsubscribed;  // At the last call of Callbacks::changed.
};

SinkLink::SinkLink(asio::io_context& io, const SinkSettings& settings, Callbacks callbacks)
    : io_(io), settings_(settings), callbacks_(std::move(callbacks)), timer_(io) {}

SinkLink::~SinkLink() {
  if (dialer_) dialer_->cancel();
  if (wire_) wire_->close();
}

void SinkLink::start() {
  dial();
}

bool SinkLink::connected() const {
  return wire_ && wire_->served;
}

void SinkLink::acknowledge(const std::vector<std::uint16_t>& packet_ids) {
  if (!wire_) return;
  wire_->protocol.acknowledge(packet_ids);
  wire_->go_on();
}

void SinkLink::report(mqtt::SinkReport kind, const std::string& text) {
  if (std::exchange(reports_[kind], text) == text || !wire_) return;
  wire_->protocol.report(kind, text);
  wire_->go_on();
}

std::string SinkLink::unsubscribed() const {
  return wire_ ? wire_->unsubscribed : std::string();
}

void SinkLink::dial() {
  dialer_ = Dialer::dial(io_, {settings_.broker_host, settings_.broker_port}, [this](auto dialled) {
    dialer_ = nullptr;
    timer_.cancel();
    if (!dialled) return ended(dialled.error().text, false);
    begin(*dialled);
  });
  timer_.expires_after(std::chrono::milliseconds(kDialMax_ms));
  timer_.async_wait([this](const asio::error_code& error) {
    if (error || !dialer_) return;
    std::exchange(dialer_, nullptr)->cancel();
    ended("it does not answer in time", false);
  });
}

// The password is read each time, so that a new one needs no restart.
void SinkLink::begin(const std::shared_ptr<ClientStream>& stream) {
  std::optional<std::string> password;
  if (!settings_.password_file.empty()) {
    auto line = read_first_line(settings_.password_file, kSinkServiceUser);
    if (!line) return ended("broker.password_file: " + line.error().text, true);
    password = std::move(*line);
  }
  wire_ = std::make_shared<Wire>(*this, stream, std::move(password));
  for (const auto& [kind, text] : reports_) wire_->protocol.report(kind, text);
  wire_->run();
}

void SinkLink::ended(const std::string& why, bool refused) {
  const bool is_new = connected() || why != why_;
  const std::shared_ptr<Wire> wire = std::exchange(wire_, nullptr);  // It may have called us.
  why_ = why;
  if (wire) callbacks_.lost();
  if (is_new) callbacks_.changed();
  retry_in(refused ? kRetryRefused_ms : kRetry_ms);
}

void SinkLink::retry_in(std::int64_t ms) {
  timer_.expires_after(std::chrono::milliseconds(ms));
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) dial();
  });
}

}  // namespace tandemq
