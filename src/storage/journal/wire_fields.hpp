// Encodes and decodes the field types that messages, mutations and table rows share. A value that
// is out of range fails the Reader. Pure.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/wire.hpp"
#include "mqtt/packet.hpp"

#include <array>

namespace tandemq {

// Buffers small fields, so that the target string grows once for many of them. The string is
// complete only after the writer is destroyed.
class StagedWriter {
 public:
  explicit StagedWriter(Writer& out) : out_(out) {}
  ~StagedWriter() { flush(); }
  StagedWriter(const StagedWriter&) = delete;
  StagedWriter& operator=(const StagedWriter&) = delete;

  void u8(std::uint8_t value) {
    make_room(1);
    put(value);
  }
  void varint(std::uint64_t value) {
    make_room(kVarintMax);
    std::size_t size = size_;  // The member would be stored and loaded for each byte.
    for (; value >= 0x80U; value >>= 7U) staged_[size++] = static_cast<char>(value | 0x80U);
    size_ = size;
    put(value);
  }
  void bytes(ByteView value);
  void varint_bytes(ByteView value);
  void flush();  // Passes the staged bytes on, as the destructor does.

 private:
  static constexpr std::size_t kVarintMax = 10;

  void make_room(std::size_t size) {
    if (size_ + size > staged_.size()) flush();
  }
  void put(std::uint64_t byte) { staged_[size_++] = static_cast<char>(byte); }

  Writer& out_;
  std::size_t size_ = 0;
  std::array<char, 256> staged_;  // Only the first size_ bytes are initialized.
};

// Write a time as a varint of milliseconds. never(), the common case, is the single byte 0.
void write_instant(Writer& writer, Instant at);
void write_instant(StagedWriter& writer, Instant at);
Instant read_instant(Reader& reader);

// Converts `bits` to a QoS, and fails the reader if it is above 2.
mqtt::QoS read_qos(Reader& reader, unsigned bits);
std::uint32_t read_u32(Reader& reader);  // Reads a varint of at most 32 bits.
std::uint16_t read_u16(Reader& reader);  // Reads a varint of at most 16 bits.
SessionId read_session(Reader& reader);  // Fails the reader for SessionId::none.

}  // namespace tandemq
