// Outbox holds the output of a connection that the socket has not accepted yet. Packets are encoded
// directly into it. Large payloads are not copied, but referenced at their position among the
// bytes. An empty outbox holds no memory: its buffers come from the hub's pool, and return there
// when everything is sent. Does no I/O. Owned by a ClientSocket; its hub's thread.
#pragma once

#include "base/wire.hpp"
#include "storage/journal/message.hpp"

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <sys/uio.h>

namespace tandemq {

// With separate_packets, the most writes to one socket before the other sockets have their turn.
inline constexpr std::size_t kSeparateWritesMax = 128;

// The content of an outbox that is not empty.
struct PendingOutput {
  // A referenced payload that follows the first `offset` bytes of `bytes`.
  struct Shared {
    std::size_t offset = 0;
    MessageRef message;
  };
  std::string bytes;
  std::vector<Shared> shared;
  std::size_t bytes_sent = 0;     // The length of the sent prefix of `bytes`.
  std::size_t bytes_counted = 0;  // The length of the prefix of `bytes` that was added to `unsent`.
  std::size_t shared_count = 0;   // The number of completely sent payloads in `shared`.
  std::size_t shared_sent = 0;    // The sent bytes of the payload at shared_count.
  std::size_t unsent = 0;         // The total of unsent bytes, including payloads.
  std::size_t before_mark = 0;    // The unsent bytes that precede the last Outbox::mark().
  std::size_t packet_left = 0;    // The unsent bytes of the packet of Outbox::gather_packet().
};

// Buffers to reuse, bounded in number and size. Owned by a hub.
class PendingPool {
 public:
  std::unique_ptr<PendingOutput> take();
  // Keeps the buffer for reuse, or frees it if it is large or the pool is full.
  void give_back(std::unique_ptr<PendingOutput>&& pending);
  [[nodiscard]] std::size_t count() const { return spare_.size(); }

 private:
  // A stack, because the last used buffer is still in the CPU cache.
  std::vector<std::unique_ptr<PendingOutput>> spare_;
};

class Outbox {
 public:
  // Returns the string to which encoded packets are appended. Call written() afterwards.
  std::string& tail(PendingPool& pool);
  void written();
  void add_shared(MessageRef message);  // Appends a reference to the message's payload.

  // Points `views` at the next bytes to send, in order. Returns the number of views filled.
  std::size_t gather(std::span<iovec> views) const;
  // Like gather(), but stops at the end of the first packet. Needs two views and an outbox that is
  // not empty, and must not be mixed with gather().
  std::size_t gather_packet(std::span<iovec> views);
  // Returns the next contiguous bytes to send, which are at least a packet up to its payload. Must
  // not be called while a referenced payload is partly sent.
  [[nodiscard]] ByteView front() const;
  // Removes `size` sent bytes, and returns the buffers to the pool when nothing is left.
  void sent(std::size_t size, PendingPool& pool);
  void clear(PendingPool& pool);
  // Remembers the current end of the output. has_sent_mark() returns whether all before it is sent.
  void mark();
  [[nodiscard]] bool has_sent_mark() const { return empty() || pending_->before_mark == 0; }

  [[nodiscard]] bool empty() const { return pending_ == nullptr || pending_->unsent == 0; }
  [[nodiscard]] std::size_t size() const { return pending_ == nullptr ? 0 : pending_->unsent; }
  // Returns the number of unsent bytes, not counting the referenced payloads, which are in memory
  // anyway until they are acknowledged.
  [[nodiscard]] std::size_t owned_size() const;
  // Returns the number of referenced payloads that are not completely sent.
  [[nodiscard]] std::size_t shared_count() const;

 private:
  std::unique_ptr<PendingOutput> pending_;
};

}  // namespace tandemq
