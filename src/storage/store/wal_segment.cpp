#include "storage/store/wal_segment.hpp"

#include "base/checksum.hpp"

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>

#include <fcntl.h>

namespace tandemq {
namespace {

constexpr std::string_view kWalMagic = "TQWAL";
constexpr std::string_view kGroupMark = "\xff\xff\xff\xff";
constexpr std::uint64_t kGroupHeaderBytes = 24;
constexpr std::uint64_t kRecordHeaderBytes = 8;
constexpr std::uint64_t kSegmentReadBytes = 256U << 10U;
constexpr std::uint64_t kBlockBytes = 4'096;  // The unit in which reads fail.
constexpr char kUnreadableByte = '\x55';      // Not zero: an unreadable block must not look torn.

std::uint64_t seed_at(std::uint64_t salt, std::uint64_t offset, Lsn lsn) {
  constexpr std::uint64_t kSpread = 0x9E3779B97F4A7C15;  // So that offset and lsn cannot cancel.
  return salt + offset * kSpread + lsn;
}

std::uint32_t salted_checksum(ByteView bytes, std::uint64_t salt, std::uint64_t offset, Lsn lsn) {
  return static_cast<std::uint32_t>(checksum(bytes, seed_at(salt, offset, lsn)));
}

}  // namespace

std::string wal_segment_header(Lsn first, const WalSegmentHeader& header) {
  std::string bytes;
  Writer writer(bytes);
  writer.bytes(kWalMagic);
  writer.u8(kWalFormat);
  writer.u64(first);
  writer.u64(header.salt);
  writer.u64(header.previous_salt);
  writer.u64(checksum(bytes));
  return bytes;
}

void put_group_header(std::string& out, std::uint64_t salt, std::uint64_t offset, Lsn first,
                      Lsn synced) {
  const std::size_t begin = out.size();
  Writer writer(out);
  writer.bytes(kGroupMark);
  writer.u64(first);
  writer.u64(synced);
  writer.u32(salted_checksum(ByteView(out).substr(begin), salt, offset, 0));
}

void put_record_header(std::string& out, std::uint64_t salt, std::uint64_t offset, Lsn lsn,
                       const RecordBytes& bytes) {
  Writer writer(out);
  writer.u32(static_cast<std::uint32_t>(bytes.size()));
  writer.u32(
      static_cast<std::uint32_t>(checksum_of_pieces(bytes.pieces(), seed_at(salt, offset, lsn))));
}

std::string stale_sector_sums(ByteView sectors) {
  std::string sums;
  for (std::size_t at = 0; at < sectors.size(); at += kSectorBytes)
    Writer(sums).u32(static_cast<std::uint32_t>(checksum(sectors.substr(at, kSectorBytes))));
  return sums;
}

// File systems report their own failed checksums as EBADMSG or EUCLEAN.
bool is_disk_damage(int error) {
  return error == EIO || error == EBADMSG || error == EUCLEAN || error == ENODATA ||
         error == ENOENT;
}

WalSegmentReader::WalSegmentReader(const Place& place, ReadAt read_at)
    : read_at_(std::move(read_at)),
      path_(place.path),
      file_(Descriptor::open(path_, O_RDONLY)),
      error_(file_ ? 0 : errno),
      salt_(place.salt),
      at_(place.offset),
      end_offset_(place.offset),
      lsn_(place.lsn),
      end_(place.end) {}

Result<std::optional<WalSegmentHeader>> WalSegmentReader::header(Lsn first) {
  const ByteView bytes = peek(0, kWalHeaderBytes);
  Reader reader(bytes);
  const bool is_log = reader.bytes(kWalMagic.size()) == kWalMagic;
  const std::uint8_t format = reader.u8();
  reader.u64();
  const WalSegmentHeader found{reader.u64(), reader.u64()};
  const std::string expected = wal_segment_header(first, found);
  if (bytes == expected) return std::optional(found);
  // If the checksum fits our format, the format byte itself is damaged.
  const bool is_ours = reader.ok() && bytes.ends_with(expected.substr(kWalMagic.size() + 1));
  if (!is_log || format == 0 || format == kWalFormat || is_ours) return std::nullopt;
  return failure(
      "{} was written by another version of tandemq: its format is {}, and this version reads "
      "format {}. Install that version again",
      path_, format, kWalFormat);
}

std::optional<ByteView> WalSegmentReader::next() {
  if (invalid_at_) return std::nullopt;
  at_ = end_offset_;
  std::uint64_t begin = at_;
  Lsn first = 0;
  for (Lsn synced = 0; read_group(begin, first, synced) && first == lsn_;
       begin += kGroupHeaderBytes)
    synced_ = std::max(synced_, synced);
  if (begin >= end_) return std::nullopt;
  const std::optional<ByteView> record = record_at(begin, lsn_);
  if (!record) {
    invalid_at_ = begin;
    return std::nullopt;
  }
  ++lsn_;
  end_offset_ = begin + kRecordHeaderBytes + record->size();
  return record;
}

// An interrupted write leaves zeros from some byte of the item to the end of a sector. That byte is
// the first of the item or of a sector, or the write stopped there and nothing follows.
bool WalSegmentReader::looks_torn() {
  const std::uint64_t begin = invalid_at_.value_or(end_);
  const std::uint64_t end = end_of_item(begin);
  if (end > end_) return true;
  for (std::uint64_t at = begin; at < end; at += kSectorBytes - at % kSectorBytes)
    if (data_bytes_in_sector(at) == 0) return true;
  return data_bytes_from(end - 1) == 0;
}

bool WalSegmentReader::ends_with_padding() {
  const std::uint64_t begin = invalid_at_.value_or(end_);
  return rest_of_page(begin) < kGroupHeaderBytes && data_bytes_from(begin) <= rest_of_page(begin);
}

// First assumes that only the item itself is invalid, then searches for a group.
bool WalSegmentReader::skip_invalid_data() {
  const std::uint64_t invalid = std::exchange(invalid_at_, std::nullopt).value_or(end_);
  const auto resume = [this](std::uint64_t offset, Lsn lsn) {
    at_ = end_offset_ = offset;
    lsn_ = lsn;
    return true;
  };
  if (!file_) return false;
  const Lsn following = is_group_header(invalid) ? lsn_ : lsn_ + 1;
  const std::uint64_t behind = end_of_item(invalid);
  if (record_at(behind, following)) return resume(behind, following);
  for (std::uint64_t at = invalid + 1; at + kGroupHeaderBytes <= end_;) {
    const std::size_t mark = peek(at, kBlockBytes + kGroupMark.size() - 1).find(kGroupMark);
    if (mark == ByteView::npos) {
      at += kBlockBytes;
      continue;
    }
    at += mark;
    Lsn first = 0;
    Lsn synced = 0;
    if (read_group(at, first, synced) && first >= lsn_ && synced < first &&
        first - lsn_ <= (at - invalid) / kRecordHeaderBytes) {
      synced_ = std::max(synced_, synced);
      return resume(at, first);
    }
    ++at;
  }
  return false;
}

std::uint64_t WalSegmentReader::data_bytes_from(std::uint64_t offset) {
  std::uint64_t bytes = 0;
  for (std::uint64_t at = offset; at < end_; at += kSectorBytes - at % kSectorBytes)
    if (const std::size_t size = data_bytes_in_sector(at); size > 0) bytes = at + size - offset;
  return bytes;
}

// Returns data_bytes_from(offset), but looks no further than the end of the sector.
std::size_t WalSegmentReader::data_bytes_in_sector(std::uint64_t offset) {
  const std::size_t skipped = offset % kSectorBytes;
  const ByteView sector = peek(offset - skipped, kSectorBytes);
  const std::size_t sum_at = offset / kSectorBytes * sizeof(std::uint32_t);
  if (sum_at < stale_sums_.size() &&
      ByteView(stale_sums_).substr(sum_at).starts_with(stale_sector_sums(sector)))
    return 0;
  const std::size_t last = sector.find_last_not_of('\0');
  return last == ByteView::npos || last < skipped ? 0 : last + 1 - skipped;
}

bool WalSegmentReader::read_group(std::uint64_t offset, Lsn& first, Lsn& synced) {
  const ByteView bytes = peek(offset, kGroupHeaderBytes);
  Reader reader(bytes);
  if (reader.bytes(kGroupMark.size()) != kGroupMark) return false;
  first = reader.u64();
  synced = reader.u64();
  const std::uint32_t sealed = reader.u32();
  return reader.ok() &&
         sealed == salted_checksum(bytes.substr(0, kGroupHeaderBytes - 4), salt_, offset, 0);
}

std::optional<ByteView> WalSegmentReader::record_at(std::uint64_t offset, Lsn lsn) {
  Reader reader(peek(offset, kRecordHeaderBytes));
  const std::uint32_t size = reader.u32();
  const std::uint32_t sealed = reader.u32();
  if (size == 0 && sealed == 0) return std::nullopt;  // Zeros, whatever the checksum of nothing is.
  if (!reader.ok() || size > end_ - offset - kRecordHeaderBytes) return std::nullopt;
  const ByteView bytes = peek(offset, kRecordHeaderBytes + size).substr(kRecordHeaderBytes);
  if (sealed != salted_checksum(bytes, salt_, offset, lsn)) return std::nullopt;
  return bytes;
}

// Recognises a damaged group header by its mark or by its lsn.
bool WalSegmentReader::is_group_header(std::uint64_t offset) {
  Reader reader(peek(offset, kGroupHeaderBytes));
  return reader.bytes(kGroupMark.size()) == kGroupMark || reader.u64() == lsn_;
}

// Returns where the group header or record at `offset` claims to end.
std::uint64_t WalSegmentReader::end_of_item(std::uint64_t offset) {
  if (is_group_header(offset)) return offset + kGroupHeaderBytes;
  return offset + kRecordHeaderBytes + Reader(peek(offset, kRecordHeaderBytes)).u32();
}

// Returns that part of the file, shortened only by `end_`.
ByteView WalSegmentReader::peek(std::uint64_t offset, std::uint64_t size) {
  if (offset >= end_) return {};
  size = std::min(size, end_ - offset);
  if (offset < buffer_at_ || offset + size > buffer_at_ + buffer_.size()) {
    buffer_at_ = offset;
    buffer_.resize(std::min(std::max(size, kSegmentReadBytes), end_ - offset));
    // After a failure, each block is read separately, so that only the bad ones are lost.
    for (std::size_t at = fill(0, buffer_.size()); at < buffer_.size();) {
      const std::size_t block_end =
          std::min<std::size_t>(at + kBlockBytes - (offset + at) % kBlockBytes, buffer_.size());
      const std::size_t filled = fill(at, block_end);
      std::fill_n(buffer_.data() + filled, block_end - filled, kUnreadableByte);
      at = block_end;
    }
  }
  return ByteView(buffer_).substr(offset - buffer_at_, size);
}

// Reads a range of the buffer from the file. Returns `end`, or the place of the error.
std::size_t WalSegmentReader::fill(std::size_t begin, std::size_t end) {
  while (begin < end && file_) {
    const ssize_t count = read_at_(file_.number(), buffer_.data() + begin, end - begin,
                                   static_cast<off_t>(buffer_at_ + begin));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) {
      if (error_ == 0) error_ = count < 0 ? errno : EIO;
      break;
    }
    begin += static_cast<std::size_t>(count);
  }
  return begin;
}

}  // namespace tandemq
