#include "access/access.hpp"

#include "access/lines.hpp"
#include "access/login_memory.hpp"
#include "access/topic_rules.hpp"
#include "base/checksum.hpp"
#include "mqtt/topic/sparkplug_topic.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace tandemq {
namespace {

Login granted(std::string_view user) {
  return {Login::Kind::granted, std::string(user), {}, std::nullopt};
}

Login refused(Login::Kind kind, std::string reason) {
  return {kind, {}, std::move(reason), std::nullopt};
}

Login must_verify(PasswordCheck check) {
  return {Login::Kind::must_verify, {}, {}, std::move(check)};
}

// Sets the highest bit, so that the result differs from all named values.
Credential fingerprint_credential(std::uint64_t fingerprint) {
  return static_cast<Credential>(static_cast<std::uint32_t>(fingerprint) | 0x8000'0000U);
}

Credential token_credential(std::uint64_t fingerprint, const JwtPolicy& policy) {
  for (const std::string* part :
       {&policy.issuer, &policy.audience, &policy.user_claim, &policy.roles_claim})
    fingerprint = checksum(*part, fingerprint);
  return fingerprint_credential(fingerprint);
}

}  // namespace

Credential credential_of(const PasswordEntry& entry) {
  return fingerprint_credential(checksum(entry.hash));
}

Result<Anonymous> parse_anonymous(std::string_view text) {
  if (text == "loopback") return Anonymous::loopback;
  if (text == "true") return Anonymous::everywhere;
  if (text == "false") return Anonymous::nowhere;
  return failure("auth.anonymous is {}, but must be loopback, true or false.", in_quotes(text));
}

PasswordCheck::PasswordCheck(PasswordEntry entry, std::string password,
                             std::optional<PasswordEntry> decoy)
    : source_(std::move(entry)), password_(std::move(password)), decoy_(std::move(decoy)) {}

PasswordCheck::PasswordCheck(std::shared_ptr<const TokenRules> rules, std::string_view user_name,
                             std::string token, Instant now)
    : source_(Token{std::move(rules), std::string(user_name), now}), password_(std::move(token)) {}

PasswordCheck::PasswordCheck(RemoteLogin login) : source_(std::move(login)) {}

CheckResult PasswordCheck::run() const {
  if (remote() != nullptr) {
    CheckResult unknown;
    unknown.unavailable = true;
    unknown.reason = "no service is configured";
    return unknown;
  }
  if (const auto* token = std::get_if<Token>(&source_)) return verify_token(*token);
  const auto& entry = std::get<PasswordEntry>(source_);
  std::optional<bool> matches = verify(entry, password_);
  if (decoy_ && matches == false && !verify(*decoy_, password_).has_value()) matches.reset();
  CheckResult result;
  result.unavailable = !matches;
  result.credential = credential_of(entry);
  result.granted = matches.value_or(false);
  if (result.granted)
    result.user = entry.user;
  else
    result.reason = matches ? kWrongPassword : "there is not enough memory to check the password";
  return result;
}

std::array<char, 16> PasswordCheck::digest(LoginMemory& memory) const {
  if (const auto* login = remote())
    return memory.digest_of({"http", login->user_name, login->password});
  if (const auto* token = std::get_if<Token>(&source_))
    return memory.digest_of({"token", token->user_name, password_});
  const auto& entry = std::get<PasswordEntry>(source_);
  return memory.digest_of(
      {"password", entry.user, password_, std::to_string(static_cast<int>(entry.kind)),
       std::to_string(entry.iterations), text_of(entry.cost), entry.salt, entry.hash});
}

CheckResult PasswordCheck::verify_token(const Token& token) const {
  CheckResult result;
  auto claims = verify_jwt(password_, token.rules->keys, token.rules->policy, token.now);
  result.is_guess = !claims && claims.error().cause == Error::Cause::credentials;
  if (!claims) {
    result.lacks_key = claims.error().cause == Error::Cause::missing;
    result.reason = std::move(claims.error().text);
  } else if (!token.user_name.empty() && token.user_name != claims->user) {
    result.reason = "the user name does not match the token";
  } else {
    result.granted = true;
    result.credential = token_credential(claims->signer, token.rules->policy);
    result.user = std::move(claims->user);
    result.expires_at = claims->expires_at;
    result.roles = std::move(claims->roles);
    result.topic_rules = std::move(claims->topic_rules);
  }
  return result;
}

Access::Access(Policy policy) : policy_(std::move(policy)) {
  rules_.push_back({policy_.anonymous, policy_.passwords, policy_.acl});
  for (const ListenerPolicy& one : policy_.listeners)
    rules_.push_back({one.anonymous.value_or(policy_.anonymous),
                      one.passwords.value_or(policy_.passwords), one.acl.value_or(policy_.acl)});
  for (std::size_t i = rules_.size() == 1 ? 0 : 1; i < rules_.size(); ++i)
    if (const Acl* acl = rules_[i].acl.get();
        std::find(offline_rules_.begin(), offline_rules_.end(), acl) == offline_rules_.end())
      offline_rules_.push_back(acl);
  if (!policy_.tokens) return;
  for (const JwtKey& one : policy_.tokens->keys)
    token_credentials_.push_back(token_credential(one.key.fingerprint(), policy_.tokens->policy));
}

Login Access::decide_login(const LoginRequestView& request) const {
  if (request.certificate_user && !request.foreign_page) {
    if (!request.certificate_user->empty()) return granted(*request.certificate_user);
    return refused(Login::Kind::not_authorized, "the client's certificate names no user");
  }
  if (policy_.tokens && request.password && looks_like_jwt(*request.password))
    return must_verify(PasswordCheck(policy_.tokens, request.user_name.value_or(""),
                                     std::string(*request.password), request.now));
  const PasswordFile* const file = passwords(request.listener_number);
  const bool names_are_proven = file != nullptr || policy_.tokens || policy_.uses_http;
  const bool has_name = request.user_name && !request.user_name->empty();
  const bool may_be_anonymous =
      allows_anonymous(request.listener_number, request.listener_is_loopback) &&
      !request.foreign_page;
  if (!request.user_name || !names_are_proven || (!has_name && may_be_anonymous)) {
    if (may_be_anonymous) return granted("");
    if (request.foreign_page)
      return refused(
          Login::Kind::not_authorized,
          "web pages from another host need a password; allow the page with origin= in the "
          "URL of the listener");
    return refused(Login::Kind::not_authorized,
                   (request.user_name ? "no password file is configured and " : "") +
                       std::string(kAnonymousRefused));
  }
  if (!request.password)
    return refused(Login::Kind::bad_credentials, "a user name without a password");
  const bool in_file = file != nullptr && file->find(*request.user_name) != nullptr;
  if (policy_.uses_http && !in_file)
    return must_verify(
        PasswordCheck(RemoteLogin{std::string(*request.user_name), std::string(*request.password),
                                  std::string(request.client_id), std::string(request.address),
                                  std::string(request.listener)}));
  if (file == nullptr)
    return refused(Login::Kind::bad_credentials,
                   "the password is not a token, and no password file is configured");

  const std::string_view user = *request.user_name;
  const PasswordEntry* entry = file->find(user);
  std::string password(*request.password);
  if (entry != nullptr && entry->kind != PasswordKind::sha512)
    return must_verify(PasswordCheck(*entry, std::move(password)));
  // With a fast hash, a wrong password takes as long as for an unknown user of that name.
  PasswordEntry decoy = file->decoy(user, file->kind_of_decoy(user));
  if (entry == nullptr) return must_verify(PasswordCheck(std::move(decoy), std::move(password)));
  return must_verify(PasswordCheck(*entry, std::move(password), std::move(decoy)));
}

bool Access::accepts(Credential credential, std::string_view user, std::uint16_t listener,
                     bool is_loopback) const {
  if (credential == Credential::transport) return true;
  if (credential == Credential::anonymous) return allows_anonymous(listener, is_loopback);
  if (credential == Credential::service) return policy_.uses_http;
  const PasswordFile* const file = passwords(listener);
  const PasswordEntry* const entry = file == nullptr ? nullptr : file->find(user);
  return (entry != nullptr && credential_of(*entry) == credential) ||
         std::ranges::count(token_credentials_, credential) > 0;
}

bool Access::lists_user(std::string_view user) const {
  return std::ranges::any_of(rules_, [user](const Rules& rules) {
    return rules.passwords && rules.passwords->find(user) != nullptr;
  });
}

bool Access::has_users(std::uint16_t listener) const {
  const PasswordFile* const file = passwords(listener);
  return (file != nullptr && file->count() > 0) || policy_.tokens || policy_.uses_http;
}

PasswordWork Access::password_work() const {
  PasswordWork sum;
  std::set<const PasswordFile*> counted;
  for (const Rules& rules : rules_) {
    if (!rules.passwords || !counted.insert(rules.passwords.get()).second) continue;
    sum.users += rules.passwords->work().users;
    sum.argon2_kib += rules.passwords->work().argon2_kib;
    sum.pbkdf2_iterations += rules.passwords->work().pbkdf2_iterations;
  }
  return sum;
}

// Returns "line/1" for "dead/queue_full/line/1", and nothing for any other topic.
std::string_view Access::topic_of_dead_letter(std::string_view topic) const {
  const std::string& prefix = policy_.dead_letter_topic;
  if (prefix.empty() || !topic.starts_with(prefix) || topic.substr(prefix.size(), 1) != "/")
    return {};
  const std::size_t slash = topic.find('/', prefix.size() + 1);
  return slash == std::string_view::npos ? std::string_view() : topic.substr(slash + 1);
}

Verdict Access::check_with(const Acl* acl, const PrincipalView& client, Action action,
                           std::string_view topic) const {
  if ((acl == nullptr && client.topic_rules.empty()) || client.is_operator) return {true, 0};
  const auto check_topic = [&](std::string_view checked) {
    return client.topic_rules.empty() ? acl->check(client, action, checked)
                                      : check_topic_rules(acl, client, action, checked);
  };
  Verdict verdict = check_topic(topic);
  if (action != Action::receive) return verdict;
  if (const auto original = topic_of_dead_letter(topic); verdict.allowed && !original.empty())
    verdict = check_topic(topic = original);
  const std::string_view birth = birth_of_certificate(topic);
  return verdict.allowed && !birth.empty() ? check_topic(birth) : verdict;
}

Verdict Access::check(const PrincipalView& client, Action action, std::string_view topic) const {
  return check_with(acl(client.listener), client, action, topic);
}

bool Access::may_publish(const PrincipalView& client, std::string_view topic) const {
  return check(client, Action::publish, topic).allowed;
}

bool Access::may_receive(const PrincipalView& client, std::string_view topic) const {
  return check(client, Action::receive, topic).allowed;
}

bool Access::logins_supply_roles() const {
  return policy_.uses_http || (policy_.tokens && !policy_.tokens->policy.roles_claim.empty());
}

std::vector<std::string> Access::unknown_roles(const std::vector<std::string>& roles,
                                               std::uint16_t listener) const {
  std::vector<std::string> unknown;
  const Acl* const rules = acl(listener);
  for (const std::string& role : roles)
    if (rules == nullptr || !rules->has_role(role)) unknown.push_back(role);
  return unknown;
}

bool Access::may_while_offline(const PrincipalView& client, Action action,
                               std::string_view topic) const {
  return std::any_of(offline_rules_.begin(), offline_rules_.end(), [&](const Acl* acl) {
    const Verdict verdict = check_with(acl, client, action, topic);
    return verdict.allowed || (verdict.line == 0 && !verdict.by_login && logins_supply_roles());
  });
}

bool Access::allows_anonymous(std::uint16_t listener, bool is_loopback) const {
  const Anonymous allowed = rules_of(listener).anonymous;
  return allowed == Anonymous::everywhere || (allowed == Anonymous::loopback && is_loopback);
}

}  // namespace tandemq
