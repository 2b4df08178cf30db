// The access directory decides who may connect and what a client may do: password files, tokens,
// SCRAM, ACL rules and the throttling of password guesses. Nothing in it reads a file, a clock or a
// socket, so every decision can be tested with plain values. Slow work is returned to the caller
// instead of being done, because the core thread must never wait for a hash.
//
// Access decides logins and access rights for the broker. It is immutable, so any thread may use
// it, and a reload replaces it. The broker holds the current one. decide_login() never hashes a
// password or verifies a signature: it returns a PasswordCheck, which a worker thread runs.
#pragma once

#include "access/acl.hpp"
#include "access/jwt.hpp"
#include "access/password_file.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace tandemq {

class LoginMemory;

// The end of the reason with which a client without a valid login is refused.
inline constexpr std::string_view kAnonymousRefused =
    "anonymous clients are not allowed on this listener";

// The listeners on which clients without a user name may connect. See AuthConfig::anonymous.
enum class Anonymous : std::uint8_t { loopback, everywhere, nowhere };

// Parses "loopback", "true" (everywhere) or "false" (nowhere). Any other text is an error.
Result<Anonymous> parse_anonymous(std::string_view text);

// Requirements for tokens that are used as passwords.
struct TokenRules {
  JwtKeys keys;
  JwtPolicy policy;
};

// A listener's overrides of the node's policy. Unset fields are inherited.
struct ListenerPolicy {
  std::optional<Anonymous> anonymous{};
  std::optional<std::shared_ptr<const PasswordFile>> passwords{};  // Null: no file.
  std::optional<std::shared_ptr<const Acl>> acl{};                 // Null: everything is allowed.
};

struct Policy {
  Anonymous anonymous = Anonymous::loopback;
  std::shared_ptr<const PasswordFile> passwords;  // Null: no file is configured.
  std::shared_ptr<const Acl> acl;                 // Null: everything is allowed.
  // The rules for tokens. Null: a token is treated as an ordinary password.
  std::shared_ptr<const TokenRules> tokens = nullptr;
  bool uses_http = false;  // Whether auth.http_url checks the users that are in no password file.
  std::string dead_letter_topic{};  // mqtt.dead_letter_topic
  // The overrides of each listener; the first is for ListenerConfig::number 1.
  std::vector<ListenerPolicy> listeners{};
};

// The credentials and the origin of a CONNECT. Must not outlive the strings that it refers to.
struct LoginRequestView {
  std::string_view client_id;
  std::optional<std::string_view> user_name;
  std::optional<std::string_view> password;
  bool listener_is_loopback = false;
  Instant now = {};
  std::optional<std::string_view> certificate_user{};  // See Origin in broker/event.hpp.
  std::string_view address{};
  std::string_view listener{};
  bool foreign_page = false;          // See Origin in broker/event.hpp.
  std::uint16_t listener_number = 0;  // ListenerConfig::number, or 0 for no listener.
};

// A login that an HTTP service decides.
struct RemoteLogin {
  std::string user_name;
  std::string password;
  std::string client_id;
  std::string address;
  std::string listener;
};

// The basis on which a login was granted, small enough to keep with every connection. Any value
// without a name is the fingerprint of a stored password hash, or of a token's key and policy.
enum class Credential : std::uint32_t {
  transport,  // A certificate, a pre-shared key, or a connection from inside this process.
  anonymous,
  service,  // The response from auth.http_url.
};
Credential credential_of(const PasswordEntry& entry);

// The result of a PasswordCheck.
struct CheckResult {
  bool granted = false;
  std::string user;    // The authenticated user, if granted. Never empty for a token.
  std::string reason;  // The cause of a refusal, for the log and the Reason String.
  Instant expires_at = Instant::never();  // The time at which a granted login ends.
  bool unavailable = false;  // Whether the check itself failed: no HTTP response, or no memory.
  Credential credential = Credential::service;  // The basis of a granted login.
  std::vector<std::string> roles{};             // The ACL roles that a granted login supplies.
  bool is_guess = true;       // Whether a refusal counts towards auth.max_failures.
  bool lacks_key = false;     // Whether a token was refused because no key has its kid.
  std::string topic_rules{};  // The result of compile_topic_rules().
};

inline constexpr const char* kWrongPassword = "user name or password is wrong";

// A self-contained job that checks one password or token, so that it can run on another thread.
class PasswordCheck {
 public:
  // Creates a check of a password against `entry`. A wrong password is also hashed for `decoy`, so
  // that the response takes as long as for an unknown user.
  PasswordCheck(PasswordEntry entry, std::string password, std::optional<PasswordEntry> decoy = {});
  [[nodiscard]] const std::optional<PasswordEntry>& decoy() const { return decoy_; }
  // Creates a check of a JSON Web Token, which must name `user_name`, or any user if that is empty.
  PasswordCheck(std::shared_ptr<const TokenRules> rules, std::string_view user_name,
                std::string token, Instant now);
  explicit PasswordCheck(RemoteLogin login);

  // Returns the login that the caller must send to auth.http_url instead of calling run(), or null
  // if this is a local check of a password or token.
  [[nodiscard]] const RemoteLogin* remote() const { return std::get_if<RemoteLogin>(&source_); }

  // Returns the key of this login in LoginMemory. The key changes when the stored hash changes.
  [[nodiscard]] std::array<char, 16> digest(LoginMemory& memory) const;
  // Returns true for a check against a password file, whose result stays the same until the stored
  // hash changes. The result for a token, or from an HTTP service, may differ next time.
  [[nodiscard]] bool is_cacheable() const { return std::holds_alternative<PasswordEntry>(source_); }
  // Returns the credential that a correct password proves. The check must be cacheable.
  [[nodiscard]] Credential credential() const {
    return credential_of(std::get<PasswordEntry>(source_));
  }

