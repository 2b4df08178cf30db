#include "bridge/bridge_files.hpp"

#include "config/text_files.hpp"
#include "config/tls_files.hpp"
#include "transport/client_tls.hpp"

#include <utility>

#include <openssl/ssl.h>

namespace tandemq {

Result<BridgeFiles> read_bridge_files(const BridgeSettings& settings,
                                      const BridgeAddress& address) {
  BridgeFiles files;
  if (!settings.password_file.empty()) {
    auto line = read_first_line(settings.password_file);
    if (!line) return failure("password_file: " + line.error().text);
    files.password = std::move(*line);
  }
  if (!address.tls) return files;
  auto context = make_client_context({"", address.ca, address.cert, address.key});
  if (!context) return tl::unexpected(std::move(context.error()));
  files.tls = std::move(*context);
  if (const X509* const own = SSL_CTX_get0_certificate(files.tls->native_handle())) {
    files.own_objection = objection_to_dates(own);
    files.own_expires_at_s = expiry_s(own);
  }
  return files;
}

}  // namespace tandemq
