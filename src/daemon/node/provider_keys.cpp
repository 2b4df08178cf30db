#include "daemon/node/provider_keys.hpp"

#include "access/strict_json.hpp"
#include "broker/clients/revocation.hpp"
#include "config/alerts/alert_config.hpp"
#include "outbound/curl_transfer.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr std::string_view kProviderSubject = "provider";
constexpr Milliseconds kProviderTimeout = 8s;          // For each request.
constexpr std::size_t kProviderResponseMax = 262'144;  // Bytes.

std::size_t append_download(char* bytes, std::size_t, std::size_t size, void* body) {
  const std::string& text = static_cast<std::string*>(body)->append(bytes, size);
  return text.size() > kProviderResponseMax ? 0 : size;
}

Result<std::string> download_document(const std::string& url, const std::string& ca) {
  const auto server = parse_web_url(url);
  if (!server) return failure("its URL is not a valid http:// or https:// URL");
  const TRY(curl, load_curl());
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
  const TRY(document, download_document(base + ".well-known/openid-configuration", auth.http_ca)
                          .and_then(parse_strict_object));
  const std::string* const issuer = text_member(*document, "issuer");
  const std::string* const url = text_member(*document, "jwks_uri");
  if (issuer == nullptr || url == nullptr) return failure("it has no issuer or no jwks_uri");
  if (*issuer != auth.jwt_issuer)
    return failure("auth.jwt_issuer differs from its issuer '{}'", sanitize(*issuer));
  if (base.starts_with("https://") && !url->starts_with("https://"))
    return failure("its jwks_uri does not use https");
  return *url;
}

// Fetches auth.jwt_keys_url, or else the key set that the issuer's discovery document names
// (OpenID Connect Discovery 1.0, section 4). Follows no redirect. The error is a clause.
// Blocks; for the worker.
Result<PublishedKeys> fetch_provider_keys(const AuthConfig& auth) {
  const auto url = discover_keys_url(auth);
  if (!url) return failure("the discovery document: " + url.error().text);
  auto keys = download_document(*url, auth.http_ca).and_then([](const std::string& text) {
    return parse_published_keys(text);
  });
  if (!keys) return failure("the key set: " + keys.error().text);
  return keys;
}

}  // namespace

ProviderKeys::~ProviderKeys() {
  if (!fetching_.valid() || has_fetched()) return;
  worker_.abandon();  // A provider that hangs must not delay a change of role.
  skip_exit_handlers();
}

std::string ProviderKeys::source() const {
  return settings_.config.auth.jwt_issuer + " " + settings_.config.auth.jwt_keys_url + "\n";
}

std::string_view ProviderKeys::stored() const {
  const ConfigPut* const put = entries_.find(config_note_key(ConfigNote::provider_keys));
  return put == nullptr ? std::string_view() : put->value;
}

std::shared_ptr<const Access> ProviderKeys::access() {
  load();
  if (!settings_.config.auth.fetches_keys() || !note_.starts_with(source()))
    return settings_.access;
  Policy policy = settings_.access->policy();
  policy.tokens = std::make_shared<const TokenRules>(TokenRules{keys_, policy.tokens->policy});
  return std::make_shared<const Access>(std::move(policy));
}

bool ProviderKeys::has_fetched() const {
  return fetching_.valid() && fetching_.wait_for(0s) == std::future_status::ready;
}

void ProviderKeys::load() {
  if (note_ == stored()) return;
  note_ = stored();
  const std::string text = note_.substr(note_.find('\n') + 1);
  const Result<PublishedKeys> parsed = parse_published_keys(text, KeyValidation::passed);
  keys_ = parsed ? parsed->keys : JwtKeys();
  const std::string& fault = parsed ? parsed->fault : parsed.error().text;
  if (!note_.empty() && !fault.empty())
    log_.error("the stored key set is unreadable, so tokens need a new fetch: {}", fault);
}

bool ProviderKeys::record_fetch(Step& step) {
  if (!has_fetched()) return false;
  Result<PublishedKeys> fetched = fetching_.get();
  if (schedule_.source != source() || !settings_.config.auth.fetches_keys()) return false;
  fault_ = fetched ? fetched->fault : fetched.error().text;
  if (fault_.empty())
    step.context.telemetry.notes.problems.resolve(ProblemKind::token_keys, kProviderSubject);
  if (!fetched) {
    fetch_soon();
    return false;
  }
  step.context.logins.keys_fetched_at = schedule_.began_at;
  note_ = schedule_.source + fetched->text;
  keys_ = std::move(fetched->keys);
  if (note_ == stored()) return false;
  step.apply(ConfigPut{config_note_key(ConfigNote::provider_keys), note_});
  step.context.logins.keys_lsn = step.effects.next_lsn;
  log_.info("the token keys of the provider have changed: {} in effect", keys_.size());
  return true;
}

void ProviderKeys::poll(Primary& primary, Instant now) {
  Step step(primary.broker().context(), now, primary.effects());
  if (record_fetch(step)) {
    primary.broker().replace_users(access());
    revoke_logins(step, [this](RevocationCounts counts) {
      if (counts.disconnected > 0)
        log_.info("clients with a removed token key disconnected: {}", counts.disconnected);
    });
  }
  if (!settings_.config.auth.fetches_keys()) {
    // Keys that nobody keeps up to date must not return with the settings.
    if (!stored().empty()) step.apply(ConfigPut{config_note_key(ConfigNote::provider_keys), ""});
    return fault_.clear();
  }
  if (!fault_.empty())
    step.context.telemetry.notes.problems.record(
        {ProblemKind::token_keys, kProviderSubject, {}, fault_, {}, 0}, now);
  if (fetching_.valid() || !schedule_.is_due(source(), step.context.logins.key_missed_at, now))
    return;
  schedule_ = {source(), now, false};
  std::packaged_task<Result<PublishedKeys>()> job(
      [auth = settings_.config.auth] { return fetch_provider_keys(auth); });
  fetching_ = job.get_future();
  if (!worker_.is_started()) worker_.start("token-keys");
  worker_.post([fetch = std::move(job)]() mutable { fetch(); });
}

}  // namespace tandemq
