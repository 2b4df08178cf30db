// PacketBoundaries follows the MQTT packets, or the TLS records, in a stream that the standby
// relays, so that a listener's separate_packets also holds behind the relay. It keeps only the
// header of the current packet. Does no I/O; not thread-safe.
#pragma once

#include "base/wire.hpp"

#include <cstddef>
#include <string>

namespace tandemq {

class PacketBoundaries {
 public:
  explicit PacketBoundaries(bool is_tls) : is_tls_(is_tls) {}

  // Returns the number of bytes up to the end of the current packet, or SIZE_MAX if `next`, the
  // next bytes of the stream, do not complete its header.
  [[nodiscard]] std::size_t rest(ByteView next) const;
  // Moves past `sent`, which must not reach into the next packet.
  void advance(ByteView sent);

 private:
  bool is_tls_;
  std::string header_;      // The first bytes of the current packet, as far as they are passed.
  std::size_t passed_ = 0;  // The number of bytes of the current packet that are passed.
};

}  // namespace tandemq
