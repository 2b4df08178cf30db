// StreamBuffer: what flows from the core to one stream of administration. The core never waits:
// when the reader is behind, items without an acknowledgement are skipped and counted.
// Shared by the core thread, which puts, and the stream's thread, which takes.
#pragma once

#include "base/mailbox.hpp"
#include "base/time.hpp"
#include "broker/telemetry/trace.hpp"
#include "journal/message.hpp"
#include "os/semaphore.hpp"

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

// The core wants to know when everything before has been taken (NotifyWhenSent).
struct PageEnd {};

// Nothing follows.
struct StreamEnd {
  std::string error;  // Empty: as it was wished.
};

using StreamItem = std::variant<ArrivedMessage, TraceEvent, PageEnd, StreamEnd>;

class StreamBuffer {
 public:
  static constexpr std::size_t kItemsMax = 10'000;
  static constexpr std::size_t kBytesMax = 64U << 20U;

  StreamBuffer();

  void put(StreamItem item);          // For what must not be left out.
  void put_or_omit(StreamItem item);  // For the rest.

  struct Taken {
    std::vector<StreamItem> items;
    std::uint64_t omitted = 0;  // Since the last time.
  };
  Taken take(Milliseconds timeout);  // Waits until there is an item, or for the timeout.

 private:
  Semaphore wake_;
  Mailbox<StreamItem> items_;
  std::atomic<std::size_t> waiting_count_{0};
  std::atomic<std::size_t> waiting_bytes_{0};
  std::atomic<std::uint64_t> omitted_{0};
};

}  // namespace tandemq
