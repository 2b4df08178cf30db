#include "store/log_file.hpp"

#include "base/checksum.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string_view>

#include <fcntl.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::string_view kLogFileMagic = "TQWAL";
constexpr std::uint32_t kGroupMark = 0xFFFFFFFF;
constexpr std::uint64_t kGroupHeaderBytes = 24;
constexpr std::uint64_t kRecordHeaderBytes = 8;
constexpr std::uint64_t kReadBytes = 256U << 10U;

std::uint32_t short_checksum(ByteView bytes, std::uint64_t seed) {
  return static_cast<std::uint32_t>(checksum(bytes, seed));
}

}  // namespace

std::string log_file_header(Lsn first) {
  std::string header;
  Writer writer(header);
  writer.bytes(kLogFileMagic);
  writer.u8(kLogFileFormat);
  writer.u64(first);
  return header;
}

void put_group_header(std::string& out, Lsn first, Lsn synced) {
  const std::size_t begin = out.size();
  Writer writer(out);
  writer.u32(kGroupMark);
  writer.u64(first);
  writer.u64(synced);
  writer.u32(short_checksum(ByteView(out).substr(begin), 0));
}

void put_record_header(std::string& out, Lsn lsn, ByteView bytes) {
  Writer writer(out);
  writer.u32(static_cast<std::uint32_t>(bytes.size()));
  writer.u32(short_checksum(bytes, lsn));
}

LogFileReader::LogFileReader(const std::string& path, std::uint64_t offset, Lsn lsn,
                             std::uint64_t end)
    : file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)),
      at_(offset),
      behind_(offset),
      lsn_(lsn),
      end_(end) {
  if (file_ < 0) damage_ = std::strerror(errno);
}

LogFileReader::~LogFileReader() {
  if (file_ >= 0) ::close(file_);
}

bool LogFileReader::has_header(Lsn first) {
  return peek(0, kLogFileHeaderBytes) == log_file_header(first);
}

std::optional<ByteView> LogFileReader::next() {
  if (!damage_.empty()) return std::nullopt;
  at_ = behind_;
  std::uint64_t begin = at_;
  Lsn first = 0;
  for (Lsn synced = 0; read_group(begin, first, synced); begin += kGroupHeaderBytes) {
    if (first != lsn_) return damaged("it goes on with another record");
    synced_ = synced;
  }
  if (begin >= end_) return std::nullopt;
  const std::optional<ByteView> record = record_at(begin, lsn_);
  if (!record) return damaged("its checksum does not match");
  ++lsn_;
  behind_ = begin + kRecordHeaderBytes + record->size();
  return record;
}

// Only the record itself may be damaged, or its size, or more.
bool LogFileReader::skip_damage() {
  damage_.clear();
  Reader size(peek(at_, sizeof(std::uint32_t)));
  const std::uint64_t behind = at_ + kRecordHeaderBytes + size.u32();
  if (size.ok() && behind < end_ && record_at(behind, lsn_ + 1)) {
    at_ = behind_ = behind;
    ++lsn_;
    return true;
  }
  constexpr char kMarkByte = '\xff';
  for (std::uint64_t at = at_ + 1; at + kGroupHeaderBytes <= end_;) {
    const ByteView part = peek(at, kReadBytes);
    const std::size_t mark = part.find(kMarkByte);
    if (part.empty()) break;
    at += std::min(mark, part.size());
    Lsn first = 0;
    Lsn synced = 0;
    // The search passes payloads, and one of them may be a part of another log.
    if (mark < part.size() && read_group(at, first, synced) && first >= lsn_ && synced < first &&
        first - lsn_ <= (at - at_) / kRecordHeaderBytes) {
      at_ = behind_ = at;
      lsn_ = first;
      return true;
    }
    if (mark < part.size()) ++at;
  }
  return false;
}

std::optional<ByteView> LogFileReader::damaged(const char* what) {
  damage_ = what;
  return std::nullopt;
}

bool LogFileReader::read_group(std::uint64_t offset, Lsn& first, Lsn& synced) {
  const ByteView header = peek(offset, kGroupHeaderBytes);
  Reader reader(header);
  if (reader.u32() != kGroupMark) return false;
  first = reader.u64();
  synced = reader.u64();
  const std::uint32_t sealed = reader.u32();
  return reader.ok() && sealed == short_checksum(header.substr(0, kGroupHeaderBytes - 4), 0);
}

std::optional<ByteView> LogFileReader::record_at(std::uint64_t offset, Lsn lsn) {
  Reader header(peek(offset, kRecordHeaderBytes));
  const std::uint32_t size = header.u32();
  const std::uint32_t sealed = header.u32();
  if (size == 0 && sealed == 0) return std::nullopt;  // Zeros, whatever the checksum of nothing is.
  if (!header.ok() || size > end_ - offset - kRecordHeaderBytes) return std::nullopt;
  const ByteView bytes = peek(offset, kRecordHeaderBytes + size).substr(kRecordHeaderBytes);
  if (bytes.size() != size || sealed != short_checksum(bytes, lsn)) return std::nullopt;
  return bytes;
}

// The part of the file, as far as it goes.
ByteView LogFileReader::peek(std::uint64_t offset, std::uint64_t size) {
  size = std::min(size, end_ - std::min(offset, end_));
  const bool there = offset >= buffer_at_ && offset + size <= buffer_at_ + buffer_.size();
  if (!there && file_ >= 0) {
    buffer_at_ = offset;
    buffer_.resize(std::min(std::max(size, kReadBytes), end_ - offset));
    std::size_t done = 0;
    while (done < buffer_.size()) {
      const ssize_t count = ::pread(file_, buffer_.data() + done, buffer_.size() - done,
                                    static_cast<off_t>(offset + done));
      if (count < 0 && errno == EINTR) continue;
      if (count <= 0) break;
      done += static_cast<std::size_t>(count);
    }
    buffer_.resize(done);
  }
  if (offset < buffer_at_ || offset > buffer_at_ + buffer_.size()) return {};
  return ByteView(buffer_).substr(offset - buffer_at_, size);
}

}  // namespace tandemq
