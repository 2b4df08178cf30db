// Reads the passwords and certificates for a bridge's connection. They are reread for each
// connection, so replacing a file needs no restart. Blocks on the disk; any thread.
#pragma once

#include "base/result.hpp"
#include "bridge/bridge_settings.hpp"
#include "config/tls/expiry.hpp"
#include "outbound/dialer.hpp"

#include <optional>
#include <string>

namespace tandemq {

struct BridgeFiles {
  std::optional<std::string> password;
  ServerAddress server;           // The Dialer's target, with the TLS context and the proxy login.
  std::string certificate_error;  // Why the client certificate is not valid now; empty if it is.
  Lifetime lifetime{};            // The lifetime of the client certificate; endless without one.
};

// Checks the password and the certificates that are part of the settings. Reads no file that the
// settings name.
Result<void> check_stored_secrets(const BridgeSettings& settings);

// Reads the files for one address of the bridge. The error names the setting and the file.
Result<BridgeFiles> read_bridge_files(const BridgeSettings& settings, const BridgeAddress& address);

// Adds the client certificates and the CAs of all addresses of the bridge.
void add_bridge_expiries(Expiries& all, const BridgeSettings& settings);

}  // namespace tandemq
