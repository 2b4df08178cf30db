// CommandParts: one end of the exchange of forwarded commands. A message, which is a request or a
// page of an answer, travels in parts. The other end confirms each part, and at most kWindowBytes
// are unconfirmed. So however large a message is, a heartbeat or a record waits for little more
// than that window, also in the buffers of the kernel. Messages take turns. Pure.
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

// Stays in parts on the core thread, where a copy of many megabytes would delay heartbeats.
using PartedText = std::deque<std::string>;
PartedText split_into_parts(std::string_view text);  // At least one part.
std::string join_parts(const PartedText& parts);

class CommandParts {
 public:
  static constexpr std::size_t kWindowBytes = 2 * CommandPart::kBytesMax;
  static constexpr std::size_t kMessageBytesMax = 512U << 20U;

  // `number` names the command. `message` has at least one part.
  void put(std::uint64_t number, PartedText message);
  void request_next(std::uint64_t number);
  // Forgets the command on both ends.
  void cancel(std::uint64_t number);
  // Whether the other end still lacks a part of the message.
  [[nodiscard]] bool has_unsent(std::uint64_t number) const;

  // Returns the message that this part completes. A message above kMessageBytesMax is returned
  // without parts.
  std::optional<PartedText> receive(CommandPart&& part);
  // The frames to send now.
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
  std::vector<CommandPart> signals_;     // Frames without bytes, which need no confirmation.
  std::deque<std::size_t> unconfirmed_;  // The size of each part, the oldest first.
  std::size_t unconfirmed_bytes_ = 0;
  std::map<std::uint64_t, Incoming> incoming_;
};

}  // namespace tandemq
