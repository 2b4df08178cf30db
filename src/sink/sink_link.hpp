// SinkLink maintains the sink's connection to the broker: it connects, passes packets to a
// SinkProtocol, and reconnects after a failure. A standby does not accept clients, so there it
// retries twice a second until the node becomes the primary. Used only on the thread of its
// io_context, which it must outlive. Callbacks may call every method except stop().
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "outbound/mqtt_connection.hpp"
#include "sink/sink_protocol.hpp"
#include "sink/sink_settings.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ssl/context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

// Reads broker.ca, broker.cert and broker.key, and returns the TLS context for the connection, or
// null without TLS. The error names the setting and its file.
Result<std::shared_ptr<asio::ssl::context>> make_broker_tls(const SinkSettings& settings);

class SinkLink {
 public:
  struct Callbacks {
    // Reports a change of connected(), unsubscribed() or last_error().
    std::function<void()> changed;
    // Receives new messages, even before connected() is true. Optional, like the others below.
    std::function<void(std::vector<SinkMessage>&&)> messages{};
    std::function<bool()> has_room{};  // Returns whether more messages may be read.
    std::function<void(const std::vector<mqtt::Ack>&)> acks{};  // Receives responses to send().
    std::function<void()> lost{};  // Reports a disconnect; unacknowledged messages will be resent.
  };

  SinkLink(asio::io_context& io, const SinkSettings& settings, Callbacks callbacks);
  ~SinkLink();
  SinkLink(const SinkLink&) = delete;
  SinkLink& operator=(const SinkLink&) = delete;

  void start();  // Connects, unless the link is started.
  void stop();   // Closes the connection without a callback, and stays closed.
  // Sends packets on the current connection. Does nothing if there is none.
  void send(const std::vector<mqtt::Packet>& packets);
  // Acknowledges messages of the current connection, and resumes reading if there is room.
  void acknowledge(const std::vector<std::uint16_t>& packet_ids);
  // Reports a problem to the broker, on this and later connections. An empty text clears it.
  void report(mqtt::SinkReport kind, const std::string& text);
  // Reports an event to the broker once. Needs connected(), as does welcome().
  void report_event(mqtt::SinkReport kind, const std::string& text, std::uint64_t count);
  [[nodiscard]] const SinkWelcome& welcome() const { return protocol_->welcome(); }
  [[nodiscard]] bool connected() const { return served_; }
  // Returns whether the last attempt failed in a way that is normal on a standby.
  [[nodiscard]] bool is_turned_away() const { return ending_ == Ending::closed; }
  // Returns the first filter that the broker refuses and the reason, or an empty text, as of the
  // last call of Callbacks::changed.
  [[nodiscard]] const std::string& unsubscribed() const { return unsubscribed_; }
  // Returns why the last connection or attempt ended.
  [[nodiscard]] const std::string& last_error() const { return last_error_; }

 private:
  enum class Ending : std::uint8_t {
    closed,   // The port or the connection is closed.
    failed,   // The broker's name or its certificate is not accepted.
    refused,  // Only a changed setting can correct it.
  };

  Result<void> load_tls_files();
  void dial();
  void begin();
  void advance();
  void transmit();
  void close();
  void on_ended(std::string reason, Ending ending);

  asio::io_context& io_;
  const SinkSettings& settings_;
  const Callbacks callbacks_;
  asio::steady_timer retry_timer_;
  std::shared_ptr<MqttConnection> connection_;  // Null between attempts.
  std::optional<SinkProtocol> protocol_;        // Empty until the dial has succeeded.
  bool started_ = false;
  Ending ending_ = Ending::closed;
  bool served_ = false;  // Whether this connection has completed its SUBSCRIBE.
  std::string unsubscribed_;
  std::shared_ptr<asio::ssl::context> tls_;  // Null without TLS.
  std::chrono::steady_clock::time_point tls_loaded_at_;
  std::string last_error_;
  std::map<mqtt::SinkReport, std::string> reports_;
};

}  // namespace tandemq
