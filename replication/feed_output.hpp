// feed_output: the work that a Feed asks its owner to do (send frames, read the log or the tables,
// close the link, log alarms), and the responses to its read requests. Plain values; any thread.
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
  std::uint64_t snapshot = 0;  // The number to give a new snapshot.
  // The point from which to resume, if that snapshot still exists.
  std::optional<SnapshotProgress> progress;
};
struct ReadSnapshot {
  std::uint64_t bytes_max = 0;
};
struct DropSnapshot {};  // Gets no response.

struct FeedRequest {
  using What = std::variant<ReadLog, OpenSnapshot, ReadSnapshot, DropSnapshot>;
  std::uint64_t link = 0;  // The number of the connection, which the response repeats.
  What what;
};

struct LogPiece {
  Lsn from = 0;
  std::vector<RecordBytes> records;  // Empty: the record `from` has been deleted.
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
  std::vector<FeedRequest> requests;  // At most one read is outstanding.
  // If set, close the link for this reason after sending the frames.
  std::optional<std::string> hang_up;
  std::vector<std::string> alarms;  // Messages for the log, such as a mismatch or a lost standby.
};

}  // namespace tandemq
