#include "node/provider_keys.hpp"

#include "broker/clients/revocation.hpp"
#include "node/provider_fetch.hpp"
#include "os/thread_name.hpp"
#include "outbound/curl_transfer.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kKeyFetchIntervalMin = 5s;
constexpr Milliseconds kKeyFetchIntervalMax = 1min;
constexpr std::string_view kProviderSubject = "provider";

}  // namespace

ProviderKeys::~ProviderKeys() {
  if (!thread_.joinable() || has_fetched()) return;
  thread_.detach();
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

bool ProviderKeys::has_fetched() {
  if (!fetching_.valid() || fetching_.wait_for(0s) != std::future_status::ready) return false;
  thread_.join();
  return true;
}

void ProviderKeys::load() {
  if (note_ == stored()) return;
  note_ = stored();
  const std::string text = note_.substr(note_.find('\n') + 1);
  keys_ = parse_published_keys(text, KeyValidation::passed).value_or(PublishedKeys()).keys;
}

bool ProviderKeys::record_fetch(Step& step) {
  if (!has_fetched()) return false;
  Result<PublishedKeys> fetched = fetching_.get();
  if (fetch_source_ != source() || !settings_.config.auth.fetches_keys()) return false;
  fault_ = fetched ? fetched->fault : fetched.error().text;
  if (fault_.empty())
    step.context.telemetry.notes.problems.resolve(ProblemKind::token_keys, kProviderSubject);
  if (!fetched) {
    fetch_soon();
    return false;
  }
  step.context.logins.keys_fetched_at = fetch_began_at_;
  note_ = fetch_source_ + fetched->text;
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
  const bool is_urgent = is_requested_ || step.context.logins.key_missed_at >= fetch_began_at_;
  const Instant due_at =
      fetch_began_at_ + (is_urgent ? kKeyFetchIntervalMin : kKeyFetchIntervalMax);
  if (thread_.joinable() || (now < due_at && fetch_source_ == source())) return;
  is_requested_ = false;
  fetch_began_at_ = now;
  fetch_source_ = source();
  std::packaged_task<Result<PublishedKeys>()> job([auth = settings_.config.auth] {
    name_thread("token-keys");
    return fetch_provider_keys(auth);
  });
  fetching_ = job.get_future();
  thread_ = std::thread(std::move(job));
}

}  // namespace tandemq
