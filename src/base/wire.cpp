#include "base/wire.hpp"

#include "base/ensure.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include <endian.h>

namespace tandemq {

std::uint32_t Reader::u32() {
  if (!need(4)) return 0;
  const std::uint32_t high = u16();
  return (high << 16U) | u16();
}

std::uint64_t Reader::u64() {
  std::uint64_t raw = 0;
  if (!need(sizeof raw)) return 0;
  std::memcpy(&raw, rest_.data(), sizeof raw);
  rest_.remove_prefix(sizeof raw);
  return be64toh(raw);
}

std::uint32_t Reader::long_variable_u32() {
  std::uint32_t value = 0;
  for (unsigned shift = 0; shift < 28; shift += 7) {
    const std::uint32_t byte = u8();
    value |= (byte & 0x7FU) << shift;
    if ((byte & 0x80U) != 0) continue;
    if (byte == 0 && shift > 0) fail();  // The minimum number of bytes [MQTT-1.5.5-1].
    return ok_ ? value : 0;
  }
  fail();
  return 0;
}

std::uint64_t Reader::long_varint() {
  constexpr std::size_t kBytesMax = 10;  // The last one has room for one bit.
  const std::size_t size = std::min(rest_.size(), kBytesMax);
  std::uint64_t value = 0;
#pragma GCC unroll 10  // A start reads millions of ids and times.
  for (std::size_t i = 0; i < kBytesMax; ++i) {
    if (i == size) break;
    const std::uint64_t byte = static_cast<std::uint8_t>(rest_[i]);
    value |= (byte & 0x7FU) << (7 * i);
    if (byte >= 0x80U) continue;
    if (i + 1 == kBytesMax && byte > 1) break;
    rest_.remove_prefix(i + 1);
    return value;
  }
  fail();
  return 0;
}

void Writer::u16(std::uint16_t value) {
  const char raw[2] = {static_cast<char>(value >> 8U), static_cast<char>(value)};
  out_.append(raw, sizeof raw);
}

void Writer::u32(std::uint32_t value) {
  const char raw[4] = {static_cast<char>(value >> 24U), static_cast<char>(value >> 16U),
                       static_cast<char>(value >> 8U), static_cast<char>(value)};
  out_.append(raw, sizeof raw);
}

void Writer::u64(std::uint64_t value) {
  const auto raw = std::bit_cast<std::array<char, 8>>(htobe64(value));
  out_.append(raw.data(), raw.size());
}

void Writer::variable_u32(std::uint32_t value) {
  ENSURE(value <= kVariableU32Max, "a variable byte integer has at most 28 bits");
  varint(value);
}

void Writer::long_varint(std::uint64_t value) {
  char raw[10];
  std::size_t size = 0;
  for (; value >= 0x80U; value >>= 7U) raw[size++] = static_cast<char>(value | 0x80U);
  raw[size++] = static_cast<char>(value);
  out_.append(raw, size);
}

void Writer::u16_bytes(ByteView value) {
  ENSURE(value.size() <= 0xFFFFU, "a length of two bytes holds at most 65,535");
  u16(static_cast<std::uint16_t>(value.size()));
  bytes(value);
}

void Writer::varint_bytes(ByteView value) {
  varint(value.size());
  bytes(value);
}

}  // namespace tandemq
