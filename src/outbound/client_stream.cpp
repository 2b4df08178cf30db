#include "outbound/client_stream.hpp"

#include "base/base64.hpp"
#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "outbound/websocket_wire.hpp"

#include <system_error>

#include <asio/post.hpp>
#include <asio/write.hpp>
#include <netinet/tcp.h>
#include <openssl/rand.h>

namespace tandemq {
namespace {

constexpr std::size_t kFramePayloadMax = 65'535;

// The value is the code of the server's close frame, or minus the code with which we refuse a
// frame.
class WebSocketErrors final : public std::error_category {
 public:
  [[nodiscard]] const char* name() const noexcept override { return "websocket"; }
  [[nodiscard]] std::string message(int code) const override {
    if (code > 0) return fmt::format("WebSocket close code {}", code);
    return -code == kWebSocketUnsupportedData ? "a WebSocket text frame, but MQTT is binary"
                                              : "an invalid WebSocket frame";
  }
};

asio::error_code websocket_error(const WebSocketInput::Parsed& parsed) {
  static const WebSocketErrors category;
  return {parsed.invalid ? -parsed.close : parsed.close, category};
}

std::string unpredictable_bytes(std::size_t size) {
  std::string bytes(size, '\0');
  ENSURE(RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(size)) == 1,
         "OpenSSL has random bytes");
  return bytes;
}

// Returns zeros for a closed socket.
tcp_info tcp_info_of(asio::ip::tcp::socket& socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  ::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size);
  return info;
}

void read_below_websocket(ClientStream& stream, asio::mutable_buffer buffer,
                          ClientStream::Done done) {
  if (stream.tls) return stream.tls->async_read_some(buffer, std::move(done));
  stream.socket.async_read_some(buffer, std::move(done));
}

void write_below_websocket(ClientStream& stream, asio::const_buffer buffer,
                           ClientStream::Done done) {
  if (stream.tls) return asio::async_write(*stream.tls, buffer, std::move(done));
  asio::async_write(stream.socket, buffer, std::move(done));
}

}  // namespace

std::string new_websocket_key() {
  return encode_base64(unpredictable_bytes(kWebSocketKeyBytes));
}

ClientWebSocket::executor_type ClientWebSocket::get_executor() {
  return owner_.socket.get_executor();
}

void ClientWebSocket::async_read_some(asio::mutable_buffer buffer, Done done) {
  if (end_) return asio::post(get_executor(), [done, error = end_] { done(error, 0); });
  Done unpack = [this, keep = owner_.shared_from_this(), buffer, done = std::move(done)](
                    const asio::error_code& error, std::size_t size) {
    WebSocketInput::Parsed parsed = input_.parse({static_cast<char*>(buffer.data()), size});
    if (parsed.close != 0) {
      close_code_ = parsed.close;
      end_ = websocket_error(parsed);
    } else if (parsed.ping) {
      pong_ = std::move(parsed.ping);
      flush();
    }
    if (error || parsed.size > 0) return done(error, parsed.size);
    async_read_some(buffer, done);
  };
  read_below_websocket(owner_, buffer, std::move(unpack));
}

void ClientWebSocket::async_write_some(asio::const_buffer buffer, Done done) {
  waiting_ = ByteView(static_cast<const char*>(buffer.data()), buffer.size());
  waiting_ = waiting_.substr(0, kFramePayloadMax);
  on_written_ = std::move(done);
  flush();
}

// asio tries to write at once, so the frame leaves before the socket is closed.
void ClientWebSocket::close() {
  if (!sending_.empty()) return;
  std::string code;
  Writer(code).u16(close_code_);
  add_frame(kWebSocketClose, code);
  send(nullptr, 0);
}

void ClientWebSocket::add_frame(std::uint8_t opcode, ByteView payload) {
  add_masked_frame(sending_, opcode, payload, unpredictable_bytes(kWebSocketMaskBytes));
}

void ClientWebSocket::flush() {
  if (!sending_.empty() || (!pong_ && !on_written_)) return;
  if (pong_) add_frame(kWebSocketPong, *pong_);
  pong_.reset();
  if (on_written_) add_frame(kWebSocketBinary, waiting_);
  send(std::exchange(on_written_, nullptr), waiting_.size());
}

void ClientWebSocket::send(Done done, std::size_t payload_size) {
  Done sent = [this, keep = owner_.shared_from_this(), done = std::move(done), payload_size](
                  const asio::error_code& error, std::size_t) {
    sending_.clear();
    if (done) done(error, error ? 0 : payload_size);
    flush();
  };
  write_below_websocket(owner_, asio::buffer(sending_), std::move(sent));
}

ClientStream::ClientStream(asio::io_context& io) : socket(io) {}
ClientStream::~ClientStream() = default;

void ClientStream::read_some(asio::mutable_buffer buffer, Done done) {
  if (websocket) return websocket->async_read_some(buffer, std::move(done));
  read_below_websocket(*this, buffer, std::move(done));
}

void ClientStream::write(asio::const_buffer buffer, Done done) {
  if (websocket) return asio::async_write(*websocket, buffer, std::move(done));
  write_below_websocket(*this, buffer, std::move(done));
}

bool ClientStream::is_sending() {
  constexpr Milliseconds kRecent = 2s;
  const tcp_info info = tcp_info_of(socket);
  return info.tcpi_unacked > 1 && Milliseconds(info.tcpi_last_ack_recv) < kRecent;
}

bool ClientStream::is_silent() {
  constexpr Milliseconds kOverdue = kKeepaliveIdle + 3s;
  const tcp_info info = tcp_info_of(socket);
  return (info.tcpi_probes > 0 || info.tcpi_unacked > 0) &&
         Milliseconds(std::min(info.tcpi_last_ack_recv, info.tcpi_last_data_recv)) >= kOverdue;
}

void ClientStream::close() {
  if (websocket && socket.is_open()) websocket->close();
  asio::error_code ignored;  // Nothing can be done about an error here.
  socket.close(ignored);
}

}  // namespace tandemq
