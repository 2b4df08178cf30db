// StreamBuffer: the queue from the core thread to one admin stream. The core never waits: if the
// reader falls behind, QoS 0 messages and trace events are omitted and counted. Shared by the core
// thread, which puts, and the stream's thread, which takes.
#pragma once

#include "base/mailbox.hpp"
#include "base/os/semaphore.hpp"
#include "base/time.hpp"
#include "broker/telemetry/trace.hpp"
#include "storage/journal/message.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace tandemq {

struct ArrivedMessage {
  Instant at;
  MessageRef message;
  std::uint16_t packet_id = 0;
  mqtt::QoS qos{};
  bool retain = false;
};

// Asks the reader to report when it has taken all earlier items (NotifyWhenSent).
struct PageEnd {};

// The last item of a stream.
struct StreamEnd {
  std::string error;  // Empty if the stream ended normally.
};

using StreamItem = std::variant<ArrivedMessage, TraceEvent, PageEnd, StreamEnd>;

class StreamBuffer {
 public:
  static constexpr std::size_t kItemsMax = 10'000;
  static constexpr std::size_t kBytesMax = 64U << 20U;

  StreamBuffer();

  void put(StreamItem item);  // Queues the item, regardless of the limits.
  // Queues the item. If the buffer is full, drops it and counts it as omitted.
  void put_or_omit(StreamItem item);

  struct Taken {
    std::vector<StreamItem> items;
    std::uint64_t omitted = 0;  // Items omitted since the last take().
  };
  // Removes and returns all queued items. Waits up to `timeout` if there are none yet.
  Taken take(Milliseconds timeout);

 private:
  Semaphore wake_;
  Mailbox<StreamItem> items_;
  std::atomic<std::size_t> waiting_count_{0};
  std::atomic<std::size_t> waiting_bytes_{0};
  std::atomic<std::uint64_t> omitted_{0};
};

}  // namespace tandemq
