// CommandParts: one end of the exchange of forwarded commands. A message, which is a request or a
// page of a response, travels in parts. The other end confirms each part, and at most kWindowBytes
// are unconfirmed. So however large a message is, a heartbeat or a record waits behind little more
// than that window, including the kernel's buffers. Messages take turns.
// Owned by CommandForwarder and ForwardedCommands; pure, core thread.
#pragma once

#include "replication/protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// A message in parts. The core thread never joins them, as a large copy would delay heartbeats.
using PartedText = std::deque<std::string>;
// Splits `text` into parts of at most CommandPart::kBytesMax bytes. Returns at least one part.
PartedText split_into_parts(std::string_view text);

class CommandParts {
 public:
  static constexpr std::size_t kWindowBytes = 2 * CommandPart::kBytesMax;
  static constexpr std::size_t kMessageBytesMax = 512U << 20U;

  // Queues a message, which has at least one part, for the command with this number.
  void put(std::uint64_t number, PartedText message);
  // Queues a request for the command's next page.
  void request_next(std::uint64_t number);
  // Discards the command's parts, and tells the other end to do the same.
  void cancel(std::uint64_t number);
  // Returns whether a part of the command's message has yet to be sent.
  [[nodiscard]] bool has_unsent(std::uint64_t number) const;

  // Handles a part from the other end, and returns the message that it completes, if any. A message
  // above kMessageBytesMax is returned without parts.
  std::optional<PartedText> receive(CommandPart&& part);
  // Removes and returns the frames that may be sent now.
  std::vector<CommandPart> take_frames();

 private:
  struct Outgoing {
    std::uint64_t number = 0;
    PartedText parts;
  };
  struct Incoming {
    PartedText parts;
    std::size_t bytes = 0;
  };

  void forget(std::uint64_t number);

  std::deque<Outgoing> outgoing_;
  std::vector<CommandPart> signals_;     // The frames without data, which need no confirmation.
  std::deque<std::size_t> unconfirmed_;  // The size of each unconfirmed part, oldest first.
  std::size_t unconfirmed_bytes_ = 0;
  std::map<std::uint64_t, Incoming> incoming_;
};

}  // namespace tandemq
