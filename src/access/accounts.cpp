#include "access/accounts.hpp"

#include "access/digest.hpp"
#include "access/lines.hpp"
#include "access/password_file.hpp"
#include "base/base64.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/wire.hpp"
#include "base/wrap.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kAccountPasswordMin = 12;     // Characters.
constexpr std::size_t kAccountPasswordMax = 256;    // Bytes.
constexpr std::string_view kHashOwner = "account";  // A password file needs a name for each hash.

Result<void> check_account_name(std::string_view text) {
  if (!text.empty() && text.size() <= kConsoleUserSizeMax && is_alphanumeric_or("._-@", text))
    return {};
  return failure("The name {} must have 1 to {} letters, digits, '.', '_', '-' or '@'.",
                 in_quotes(text), kConsoleUserSizeMax);
}

template <class Entries, class Entry>
Result<void> add_named(Entries& entries, const char* noun, const std::string& key, Entry entry) {
  if (auto checked = check_account_name(key); !checked) return checked;
  if (entries.contains(key)) return failure("The {} {} exists already.", noun, in_quotes(key));
  if (entries.size() >= kAccountsMax)
    return failure("There are {} already, which is the limit.", plural(kAccountsMax, noun));
  entries.emplace(key, std::move(entry));
  return {};
}

bool parse_account_line(std::string_view line, Accounts& accounts) {
  const std::vector<std::string_view> fields = split(line, ' ');
  if (fields.size() < 5) return false;
  const std::string key(fields[1]);
  const auto role = parse_console_role(fields[2]);
  const auto at_ms = parse_number<std::int64_t>(fields[3]);
  if (!role || !at_ms) return false;
  if (fields[0] == "account" && fields.size() == 5)
    return accounts.add(key, {*role, *at_ms, std::string(fields[4])}).has_value();
  if (fields[0] != "token" || fields.size() != 7) return false;
  const auto expires_at_ms = parse_number<std::int64_t>(fields[4]);
  const auto author = decode_base64(fields[6]);
  return expires_at_ms && author &&
         accounts.add_token(key, {*role, *at_ms, *expires_at_ms, std::string(fields[5]), *author})
             .has_value();
}

}  // namespace

std::uint64_t Account::stamp() const {
  const std::string digest = sha256(fmt::format("{} {} {}", name(role), changed_at_ms, hash));
  return Reader(digest).u64() | 1U;
}

Result<Accounts> Accounts::parse(std::string_view text) {
  Accounts accounts;
  std::size_t number = 0;
  for (const std::string_view line : split_lines(text))
    if (++number, !parse_account_line(line, accounts))
      return failure("Line {} of the accounts is not valid for this version of tandemq.", number);
  return accounts;
}

std::string Accounts::to_text() const {
  std::string text;
  for (const auto& [user, one] : people)
    text += fmt::format("account {} {} {} {}\n", user, name(one.role), one.changed_at_ms, one.hash);
  for (const auto& [label, one] : tokens)
    text += fmt::format("token {} {} {} {} {} {}\n", label, name(one.role), one.created_at_ms,
                        one.expires_at_ms, one.hash, encode_base64(one.author));
  return text;
}

Result<void> Accounts::add(const std::string& user, Account account) {
  return add_named(people, "account", user, std::move(account));
}

Result<void> Accounts::change(const std::string& user, std::optional<ConsoleRole> role,
                              const std::string& hash, std::int64_t now_ms) {
  const auto found = people.find(user);
  if (found == people.end()) return failure("There is no account {}.", in_quotes(user));
  Account& account = found->second;
  if (hash.empty() && role.value_or(account.role) == account.role) return {};
  account.role = role.value_or(account.role);
  if (!hash.empty()) account.hash = hash;
  // The time always rises, so that an earlier role does not bring its sessions back.
  account.changed_at_ms = std::max(now_ms, account.changed_at_ms + 1);
  return {};
}

Result<void> Accounts::remove(const std::string& user) {
  if (people.erase(user) == 0) return failure("There is no account {}.", in_quotes(user));
  return {};
}

Result<void> Accounts::add_token(const std::string& label, ApiToken token) {
  return add_named(tokens, "API token", label, std::move(token));
}

Result<void> Accounts::remove_token(const std::string& label) {
  if (tokens.erase(label) == 0) return failure("There is no API token {}.", in_quotes(label));
  return {};
}

bool Accounts::has_admin() const {
  return std::ranges::any_of(people,
                             [](const auto& one) { return one.second.role == ConsoleRole::admin; });
}

std::vector<std::string> describe_changes(const Accounts& before, const Accounts& after) {
  std::vector<std::string> phrases;
  for (const auto& one : before.people)
    if (!after.people.contains(one.first)) phrases.push_back("removed " + one.first);
  for (const auto& [user, now] : after.people) {
    const auto old = before.people.find(user);
    if (old == before.people.end()) {
      phrases.push_back(fmt::format("added {} ({})", user, name(now.role)));
      continue;
    }
    if (old->second.role != now.role)
      phrases.push_back(
          fmt::format("{} changed from {} to {}", user, name(old->second.role), name(now.role)));
    if (old->second.hash != now.hash) phrases.push_back("new password for " + user);
  }
  const auto lacks = [](const Accounts& all, const std::string& label, const ApiToken& token) {
    const auto found = all.tokens.find(label);
    return found == all.tokens.end() || found->second.hash != token.hash;
  };
  for (const auto& [label, token] : before.tokens)
    if (lacks(after, label, token)) phrases.push_back("revoked the API token " + label);
  for (const auto& [label, token] : after.tokens)
    if (lacks(before, label, token))
      phrases.push_back(fmt::format("created the API token {} ({})", label, name(token.role)));
  if (before.has_admin() && !after.has_admin()) phrases.emplace_back("warning: no admin is left");
  return phrases;
}

Result<std::string> hash_account_password(std::string_view password, std::string_view salt) {
  if (width_of(password) < kAccountPasswordMin || password.size() > kAccountPasswordMax)
    return failure("A password must have at least {} characters, and at most {} bytes.",
                   kAccountPasswordMin, kAccountPasswordMax);
  return make_argon2id_entry(kHashOwner, password, salt).map([](const std::string& line) {
    return line.substr(kHashOwner.size() + 1);
  });
}

std::optional<bool> verify_account_password(std::string_view hash, std::string_view password) {
  const auto file = PasswordFile::parse(fmt::format("{}:{}", kHashOwner, hash));
  if (const PasswordEntry* const entry = file ? file->find(kHashOwner) : nullptr)
    return verify(*entry, password);
  if (!verify(PasswordFile().decoy(kHashOwner, PasswordKind::argon2id), password).has_value())
    return std::nullopt;
  return false;
}

std::string hash_api_token(std::string_view token) {
  return encode_hex(sha256(token));
}

}  // namespace tandemq
