// client_tls: TLS of connections to etcd, to auth.http_url and to MQTT brokers: which authority
// must have signed the certificate of the server, and our own certificate if the server asks for
// one; and what went wrong, in words for an operator.
// Plain functions; any thread.
#pragma once

#include "base/result.hpp"
#include "config/text_files.hpp"

#include <memory>
#include <string>

#include <asio/error_code.hpp>
#include <asio/ssl/context.hpp>
#include <openssl/types.h>

namespace tandemq {

struct ClientTlsFiles {
  std::string keys;  // How the operator knows them: "witness.etcd_", before ca, cert and key.
  std::string ca;    // PEM; empty: the authorities that this machine trusts.
  std::string cert;  // PEM, both or none.
  std::string key;
  ServiceUser user{};  // The user that must be able to read the files.
};

// The error names the key of the configuration and its file.
Result<std::shared_ptr<asio::ssl::context>> make_client_context(const ClientTlsFiles& files);
// The handshake fails if the certificate of the server is for other names. `host`: a name or an
// address.
void expect_server_name(SSL* connection, const std::string& host);
// Why the handshake of TLS failed.
std::string client_tls_failure(SSL* connection, const asio::error_code& error);
// What it has agreed on, and for how long the certificate of the server is valid.
std::string describe_client_tls(const SSL* connection);

}  // namespace tandemq