  // Hashes the password or verifies the token, and returns whether the login is granted. It is
  // slow, so never call it on a core or net thread. An unknown user takes just as long.
  CheckResult run() const;

 private:
  struct Token {
    std::shared_ptr<const TokenRules> rules;
    std::string user_name;  // The user name in the CONNECT, or empty.
    Instant now;
  };
  CheckResult verify_token(const Token& token) const;

  std::variant<PasswordEntry, Token, RemoteLogin> source_;
  std::string password_;
  std::optional<PasswordEntry> decoy_;
};

struct Login {
  enum class Kind : std::uint8_t {
    granted,          // The client is logged in as `user`.
    bad_credentials,  // Refuse with CONNACK 0x86 (code 4 in MQTT 3).
    not_authorized,   // Refuse with CONNACK 0x87 (code 5 in MQTT 3).
    must_verify,      // Run `check` on a worker; a refusal means bad_credentials.
  };
  Kind kind = Kind::not_authorized;
  std::string user;                    // The user of a granted login; empty if anonymous.
  std::string reason;                  // The cause of a refusal, for the log and the Reason String.
  std::optional<PasswordCheck> check;  // The check to run for must_verify.
};

class Access {
 public:
  explicit Access(Policy policy);
  [[nodiscard]] const Policy& policy() const { return policy_; }

  // Grants or refuses a login, or returns the check that decides it.
  // If a client's certificate or pre-shared key names a user, the client is that user, and the user
  // name and password in its CONNECT are ignored. If token keys are configured, a password that
  // looks like a token must be a valid token. A client without a user name is anonymous, and so is
  // one with an empty user name where anonymous clients are allowed. If no password can be checked,
  // every client is anonymous: the user name then proves nothing and gives no rights.
  Login decide_login(const LoginRequestView& request) const;
  // Returns whether a login that earlier rules have granted is still valid. Hashes no password.
  [[nodiscard]] bool accepts(Credential credential, std::string_view user, std::uint16_t listener,
                             bool is_loopback) const;

  // Returns whether a login can supply roles. Such roles belong to the connection, so they are
  // unknown while the client is offline.
  [[nodiscard]] bool logins_supply_roles() const;
  // Returns those of `roles` that the listener's ACL does not define.
  std::vector<std::string> unknown_roles(const std::vector<std::string>& roles,
                                         std::uint16_t listener) const;

  // Returns the listener's password file, or null if it has none. SCRAM needs one.
  [[nodiscard]] const PasswordFile* passwords(std::uint16_t listener) const {
    return rules_of(listener).passwords.get();
  }

  // Returns whether the password file of any listener has the user.
  [[nodiscard]] bool lists_user(std::string_view user) const;

  // Returns whether any password or token could be valid on the listener.
  [[nodiscard]] bool has_users(std::uint16_t listener) const;

  // Returns the cost of checking every user of all password files once.
  [[nodiscard]] PasswordWork password_work() const;

  // Returns whether any listener has an ACL. If none has, only topic rules restrict clients.
  [[nodiscard]] bool has_rules() const {
    return rules_differ() || offline_rules_.front() != nullptr;
  }
  // Returns whether a client's rights depend on the listener that it connects to.
  [[nodiscard]] bool rules_differ() const { return offline_rules_.size() > 1; }
  // Returns whether the ACL of the client's listener allows the action, and by which rule. An
  // operator may do everything. Receiving a dead letter also requires the right to receive the
  // original message.
  Verdict check(const PrincipalView& client, Action action, std::string_view topic) const;
  bool may_publish(const PrincipalView& client, std::string_view topic) const;
  bool may_receive(const PrincipalView& client, std::string_view topic) const;
  // Returns whether an offline client may perform the action. It may reconnect to any listener, so
  // one listener that allows the action is enough. If logins supply roles, only a deny rule
  // refuses. Messages that pass are checked again at delivery.
  bool may_while_offline(const PrincipalView& client, Action action, std::string_view topic) const;
  // Returns the decision of check() for a connected client, and else that of may_while_offline().
  bool grants(const PrincipalView& client, bool is_connected, Action action,
              std::string_view topic) const {
    return is_connected ? check(client, action, topic).allowed
                        : may_while_offline(client, action, topic);
  }
  // Returns the listener's ACL, or null if its clients may do everything.
  [[nodiscard]] const Acl* acl(std::uint16_t listener) const {
    return rules_of(listener).acl.get();
  }

 private:
  struct Rules {
    Anonymous anonymous{};
    std::shared_ptr<const PasswordFile> passwords;
    std::shared_ptr<const Acl> acl;
  };
  [[nodiscard]] const Rules& rules_of(std::uint16_t listener) const {
    return rules_[listener < rules_.size() ? listener : 0];
  }
  [[nodiscard]] bool allows_anonymous(std::uint16_t listener, bool is_loopback) const;
  [[nodiscard]] Verdict check_with(const Acl* acl, const PrincipalView& client, Action action,
                                   std::string_view topic) const;
  [[nodiscard]] std::string_view topic_of_dead_letter(std::string_view topic) const;

  Policy policy_;
  std::vector<Credential> token_credentials_;  // One for each key.
  std::vector<Rules> rules_;                   // The node's rules, followed by each listener's.
  // The distinct ACLs of all listeners. A null entry stands for listeners without an ACL.
  std::vector<const Acl*> offline_rules_;
};

}  // namespace tandemq
