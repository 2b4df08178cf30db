// SinkLink: the connection to the broker, as long as the process runs: it dials, lets a
// SinkProtocol talk, and tries again when the connection is lost. On the standby of a pair nothing
// listens, so it tries each half second until this node leads. Owned by a SinkService; one
// io_context, one thread.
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

class SinkLink {
 public:
  struct Callbacks {
    std::function<void(std::vector<SinkRow>&&)> rows;  // The broker has sent them.
    std::function<bool()> has_room;                    // For more.
    std::function<void()> lost;     // The connection: the broker sends again what it has sent.
    std::function<void()> changed;  // connected(), unsubscribed() or last_error().
    std::function<void(const std::string&)> warn;  // A sentence for the log.
  };

  SinkLink(asio::io_context& io, const SinkSettings& settings, Callbacks callbacks);
  ~SinkLink();
  SinkLink(const SinkLink&) = delete;
  SinkLink& operator=(const SinkLink&) = delete;

  void start() { dial(); }
  // Of the present connection. Also reads on if there was no room.
  void acknowledge(const std::vector<std::uint16_t>& packet_ids);
  // Reports the problem to the broker, also on later connections. An empty text ends it.
  void report(mqtt::SinkReport kind, const std::string& text);
  [[nodiscard]] bool connected() const { return served_; }
  // Returns SinkProtocol::unsubscribed() as of the last call of Callbacks::changed.
  [[nodiscard]] const std::string& unsubscribed() const { return unsubscribed_; }
  [[nodiscard]] const std::string& last_error() const {
    return last_error_;
  }  // It is not connected.

 private:
  Result<void> load_tls_files();
  void dial();
  void begin();
  void advance();
  void on_ended(std::string reason, bool refused);

  asio::io_context& io_;
  const SinkSettings& settings_;
  const Callbacks callbacks_;
  asio::steady_timer retry_timer_;
  std::shared_ptr<MqttConnection> connection_;  // Null between two tries.
  std::optional<SinkProtocol> protocol_;        // Empty until the dial has succeeded.
  bool served_ = false;                         // Whether this connection has begun to serve.
  std::string unsubscribed_;
  std::shared_ptr<asio::ssl::context> tls_;  // Null without TLS.
  std::chrono::steady_clock::time_point tls_loaded_at_;
  std::string last_error_;
  std::map<mqtt::SinkReport, std::string> reports_;
};

}  // namespace tandemq
