#include "server/net/relay/relay_protocol.hpp"

#include "access/digest.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kRelayProofBytes = 16;
constexpr ByteView kRelayHeaderLabel = "header";
constexpr ByteView kRelayResponseLabel = "response";

std::string relay_proof(const std::string& key, ByteView label, ByteView greetings,
                        ByteView fields) {
  std::string text(label);
  text.append(greetings).append(fields);
  return hmac_sha256(key, text).substr(0, kRelayProofBytes);
}

void write_relay_endpoint(Writer& writer, const IpEndpoint& endpoint) {
  writer.u8(endpoint.address.is_v6 ? 1 : 0);
  for (const std::uint8_t byte : endpoint.address.bytes) writer.u8(byte);
  writer.u16(endpoint.port);
}

IpEndpoint read_relay_endpoint(Reader& reader) {
  IpEndpoint endpoint;
  endpoint.address.is_v6 = reader.u8() != 0;
  for (std::uint8_t& byte : endpoint.address.bytes) byte = reader.u8();
  endpoint.port = reader.u16();
  return endpoint;
}

}  // namespace

RelayKeys relay_keys_of(const std::vector<std::string>& secrets) {
  RelayKeys keys;
  for (const std::string& secret : secrets) keys.push_back(hmac_sha256(secret, "tandemq relay"));
  return keys;
}

std::string relay_greeting(const std::array<std::uint8_t, 16>& nonce) {
  std::string greeting(kRelayMagic);
  greeting.append(nonce.begin(), nonce.end());
  return greeting;
}

std::string write_relay_header(const RelayHeader& header, const RelayKeys& keys,
                               ByteView greetings) {
  std::string fields;
  Writer writer(fields);
  writer.u8(header.is_probe ? 1 : 0);
  write_relay_endpoint(writer, header.client);
  write_relay_endpoint(writer, header.local);
  writer.u16(header.listener);
  writer.bytes(header.rules);
  const std::string first = relay_proof(keys.front(), kRelayHeaderLabel, greetings, fields);
  return fields + first +
         (keys.size() == 1 ? first
                           : relay_proof(keys.back(), kRelayHeaderLabel, greetings, fields));
}

std::optional<ProvedRelayHeader> read_relay_header(ByteView bytes, const RelayKeys& keys,
                                                   ByteView greetings) {
  Reader reader(bytes);
  RelayHeader header;
  header.is_probe = reader.u8() != 0;
  header.client = read_relay_endpoint(reader);
  header.local = read_relay_endpoint(reader);
  header.listener = reader.u16();
  header.rules = reader.bytes(kRelayRulesBytes);
  const ByteView fields = bytes.substr(0, bytes.size() - reader.size());
  const ByteView first = reader.bytes(kRelayProofBytes);
  const ByteView second = reader.bytes(kRelayProofBytes);
  if (!reader.done()) return std::nullopt;
  for (const std::string& key : keys) {
    const std::string proof = relay_proof(key, kRelayHeaderLabel, greetings, fields);
    if (equal_in_constant_time(proof, first) || equal_in_constant_time(proof, second))
      return ProvedRelayHeader{std::move(header), key};
  }
  return std::nullopt;
}

std::string write_relay_response(RelayVerdict verdict, const std::string& key, ByteView greetings) {
  const std::string fields(1, static_cast<char>(verdict));
  return fields + relay_proof(key, kRelayResponseLabel, greetings, fields);
}

std::optional<RelayVerdict> read_relay_response(ByteView bytes, const RelayKeys& keys,
                                                ByteView greetings) {
  const auto verdict = static_cast<RelayVerdict>(Reader(bytes).u8());
  if (bytes.size() != kRelayResponseBytes || verdict > RelayVerdict::no_listener)
    return std::nullopt;
  for (const std::string& key : keys)
    if (equal_in_constant_time(bytes, write_relay_response(verdict, key, greetings)))
      return verdict;
  return std::nullopt;
}

}  // namespace tandemq
