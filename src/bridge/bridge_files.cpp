#include "bridge/bridge_files.hpp"

#include "base/c_ptr.hpp"
#include "base/fmt.hpp"
#include "bridge/bridge_text.hpp"
#include "config/text_files.hpp"
#include "config/tls/bio.hpp"
#include "config/tls/tls_files.hpp"
#include "outbound/client_tls.hpp"

#include <memory>
#include <utility>
#include <vector>

#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/stat.h>

namespace tandemq {
namespace {

// Returns whether the path is one of the pair's secrets. A bridge's settings may come from a
// promoted follower, which must not be able to have these files sent to it.
bool is_secret_of_pair(const std::string& path) {
  struct stat named = {};
  if (::stat(path.c_str(), &named) != 0) return false;
  for (const char* const secret :
       {"/etc/tandemq/secret", "/etc/tandemq/pair/secret", "/etc/tandemq/pair/metrics.token"})
    if (struct stat file = {}; ::stat(secret, &file) == 0)
      if (file.st_dev == named.st_dev && file.st_ino == named.st_ino) return true;
  return false;
}

Result<std::string> read_bridge_password(const std::string& key, const std::string& path) {
  if (is_secret_of_pair(path)) return failure("{}: '{}' is a secret of the pair", key, path);
  auto line = read_first_line(path);
  if (!line) return failure("{}: {}", key, line.error().text);
  return line;
}

// Uses the stored certificates for the parameters that the address lacks.
ClientTlsFiles tls_files_of(const BridgeSettings& settings, const BridgeAddress& address) {
  ClientTlsFiles files{"", address.ca, address.cert, address.key};
  const auto use = [&](std::string& path, const char* name, const std::string& pem) {
    if (!path.empty() || pem.empty()) return;
    path = name;
    files.contents.put(path, std::make_shared<const std::string>(pem));
  };
  use(files.ca, "tls.ca", settings.tls_ca);
  if (settings.tls_key == kStoredSecret) return files;  // The doctor does not get the key.
  use(files.cert, "tls.cert", settings.tls_cert);
  use(files.key, "tls.key", settings.tls_key);
  return files;
}

}  // namespace

Result<void> check_stored_secrets(const BridgeSettings& settings) {
  if (settings.password == kStoredSecret || settings.tls_key == kStoredSecret)
    return failure("only 'tandemqctl config apply --bridges' accepts {} in place of a secret",
                   kStoredSecret);
  if (settings.tls_ca.empty() && settings.tls_cert.empty()) return {};
  return make_client_context(tls_files_of(settings, {})).map([](const auto&) {});
}

Result<BridgeFiles> read_bridge_files(const BridgeSettings& settings,
                                      const BridgeAddress& address) {
  BridgeFiles files;
  if (!settings.password.empty()) files.password = settings.password;
  if (!settings.password_file.empty()) {
    TRY(password, read_bridge_password("password_file", settings.password_file));
    files.password = std::move(*password);
  }
  files.server = {address.host, address.port, nullptr, address.websocket_path};
  if (!address.proxy_host.empty())
    files.server.proxy = HostPort{address.proxy_host, address.proxy_port};
  if (!address.proxy_user.empty()) {
    TRY(password, read_bridge_password("proxy_password_file", address.proxy_password_file));
    files.server.proxy_login = fmt::format("{}:{}", address.proxy_user, *password);
  }
  if (!address.tls) return files;
  TRY(context, make_client_context(tls_files_of(settings, address)));
  files.server.tls = std::move(*context);
  files.server.server_name = address.server_name;
  if (!address.server_name.empty()) accept_address_as_name(*files.server.tls);
  if (!address.alpn.empty()) {
    std::vector<unsigned char> list{static_cast<unsigned char>(address.alpn.size())};
    for (const char c : address.alpn) list.push_back(static_cast<unsigned char>(c));
    if (SSL_CTX_set_alpn_protos(files.server.tls->native_handle(), list.data(),
                                static_cast<unsigned>(list.size())) != 0)
      return failure("alpn: OpenSSL rejects the value");
  }
  const X509* own = SSL_CTX_get0_certificate(files.server.tls->native_handle());
  CPtr<X509, X509_free> without_key;
  if (own == nullptr && !settings.tls_cert.empty()) {
    without_key.reset(
        PEM_read_bio_X509(text_reader(settings.tls_cert).get(), nullptr, nullptr, nullptr));
    own = without_key.get();
  }
  if (own != nullptr) {
    files.certificate_error = certificate_date_error(own);
    files.lifetime = lifetime_of(own);
  }
  return files;
}

void add_bridge_expiries(Expiries& all, const BridgeSettings& settings) {
  const std::string bridge = fmt::format("bridge '{}'", settings.name);
  for (const BridgeAddress& address : settings.addresses) {
    if (!address.tls) continue;
    const ClientTlsFiles files = tls_files_of(settings, address);
    add_expiries(all, Expiry::Kind::own, bridge + " cert", files.cert, files.contents);
    add_expiries(all, Expiry::Kind::remote_ca, bridge + " ca", files.ca, files.contents);
  }
}

}  // namespace tandemq
