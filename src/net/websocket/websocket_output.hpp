// WebSocketOutput: puts the packets that an Outbox holds into binary frames, with pongs and the
// close between them. A frame has one packet: more are allowed [MQTT-6.0.0-2], but Paho C leaves
// the second unread until more comes. Small packets are copied behind their headers, so that many
// leave with one system call; large ones stay where they are. What it owes by itself is bounded:
// one pong, one close, one answer to an upgrade. Touches no socket. Owned by a WebSocketStream; its
// hub's thread.
#pragma once

#include "net/outbox.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <sys/uio.h>

namespace tandemq {

class WebSocketOutput {
 public:
  void put(std::string bytes);  // Leaves as it is, before all frames.
  // Takes the place of one that has not begun to leave (RFC 6455 section 5.5.3).
  void pong(std::string body);
  void close(std::uint16_t code);  // Behind all that the outbox holds; the first one counts.

  // As those of Outbox, which they use. gather() begins new frames when none is under way.
  std::size_t gather(Outbox& outbox, PendingPool& pool, std::span<iovec> views);
  void sent(std::size_t size, Outbox& outbox, PendingPool& pool);
  void clear();  // Together with the outbox.
  [[nodiscard]] bool empty(const Outbox& outbox) const;

 private:
  void begin(Outbox& outbox, PendingPool& pool);

  std::string head_;            // What leaves next: whole frames, and perhaps a header.
  std::size_t head_sent_ = 0;   // Of it.
  std::size_t frame_left_ = 0;  // Of the outbox: the large packet behind that header.
  std::optional<std::string> pong_;
  std::uint16_t close_ = 0;  // 0: not yet.
  bool close_sent_ = false;  // Or in head_.
};

}  // namespace tandemq
