#include "failover/probes/heartbeat_frame.hpp"

#include "base/checksum.hpp"

namespace tandemq {
namespace {

constexpr ByteView kHeartbeatMagic("TQBEAT\0", 7);
constexpr std::string_view kKeyOf = "tandemq heartbeat";
constexpr std::uint8_t kLeads = 1;
constexpr std::uint8_t kInSync = 2;
constexpr std::uint8_t kYields = 4;

void write(Writer& writer, const HeartbeatFrame::Number& number) {
  writer.u64(number.incarnation);
  writer.u64(number.sequence);
}

HeartbeatFrame::Number read_number(Reader& reader) {
  HeartbeatFrame::Number number;
  number.incarnation = reader.u64();
  number.sequence = reader.u64();
  return number;
}

}  // namespace

HeartbeatCodec::HeartbeatCodec(std::string_view secret) : hmac_(hmac_sha256(secret, kKeyOf)) {}

std::string HeartbeatCodec::encode(const HeartbeatFrame& frame) {
  std::string bytes;
  bytes.reserve(kHeartbeatSize);
  Writer writer(bytes);
  writer.bytes(kHeartbeatMagic);
  writer.u8(kHeartbeatVersion);
  writer.u64(frame.cluster);
  writer.u64(frame.node);
  write(writer, frame.number);
  write(writer, frame.replies_to);
  writer.u64(frame.term.counter);
  writer.u64(frame.term.node);
  writer.u8(static_cast<std::uint8_t>((frame.leads ? kLeads : 0) | (frame.in_sync ? kInSync : 0) |
                                      (frame.yields ? kYields : 0)));
  writer.u64(frame.outdate_request);
  writer.u64(frame.outdate_ack);
  hmac_.add(bytes);
  const auto tag = hmac_.finish();
  writer.bytes(ByteView(tag.data(), tag.size()));
  return bytes;
}

Result<HeartbeatFrame> HeartbeatCodec::decode(ByteView bytes) {
  if (!bytes.starts_with(kHeartbeatMagic)) return failure("it is not a heartbeat");
  if (bytes.size() <= kHeartbeatMagic.size()) return failure("it is cut short");
  const auto version = static_cast<std::uint8_t>(bytes[kHeartbeatMagic.size()]);
  if (version != kHeartbeatVersion)
    return failure("it has version {}, this node knows {}", version, kHeartbeatVersion);
  if (bytes.size() != kHeartbeatSize) return failure("its size is wrong");
  const ByteView signed_part = bytes.substr(0, kHeartbeatSize - kSha256Size);
  hmac_.add(signed_part);
  const auto tag = hmac_.finish();
  if (!equal_in_constant_time(ByteView(tag.data(), tag.size()), bytes.substr(signed_part.size())))
    return failure("its sender does not have the secret of this node (replication.secret_file)");
  Reader reader(signed_part.substr(kHeartbeatMagic.size() + 1));
  HeartbeatFrame frame;
  frame.cluster = reader.u64();
  frame.node = reader.u64();
  frame.number = read_number(reader);
  frame.replies_to = read_number(reader);
  frame.term.counter = reader.u64();
  frame.term.node = reader.u64();
  const std::uint8_t flags = reader.u8();
  frame.leads = (flags & kLeads) != 0;
  frame.in_sync = (flags & kInSync) != 0;
  frame.yields = (flags & kYields) != 0;
  frame.outdate_request = reader.u64();
  frame.outdate_ack = reader.u64();
  if (flags > (kLeads | kInSync | kYields)) return failure("it has unknown flags");
  return frame;
}

std::uint64_t cluster_number_of(std::string_view cluster_id) {
  return checksum(cluster_id);
}

}  // namespace tandemq
