#include "node/provider_keys.hpp"

#include "broker/clients/revocation.hpp"
#include "node/provider_fetch.hpp"
#include "outbound/curl_transfer.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr std::string_view kProviderSubject = "provider";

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
