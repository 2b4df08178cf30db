// tls_chain: the certificates between that of a server and the root that clients know. A server has
// to send them; clients refuse it otherwise. Plain functions; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <openssl/types.h>

namespace tandemq {

// Those that `authorities` has and `certificate` lacks, in PEM and in their order; without the
// root. Both are PEM, the first certificate is that of the server.
std::string missing_chain(std::string_view certificate, std::string_view authorities);

// The certificates of a PEM text, without keys and comments.
std::string only_certificates(std::string_view pem);

// The DNS names and IP addresses of the first certificate; its common name if it has none.
std::vector<std::string> certificate_names(std::string_view pem);

// Why clients cannot verify `certificate`, the content of the file `path`, as a clause after its
// name; empty: they can, as far as this machine knows. Looks at the certificates beside the file
// and at the authorities that this machine trusts.
std::string chain_error(std::string_view certificate, const std::string& path);

}  // namespace tandemq
