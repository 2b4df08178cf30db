#include "storage/recovery/segment.hpp"

#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/text.hpp"
#include "base/wire.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

constexpr std::string_view kMagic = "TQLOG";
constexpr std::string_view kPrefix = "log-";
constexpr std::string_view kSuffix = ".tqlog";
constexpr std::size_t kDigits = 20;  // The digits of the largest LSN.

// Returns nothing if the file does not have the name of a segment.
std::optional<Segment> segment_at(const std::filesystem::path& path) {
  const std::string name = path.filename();
  if (name.size() < kPrefix.size() + kDigits + kSuffix.size()) return std::nullopt;
  Segment segment{path.string(), 0, 1};
  std::string_view rest = std::string_view(name).substr(kPrefix.size());
  segment.first = take_number<Lsn>(rest).value_or(0);
  if (rest.starts_with('-'))
    segment.timeline = leading_number<std::uint32_t>(rest.substr(1)).value_or(0);
  const bool is_valid =
      segment.timeline > 0 && segment_path("", segment.first, segment.timeline) == "/" + name;
  return is_valid ? std::optional(segment) : std::nullopt;
}

}  // namespace

std::string segment_path(const std::string& directory, Lsn first, std::uint32_t timeline) {
  const std::string branch = timeline == 1 ? "" : fmt::format("-{}", timeline);
  return fmt::format("{}/{}{:0{}}{}{}", directory, kPrefix, first, kDigits, branch, kSuffix);
}

Result<std::vector<Segment>> list_segments(const std::string& directory) {
  const TRY(names, list_directory(directory));
  std::vector<Segment> segments;
  for (const std::string& name : *names)
    if (auto segment = segment_at(std::filesystem::path(directory) / name))
      segments.push_back(std::move(*segment));
  std::sort(segments.begin(), segments.end(), [](const Segment& a, const Segment& b) {
    return std::pair(a.timeline, a.first) < std::pair(b.timeline, b.first);
  });
  return segments;
}

std::string segment_header(Lsn first) {
  std::string header;
  Writer writer(header);
  writer.bytes(kMagic);
  writer.u8(kSegmentFormat);
  writer.u64(first);
  return header;
}

void put_frame(std::string& out, ByteView record) {
  Writer writer(out);
  writer.u32(static_cast<std::uint32_t>(record.size()));
  writer.bytes(record);
}

Result<Lsn> read_segment_header(const std::string& path, ByteView header) {
  Reader reader(header);
  const bool ours = reader.bytes(kMagic.size()) == kMagic;
  const std::uint8_t format = reader.u8();
  const Lsn first = reader.u64();
  if (!ours || !reader.ok()) return failure(path + " is not part of an archive");
  if (format != kSegmentFormat)
    return failure("{} has format {}, but only format {} is supported", path, format,
                   kSegmentFormat);
  return first;
}

Result<SegmentEnd> read_segment(const Segment& segment,
                                const std::function<bool(const OpenedRecord&, ByteView)>& visit) {
  const TRY(bytes, read_file(segment.path));
  if (bytes->size() < kSegmentHeaderBytes) return SegmentEnd{0, bytes->empty()};
  if (auto header = read_segment_header(segment.path, *bytes); !header)
    return tl::unexpected(header.error());
  Reader reader(ByteView(*bytes).substr(kSegmentHeaderBytes));
  SegmentEnd end{kSegmentHeaderBytes, true};
  while (reader.size() > 0) {
    const ByteView record = reader.bytes(reader.u32());
    const auto opened = reader.ok() ? open_record(record) : failure("cut short");
    end.clean = opened.has_value();
    if (!opened || !visit(*opened, record)) return end;
    end.valid_bytes = bytes->size() - reader.size();
  }
  return end;
}

Result<bool> read_history(const std::vector<Segment>& segments, const Position& after,
                          const std::function<bool(const OpenedRecord&, ByteView)>& visit) {
  auto segment = std::find_if(segments.begin(), segments.end(),
                              [&](const Segment& one) { return one.first > after.lsn + 1; });
  if (segment != segments.begin()) --segment;
  Position at = after;
  bool contains = false;
  bool stopped = false;
  bool follows = true;
  for (; segment != segments.end() && !stopped; ++segment) {
    if (segment->first > at.lsn + 1)
      return failure("the archive lacks the records {} to {}", at.lsn + 1, segment->first - 1);
    const Lsn end = segment + 1 == segments.end() ? UINT64_MAX : segment[1].first;
    Lsn next = segment->first;
    const auto read = read_segment(*segment, [&](const OpenedRecord& record, ByteView bytes) {
      const Position& position = record.position;
      if (position.lsn >= end) return false;
      next = position.lsn + 1;
      if (position.lsn < at.lsn) return true;
      const bool is_start = position.lsn == at.lsn;
      follows = is_start ? position.chain == at.chain
                         : position.lsn == at.lsn + 1 && record.previous_chain == at.chain;
      if (!follows) return false;
      contains = true;
      at = position;
      stopped = !is_start && !visit(record, bytes);
      return !stopped;
    });
    if (!read) return tl::unexpected(read.error());
    if (!follows && !contains) return false;
    if (!follows) return failure("{} does not continue record {}", segment->path, at.lsn);
    if (!read->clean && next < end)
      return failure("{} is damaged or incomplete at record {}", segment->path, next);
  }
  return contains;
}

}  // namespace tandemq
