// ClientStream is a connection that this process has opened: TCP, optionally with TLS, and
// optionally with WebSocket on top. ClientWebSocket is that top layer, as a byte stream for Asio.
// Created by a Dialer, and used on the one thread of its io_context.
#pragma once

#include "base/time.hpp"
#include "outbound/websocket_input.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ssl/stream.hpp>

namespace tandemq {

struct ClientStream;

inline constexpr Seconds kKeepaliveIdle = 5s;  // The silence before a TCP keepalive probe.

// Returns a new Sec-WebSocket-Key.
std::string new_websocket_key();

// Allows one read and one write at a time, each with a single buffer that is not empty. A read
// unpacks frames in the caller's buffer as they arrive, and responds to pings. Whatever the server
// sends, this class holds at most one write and two pongs. A close frame or an invalid frame is an
// error of the read, after the bytes that came before it.
class ClientWebSocket {
 public:
  using Done = std::function<void(const asio::error_code&, std::size_t)>;
  using executor_type = asio::ip::tcp::socket::executor_type;

  explicit ClientWebSocket(ClientStream& owner) : owner_(owner) {}

  executor_type get_executor();
  void async_read_some(asio::mutable_buffer buffer, Done done);
  void async_write_some(asio::const_buffer buffer, Done done);  // Sends one frame.
  // Sends a close frame if that is possible without waiting. The owner then closes the socket.
  void close();

 private:
  void add_frame(std::uint8_t opcode, ByteView payload);
  void flush();
  // Writes the frames in `sending_`, and then calls `done`, unless it is null, with `payload_size`
  // or an error.
  void send(Done done, std::size_t payload_size);

  ClientStream& owner_;
  WebSocketInput input_{WebSocketInput::From::server};
  asio::error_code end_;  // The error of all further reads.
  std::uint16_t close_code_ = kWebSocketNormal;
  std::string sending_;              // The frames of the write under way.
  std::optional<std::string> pong_;  // The payload of the last ping without a response.
  ByteView waiting_;                 // The caller's bytes that are not yet in a frame.
  Done on_written_;                  // The handler of `waiting_`; null: no bytes wait.
};

// Pending operations keep the stream alive, so its owner may drop it at any time.
struct ClientStream : std::enable_shared_from_this<ClientStream> {
  using Done = ClientWebSocket::Done;

  explicit ClientStream(asio::io_context& io);
  ~ClientStream();

  // These use the top layer of the stream: the WebSocket, else TLS, else the socket. The buffer
  // must stay valid until `done` is called with the number of bytes or an error.
  void read_some(asio::mutable_buffer buffer, Done done);
  void write(asio::const_buffer buffer, Done done);  // Writes the whole buffer.
  void close();  // Closes the socket. Pending operations end with an error.
  // Returns whether the peer has acknowledged data in the last two seconds while more is in flight.
  // On a slow link that is the only sign of progress during a large write.
  [[nodiscard]] bool is_sending();
  // Returns whether the peer has left our data or keepalive probes unacknowledged for some seconds.
  [[nodiscard]] bool is_silent();

  asio::ip::tcp::socket socket;  // The socket to the server, or to the proxy if there is one.
  std::optional<asio::ssl::stream<asio::ip::tcp::socket&>> tls;
  std::optional<ClientWebSocket> websocket;
};

}  // namespace tandemq
