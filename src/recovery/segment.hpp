// Segment: a file of the archive, a part of the log. Its name is its first record:
// log-00000000000000000017.tqlog
//
//   5 bytes "TQLOG" | u8 format | u64 first lsn | frame | frame | ...
//   frame: u32 size | the bytes of a record (journal/record.hpp), which carry their checksum
//
// A segment is valid up to the first record of the next segment (exclusive). Any data beyond that
// are a torn tail, or a tail that another history has replaced.
// Plain functions; any thread.
#pragma once

#include "base/result.hpp"
#include "journal/record.hpp"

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
};

std::string segment_path(const std::string& folder, Lsn first);
// By their first record. Other files in the folder are ignored.
Result<std::vector<Segment>> list_segments(const std::string& folder);

std::string segment_header(Lsn first);
// Returns the first lsn. Fails if `header`, the start of the file at `path`, is not a segment
// header or has another format.
Result<Lsn> read_segment_header(const std::string& path, ByteView header);
void put_frame(std::string& out, ByteView record);

struct SegmentEnd {
  std::uint64_t whole_bytes = 0;  // Up to the end of the last whole record; 0: no whole header.
  bool clean = true;              // Nothing stands behind it.
};
// Calls `visit` with each whole record, in order, until it returns false, and says where the last
// one ended that was visited. The error: it cannot be read, or is of another format.
Result<SegmentEnd> read_segment(const Segment& segment,
                                const std::function<bool(const OpenedRecord&, ByteView)>& visit);

// Calls `visit` with every archived record after `after`, in order, until it returns false. Fails
// if a record is missing, damaged, or does not follow its predecessor. The records before it have
// been visited by then. A partial record at the end of the newest segment is not an error.
Result<void> read_archive(const std::string& folder, const Position& after,
                          const std::function<bool(const OpenedRecord&, ByteView)>& visit);

}  // namespace tandemq
