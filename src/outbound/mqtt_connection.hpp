// MqttConnection is a connection of an MQTT client to a broker. It dials, decodes the packets that
// arrive and writes the queued ones in batches. It knows no rule of MQTT: the owner decides what to
// send, when to read and when to close. Bridges, `bridge test`, the sink and the drill use it.
//
// Create it with std::make_shared. Pending operations keep it alive, and no callback runs after
// close(), so callbacks may point to an owner that calls close() before it is destroyed.
// One io_context, one thread.
#pragma once

#include "base/result.hpp"
#include "mqtt/packet.hpp"
#include "outbound/client_stream.hpp"
#include "outbound/dialer.hpp"
#include "outbound/packet_input.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

// The error of a dial that has not finished within 10 seconds.
inline constexpr std::string_view kDialTimedOut = "it does not respond in time";

class MqttConnection : public std::enable_shared_from_this<MqttConnection> {
 public:
  enum class Failure : std::uint8_t { read, write, invalid_packet };

  struct Handlers {
    // Called at the end of each read. It must call next_packet() until that returns nothing.
    std::function<void()> received;
    // Called with the system's message, or with the error of PacketInput::next().
    std::function<void(Failure, const std::string& detail)> failed;
    // Called last after each read and each write, also after one that has failed.
    std::function<void()> progress;
    // Called once a second, if it is set.
    std::function<void()> tick{};
  };

  explicit MqttConnection(asio::io_context& io);

  // Connects with a Dialer, and calls `done` once, never within dial(). An error is a clause, and
  // leaves the connection closed.
  void dial(ServerAddress address, std::function<void(Result<void>)> done,
            Dialer::Passed passed = nullptr);
  // Returns the step at which dial() has failed, such as kDialTls. Call it only after an error.
  [[nodiscard]] std::string_view failed_step() const { return dialer_->current_step(); }
  // Takes ownership of a connected stream socket of any family, instead of dialing.
  void adopt(int socket);
  // Sets the protocol version, the size limit of incoming packets and the handlers. Call it once,
  // before any of the methods that queue, write or read.
  void start(mqtt::Version version, std::uint32_t packet_size_max, Handlers handlers,
             std::size_t read_bytes = 65'536);
  void close();

  // Encodes packets for the next flush().
  void queue(const mqtt::Packet& packet);
  void queue(const std::vector<mqtt::Packet>& packets);
  // Starts to write the queued packets, unless a write is under way or the socket is not open.
  void flush();
  // Starts one read, unless a read is under way or the socket is not open.
  void read();
  // Returns the next received packet, or nothing if none is complete. For an invalid packet, calls
  // Handlers::failed and returns nothing.
  std::optional<mqtt::Packet> next_packet();

  [[nodiscard]] bool is_open() const { return stream_->socket.is_open(); }
  [[nodiscard]] bool is_reading() const { return reading_; }
  // Returns the bytes that are queued or being written.
  [[nodiscard]] std::size_t backlog() const { return sending_.size() + queued_.size(); }
  // Returns the size of the queued packets other than PUBLISH and UNSUBSCRIBE. It grows without a
  // bound if the broker sends packets and does not read the responses.
  [[nodiscard]] std::size_t queued_response_bytes() const { return response_bytes_; }
  [[nodiscard]] ClientStream& stream() { return *stream_; }

 private:
  void finish_dial(Result<void> result);
  void finish_io(Failure kind, const asio::error_code& error);
  void schedule_tick();

  asio::io_context& io_;
  asio::steady_timer timer_;        // The deadline of the dial, and then the next tick.
  std::shared_ptr<Dialer> dialer_;  // Null before a dial, and after a successful one.
  std::function<void(Result<void>)> dialed_;
  std::shared_ptr<ClientStream> stream_;  // Never null.
  Handlers handlers_;
  mqtt::Version version_{};
  std::optional<PacketInput> input_;
  std::string read_buffer_;
  std::string sending_;  // The bytes of the write under way.
  std::string queued_;   // The bytes of the next write.
  std::size_t response_bytes_ = 0;
  bool reading_ = false;
  bool closed_ = false;
};

}  // namespace tandemq
