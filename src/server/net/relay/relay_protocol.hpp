// relay_protocol: the handshake ahead of the bytes of a relayed connection. Both nodes send a
// greeting with a nonce. The standby then sends a header that describes its client, and the primary
// responds with a verdict. The proofs of header and response cover both nonces, so neither can be
// replayed. docs/internals/replication-protocol.md specifies the bytes. Pure; any thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/wire.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

// The start of a greeting, with the version. The first byte sets a relayed connection apart from a
// replication link, with or without TLS.
inline constexpr ByteView kRelayMagic = "QRLY\x01";
inline constexpr std::size_t kRelayGreetingBytes = 21;
inline constexpr std::size_t kRelayHeaderBytes = 89;
inline constexpr std::size_t kRelayResponseBytes = 17;
inline constexpr std::size_t kRelayRulesBytes = 16;
// The most handshakes for clients that a standby has under way at once.
inline constexpr std::size_t kRelaySetupsMax = 32;

struct RelayHeader {
  bool is_probe = false;       // There is no client: the standby only asks for the verdict.
  IpEndpoint client;           // The other end of the client's connection, which may be a proxy.
  IpEndpoint local;            // The standby's end of that connection.
  std::uint16_t listener = 0;  // The index of the listener in the standby's Config::listeners.
  std::string rules;           // The kRelayRulesBytes of relay_rules_of() for that listener.
  bool operator==(const RelayHeader&) const = default;
};

enum class RelayVerdict : std::uint8_t {
  accepted,
  not_primary,  // The node serves no clients, and never passes a connection on again.
  no_listener,  // The node has no listener with these rules.
};

// The keys for the proofs: one, or two while the secret is being changed.
using RelayKeys = std::vector<std::string>;

// Derives a key from each secret of the pair. A follower's key does not reveal them.
RelayKeys relay_keys_of(const std::vector<std::string>& secrets);

// Returns a greeting. `nonce` must be random, and is used for one connection only.
std::string relay_greeting(const std::array<std::uint8_t, 16>& nonce);

// In these functions `greetings` is the standby's greeting followed by the primary's.
// Returns the header with its proofs. `keys` must not be empty.
std::string write_relay_header(const RelayHeader& header, const RelayKeys& keys,
                               ByteView greetings);
struct ProvedRelayHeader {
  RelayHeader header;
  std::string key;  // The key that both nodes have.
};
// Parses a header. Returns nothing if it is malformed, or if none of `keys` has proved it.
std::optional<ProvedRelayHeader> read_relay_header(ByteView bytes, const RelayKeys& keys,
                                                   ByteView greetings);
std::string write_relay_response(RelayVerdict verdict, const std::string& key, ByteView greetings);
// Parses a response. Returns nothing if it is malformed, or if none of `keys` has proved it.
std::optional<RelayVerdict> read_relay_response(ByteView bytes, const RelayKeys& keys,
                                                ByteView greetings);

}  // namespace tandemq
