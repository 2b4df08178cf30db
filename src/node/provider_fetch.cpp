#include "node/provider_fetch.hpp"

#include "access/strict_json.hpp"
#include "config/alerts/alert_config.hpp"
#include "outbound/curl_transfer.hpp"

namespace tandemq {
namespace {

constexpr Milliseconds kProviderTimeout = 8s;          // For each request.
constexpr std::size_t kProviderResponseMax = 262'144;  // Bytes.

std::size_t append_download(char* bytes, std::size_t, std::size_t size, void* body) {
  const std::string& text = static_cast<std::string*>(body)->append(bytes, size);
  return text.size() > kProviderResponseMax ? 0 : size;
}

Result<std::string> download_document(const std::string& url, const std::string& ca) {
  const auto server = parse_web_url(url);
  if (!server) return failure("its URL is not a valid http:// or https:// URL");
  const Result<CurlLibrary> curl = load_curl();
  if (!curl) return tl::unexpected(curl.error());
  std::string body;
  CurlTransfer transfer(*curl, url, ca, kProviderTimeout);
  transfer.set(CURLOPT_USERAGENT, "tandemq");
  transfer.set(CURLOPT_WRITEFUNCTION, append_download);
  transfer.set(CURLOPT_WRITEDATA, &body);
  if (is_loopback(server->address.host)) transfer.set(CURLOPT_PROXY, "");
  const Result<long> status = transfer.perform();
  if (body.size() > kProviderResponseMax)
    return failure("it is larger than {} bytes", kProviderResponseMax);
  if (!status) return tl::unexpected(status.error());
  if (*status != 200) return failure("the server responds with HTTP status {}", *status);
  return body;
}

Result<std::string> discover_keys_url(const AuthConfig& auth) {
  if (!auth.jwt_keys_url.empty()) return auth.jwt_keys_url;
  const std::string base = auth.jwt_issuer + (auth.jwt_issuer.ends_with('/') ? "" : "/");
  const auto document = download_document(base + ".well-known/openid-configuration", auth.http_ca)
                            .and_then(parse_strict_object);
  if (!document) return tl::unexpected(document.error());
  const std::string* const issuer = text_member(*document, "issuer");
  const std::string* const url = text_member(*document, "jwks_uri");
  if (issuer == nullptr || url == nullptr) return failure("it has no issuer or no jwks_uri");
  if (*issuer != auth.jwt_issuer)
    return failure("auth.jwt_issuer differs from its issuer '{}'", sanitize(*issuer));
  if (base.starts_with("https://") && !url->starts_with("https://"))
    return failure("its jwks_uri does not use https");
  return *url;
}

}  // namespace

Result<PublishedKeys> fetch_provider_keys(const AuthConfig& auth) {
  const auto url = discover_keys_url(auth);
  if (!url) return failure("the discovery document: " + url.error().text);
  auto keys = download_document(*url, auth.http_ca).and_then([](const std::string& text) {
    return parse_published_keys(text);
  });
  if (!keys) return failure("the key set: " + keys.error().text);
  return keys;
}

}  // namespace tandemq
