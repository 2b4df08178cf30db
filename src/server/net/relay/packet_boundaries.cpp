#include "server/net/relay/packet_boundaries.hpp"

#include "mqtt/frame.hpp"

#include <cstdint>

namespace tandemq {
namespace {

// The size of a TLS record's header, and of the longest fixed header of MQTT.
constexpr std::size_t kBoundaryHeaderBytes = 5;

// Returns the size of a record including its header, or 0 if the header is incomplete.
std::size_t tls_record_size(ByteView header) {
  if (header.size() < kBoundaryHeaderBytes) return 0;
  return kBoundaryHeaderBytes + Reader(header.substr(3)).u16();
}

}  // namespace

std::size_t PacketBoundaries::rest(ByteView next) const {
  const std::string header = header_ + std::string(next.substr(0, kBoundaryHeaderBytes));
  const std::size_t size =
      is_tls_ ? tls_record_size(header) : mqtt::cut_frame(header, mqtt::kPacketSizeMax).size;
  return size == 0 ? SIZE_MAX : size - passed_;
}

void PacketBoundaries::advance(ByteView sent) {
  header_ += sent.substr(0, kBoundaryHeaderBytes - header_.size());
  passed_ += sent.size();
  if (rest({}) > 0) return;
  header_.clear();
  passed_ = 0;
}

}  // namespace tandemq
