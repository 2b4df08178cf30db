// What a Feed asks its shell to do: send frames, read the log or the tables, close the link, and
// write sentences to the log. With the answers to what it wants read. Plain values.
#pragma once

#include "replication/protocol.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace tandemq {

struct ReadLog {
  Lsn from = 0;
  std::uint64_t bytes_max = 0;
};
struct OpenSnapshot {
  std::uint64_t snapshot = 0;                // The number for a new one,
  std::optional<SnapshotProgress> progress;  // or go on behind this if it is still there.
};
struct ReadSnapshot {
  std::uint64_t bytes_max = 0;
};
struct DropSnapshot {};  // Has no answer.

struct FeedRequest {
  using What = std::variant<ReadLog, OpenSnapshot, ReadSnapshot, DropSnapshot>;
  std::uint64_t link = 0;  // Comes back with the answer.
  What what;
};

struct LogPiece {
  Lsn from = 0;
  std::vector<SharedText> records;  // Without any: the log begins later.
};
struct ReadFailed {
  std::string why;
};
struct FeedResponse {
  using What = std::variant<LogPiece, SnapshotBegin, SnapshotRows, SnapshotEnd, ReadFailed>;
  std::uint64_t link = 0;
  What what;
};

struct FeedOutput {
  std::vector<Frame> frames;
  std::vector<FeedRequest> requests;   // One at a time is under way.
  std::optional<std::string> hang_up;  // Why the link is to be closed, after the frames.
  std::vector<std::string> alarms;     // For the log: a difference, a lost standby.
};

}  // namespace tandemq
