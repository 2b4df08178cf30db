// bridge_files: what a connection to another site takes from files: passwords, certificates. They
// are read again for each connection, so a new file needs no restart.
#pragma once

#include "base/result.hpp"
#include "bridge/bridge_settings.hpp"
#include "outbound/dialer.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

struct BridgeFiles {
  std::optional<std::string> password;
  ServerAddress server;  // For the Dialer, with the TLS context and the login at the proxy.
  std::string certificate_error;              // Why our certificate is not valid now; empty: it is.
  std::int64_t certificate_expires_at_s = 0;  // As Unix time; 0: there is none.
};

// The error names the key of bridge.file and the file.
Result<BridgeFiles> read_bridge_files(const BridgeSettings& settings, const BridgeAddress& address);

}  // namespace tandemq
