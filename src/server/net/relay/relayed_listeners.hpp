// relayed_listeners: decides which listeners a standby relays, and which listener of the primary
// corresponds to one of the standby. The two may differ in host, port and server certificate, but
// in nothing else, so a client never gets laxer rules through the relay. Pure; any thread.
#pragma once

#include "config/config.hpp"
#include "server/net/relay/relay_protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

// Returns whether this node belongs to a pair with failover.relay.
bool uses_relay(const Config& config);
// Returns whether the standby relays this listener. Programs that use a Unix socket or a loopback
// address ask for the broker of their own machine, so only a peer on that machine gets the latter.
bool is_relayed(const ListenerConfig& listener, const Config& config);
// Returns a digest of the listener's scheme, path and parameters, whatever their order.
std::string relay_rules_of(const ListenerConfig& listener);

class RelayedListeners {
 public:
  explicit RelayedListeners(const Config& config);

  // Returns the index in Config::listeners of a relayed listener with the rules of `header`, or
  // nothing. Among several, it prefers the same port, and then the same index.
  [[nodiscard]] std::optional<std::size_t> find(const RelayHeader& header) const;

 private:
  struct Entry {
    std::size_t index = 0;
    std::uint16_t port = 0;
    std::string rules;
  };
  std::vector<Entry> entries_;
};

}  // namespace tandemq
