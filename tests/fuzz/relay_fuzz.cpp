// No input is a proved relay header or response without the key. With the proof added, any fields
// are read as they were written.
#include "base/ensure.hpp"
#include "server/net/relay/relay_protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace tandemq;
  static const RelayKeys keys = relay_keys_of({"new secret", "old secret"});
  const ByteView bytes(reinterpret_cast<const char*>(data), size);
  const std::string greetings = relay_greeting({1}) + relay_greeting({2});
  ENSURE(!read_relay_header(bytes, keys, greetings), "a header needs the key");
  ENSURE(!read_relay_response(bytes, keys, greetings), "a response needs the key");

  Reader reader(bytes);
  RelayHeader header;
  header.is_probe = reader.u8() != 0;
  for (IpEndpoint* const end : {&header.client, &header.local}) {
    end->address.is_v6 = reader.u8() != 0;
    for (std::uint8_t& byte : end->address.bytes) byte = reader.u8();
    end->port = reader.u16();
  }
  header.listener = reader.u16();
  header.rules = reader.bytes(kRelayRulesBytes);
  if (!reader.ok()) return 0;
  const auto proved =
      read_relay_header(write_relay_header(header, keys, greetings), keys, greetings);
  ENSURE(proved && proved->header == header, "a header is read as it was written");
  return 0;
}
