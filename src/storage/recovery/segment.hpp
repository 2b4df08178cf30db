// Segment: a WAL segment in the archive. Its name has the number of its first record and, from the
// second timeline on (storage/recovery/timeline.hpp), the timeline: log-00000000000000000017.tqlog,
// log-00000000000000000017-2.tqlog
//
//   5 bytes "TQLOG" | u8 format | u64 first lsn | frame | frame | ...
//   frame: u32 size | the bytes of a record (storage/journal/record.hpp), which carry their
//   checksum
//
// In a history, a segment is valid up to the first record of the next segment (exclusive). Any data
// beyond that are a torn tail, or belong to another history.
// Plain functions; any thread.
#pragma once

#include "base/result.hpp"
#include "storage/journal/record.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace tandemq {

inline constexpr std::uint8_t kSegmentFormat = 1;
inline constexpr std::uint64_t kSegmentHeaderBytes = 14;

struct Segment {
  std::string path;
  Lsn first = 0;
  std::uint32_t timeline = 1;
};

std::string segment_path(const std::string& directory, Lsn first, std::uint32_t timeline = 1);
// Returns the segments, sorted by timeline and first record. Ignores other files.
Result<std::vector<Segment>> list_segments(const std::string& directory);

std::string segment_header(Lsn first);
// Parses `header`, the start of the segment at `path`, and returns the LSN of its first record.
// Fails if it is not a segment header or has another format.
Result<Lsn> read_segment_header(const std::string& path, ByteView header);
// Appends a record to `out`, preceded by its size.
void put_frame(std::string& out, ByteView record);

struct SegmentEnd {
  // The offset after the last complete record; 0: no complete header.
  std::uint64_t valid_bytes = 0;
  bool clean = true;  // False if reading stopped at a damaged or incomplete record.
};
// Calls `visit` with each complete record, in order, until it returns false. Returns the end of the
// last record for which it returned true. Fails if the file is unreadable or has another format.
Result<SegmentEnd> read_segment(const Segment& segment,
                                const std::function<bool(const OpenedRecord&, ByteView)>& visit);

// Calls `visit` with every record after `after`, in order, until it returns false. `segments` are
// those of one history, in order. Returns false, without a visit, if that history does not contain
// `after`. Fails if a record is missing, damaged or incomplete, or does not follow its predecessor.
// The records before it have been visited by then.
Result<bool> read_history(const std::vector<Segment>& segments, const Position& after,
                          const std::function<bool(const OpenedRecord&, ByteView)>& visit);

}  // namespace tandemq
