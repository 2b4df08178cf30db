#include "server/net/websocket/websocket_output.hpp"

#include "base/ensure.hpp"
#include "base/wire.hpp"
#include "mqtt/frame.hpp"
#include "outbound/websocket_input.hpp"
#include "outbound/websocket_wire.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kCopiedMax = 4'096;     // The size of the largest packet that is copied.
constexpr std::size_t kGatherBytes = 16'384;  // The bytes of frames that are sent together.

}  // namespace

void WebSocketOutput::put(std::string bytes) {
  head_ = std::move(bytes);
}

void WebSocketOutput::pong(std::string body) {
  pong_ = std::move(body);
}

void WebSocketOutput::close(std::uint16_t code) {
  if (close_ == 0) close_ = code;
}

void WebSocketOutput::begin(Outbox& outbox, PendingPool& pool) {
  if (close_sent_) return;
  if (pong_) {
    add_websocket_header(head_, kWebSocketPong, pong_->size());
    head_ += *pong_;
    pong_.reset();
  }
  while (!outbox.empty() && head_.size() < kGatherBytes) {
    const ByteView bytes = outbox.front();
    const mqtt::Frame packet = mqtt::cut_frame(bytes, mqtt::kPacketSizeMax);
    ENSURE(packet.size > 0, "an outbox holds whole packets");
    add_websocket_header(head_, kWebSocketBinary, packet.size);
    if (packet.status != mqtt::FrameStatus::complete || packet.size > kCopiedMax) {
      frame_left_ = packet.size;
      return;
    }
    head_.append(bytes.substr(0, packet.size));
    outbox.sent(packet.size, pool);
  }
  if (!outbox.empty() || close_ == 0) return;
  add_websocket_header(head_, kWebSocketClose, sizeof(close_));
  Writer(head_).u16(close_);
  close_sent_ = true;
}

std::size_t WebSocketOutput::gather(Outbox& outbox, PendingPool& pool, std::span<iovec> views) {
  if (head_.empty() && frame_left_ == 0) begin(outbox, pool);
  std::size_t filled = 0;
  if (head_sent_ < head_.size())
    views[filled++] = {head_.data() + head_sent_, head_.size() - head_sent_};
  if (frame_left_ == 0) return filled;
  filled += outbox.gather(views.subspan(filled));
  std::size_t left = frame_left_;
  for (std::size_t i = head_.empty() ? 0 : 1; i < filled; ++i) {
    views[i].iov_len = std::min(views[i].iov_len, left);
    left -= views[i].iov_len;
    if (left == 0) return i + 1;
  }
  return filled;
}

void WebSocketOutput::sent(std::size_t size, Outbox& outbox, PendingPool& pool) {
  const std::size_t of_head = std::min(size, head_.size() - head_sent_);
  head_sent_ += of_head;
  if (head_sent_ == head_.size()) {
    std::string().swap(head_);  // Frees the memory.
    head_sent_ = 0;
  }
  size -= of_head;
  if (size == 0) return;
  frame_left_ -= size;
  outbox.sent(size, pool);
}

void WebSocketOutput::clear() {
  std::string().swap(head_);
  head_sent_ = frame_left_ = 0;
  pong_.reset();
  close_sent_ = true;
}

bool WebSocketOutput::empty(const Outbox& outbox) const {
  return head_.empty() && (close_sent_ || (outbox.empty() && !pong_ && close_ == 0));
}

}  // namespace tandemq
