// The format of a WAL segment, and its reader. Wal writes the segments; see
// docs/internals/store-format.md.
//
//   file:   header | group | group | ...
//   header: "TQWAL" | u8 format | u64 lsn of the first record | u64 salt | u64 salt of the previous
//           file | u64 checksum
//   group:  u32 0xFFFFFFFF | u64 lsn of its first record | u64 synced | u32 checksum | record | ...
//   record: u32 size | u32 checksum of its lsn and bytes | the bytes
//
// A group is one write. `synced` is the last record that was on disk at the time, so that record
// cannot have been torn by a power loss. Groups without records serve as padding. The newest
// file may end with zeros, or with the old content of a recycled file (wal_spares.hpp).
//
// The checksums of groups and records are seeded with the file's random salt and their own offset.
// A payload therefore never passes for a record, even if it is a copy of the same file.
// Plain functions and a reader; one thread at a time.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/result.hpp"
#include "base/wire.hpp"
#include "storage/journal/record.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include <sys/types.h>

namespace tandemq {

inline constexpr std::uint8_t kWalFormat = 2;
inline constexpr std::uint64_t kWalHeaderBytes = 38;   // Also the offset of the first group.
inline constexpr std::uint64_t kSectorBytes = 512;     // The unit that a disk writes atomically.
inline constexpr std::uint64_t kWalPageBytes = 4'096;  // The least that a sync writes.
inline constexpr std::uint64_t kNoSalt = 0;            // The salt of a file that is absent.

// Returns the number of bytes from `offset` to the next page boundary; 0 at a boundary.
constexpr std::uint64_t rest_of_page(std::uint64_t offset) {
  return (kWalPageBytes - offset % kWalPageBytes) % kWalPageBytes;
}

using ReadAt = std::function<ssize_t(int, void*, std::size_t, off_t)>;  // Behaves like pread().

struct WalSegmentHeader {
  std::uint64_t salt = kNoSalt;
  std::uint64_t previous_salt = kNoSalt;
};

// Returns the header of a segment that begins with record `first`.
std::string wal_segment_header(Lsn first, const WalSegmentHeader& header);
// Appends the header of a group to `out`. `offset` is the header's position in the segment.
void put_group_header(std::string& out, std::uint64_t salt, std::uint64_t offset, Lsn first,
                      Lsn synced);
// Appends a record's size and checksum to `out`. `offset` is their position in the segment.
void put_record_header(std::string& out, std::uint64_t salt, std::uint64_t offset, Lsn lsn,
                       const RecordBytes& bytes);

// Returns a u32 checksum for each sector of a file that is about to be recycled.
std::string stale_sector_sums(ByteView sectors);

// Returns whether an errno means that stored data are lost. Errors such as EACCES or EMFILE do not.
bool is_disk_damage(int error);

class WalSegmentReader {
 public:
  struct Place {
    std::string path;
    std::uint64_t salt = kNoSalt;
    std::uint64_t offset = 0;  // The offset of record `lsn`, or of the group that begins with it.
    Lsn lsn = 0;
    std::uint64_t end = 0;  // The offset at which reading ends.
  };
  WalSegmentReader(const Place& place, ReadAt read_at);
  // Sets the stale_sector_sums() of the file. A sector that still matches was never written.
  void set_stale_sectors(std::string sums) { stale_sums_ = std::move(sums); }

  // Returns the header of a file that begins with record `first`, or nothing if the header is
  // damaged or unreadable. Fails if the file has another format.
  Result<std::optional<WalSegmentHeader>> header(Lsn first);
  // Returns the next record, valid until the next call, or nothing at the end and at invalid data.
  std::optional<ByteView> next();
  [[nodiscard]] bool at_invalid_data() const { return invalid_at_.has_value(); }
  // Returns whether an interrupted write can explain the invalid data. A sector that was not
  // written reads as zeros, is stale, or lies beyond the end of the file.
  bool looks_torn();
  // Returns whether the invalid data are only a group header that the end of a page has cut off.
  bool ends_with_padding();
  // Skips invalid data and resumes at the next record or group. Returns false if none follows.
  bool skip_invalid_data();
  // Returns the number of bytes from `offset` to the last byte that is neither zero nor stale.
  std::uint64_t data_bytes_from(std::uint64_t offset);

  // Returns the errno of the first failed open() or read, or 0. A file that ends early counts as
  // EIO. The reader continues after such an error, and treats unreadable blocks as invalid data.
  [[nodiscard]] int error() const { return error_; }
  [[nodiscard]] Lsn lsn() const { return lsn_; }  // The LSN of the next record.
  // Returns the offset at which the last record from next() begins, including a group header.
  [[nodiscard]] std::uint64_t offset() const { return at_; }
  // Returns the offset just after the last record from next().
  [[nodiscard]] std::uint64_t end_offset() const { return end_offset_; }
  // Returns the last record that is known to have been synced, from the group headers read so far.
  [[nodiscard]] Lsn synced() const { return synced_; }

 private:
  ByteView peek(std::uint64_t offset, std::uint64_t size);
  std::size_t data_bytes_in_sector(std::uint64_t offset);
  std::size_t fill(std::size_t begin, std::size_t end);
  bool read_group(std::uint64_t offset, Lsn& first, Lsn& synced);
  std::optional<ByteView> record_at(std::uint64_t offset, Lsn lsn);
  bool is_group_header(std::uint64_t offset);
  std::uint64_t end_of_item(std::uint64_t offset);

  const ReadAt read_at_;
  const std::string path_;
  const Descriptor file_;
  int error_;
  const std::uint64_t salt_;
  std::uint64_t at_;
  std::uint64_t end_offset_;
  Lsn lsn_;
  const std::uint64_t end_;
  Lsn synced_ = 0;
  std::optional<std::uint64_t> invalid_at_;  // The offset of the invalid group header or record.
  std::string stale_sums_;
  std::string buffer_;  // A part of the file.
  std::uint64_t buffer_at_ = 0;
};

}  // namespace tandemq
