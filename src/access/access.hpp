// Access: decides logins and access rights for the broker. It is immutable, and a reload replaces
// it. It reads no files. decide_login() never hashes a password or verifies a signature: it returns
// a PasswordCheck, which a worker thread runs.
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

// Where clients without a user name may connect, see AuthConfig::anonymous.
enum class Anonymous : std::uint8_t { loopback, everywhere, nowhere };

// From "loopback", "true" or "false".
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
  std::shared_ptr<const PasswordFile> passwords;       // Null: no file is configured.
  std::shared_ptr<const Acl> acl;                      // Null: everything is allowed.
  std::shared_ptr<const TokenRules> tokens = nullptr;  // Null: a token is a password like others.
  bool uses_http = false;                   // Users that are in no file are checked there.
  std::string dead_letter_topic{};          // mqtt.dead_letter_topic
  std::vector<ListenerPolicy> listeners{};  // By ListenerConfig::number, from 1 on.
};

// Must not outlive the strings that it refers to.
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
  std::uint16_t listener_number = 0;  // See ListenerConfig; 0: of none.
};

// A login that an HTTP service decides.
struct RemoteLogin {
  std::string user_name;
  std::string password;
  std::string client_id;
  std::string address;
  std::string listener;
};

// The result of a PasswordCheck.
struct CheckResult {
  bool granted = false;
  std::string user;                       // With granted; never empty for a token.
  std::string reason;                     // If refused: for log and Reason String.
  Instant expires_at = Instant::never();  // With granted: when the login ends.
  bool unavailable = false;               // The service did not answer.
  std::vector<std::string> roles{};       // With granted: of the ACL, for this login.
};

inline constexpr const char* kWrongPassword = "user name or password is wrong";

// One password to be checked, with all that is needed for it.
class PasswordCheck {
 public:
  // A wrong password is also checked against `decoy`, only to take its time.
  PasswordCheck(PasswordEntry entry, std::string password, std::optional<PasswordEntry> decoy = {});
  [[nodiscard]] const std::optional<PasswordEntry>& decoy() const { return decoy_; }
  // The password is a token. Without a user name, the token may name any user.
  PasswordCheck(std::shared_ptr<const TokenRules> rules, std::string_view user_name,
                std::string token, Instant now);
  explicit PasswordCheck(RemoteLogin login);

  // If set, ask the HTTP service instead of calling run().
  [[nodiscard]] const RemoteLogin* remote() const { return std::get_if<RemoteLogin>(&source_); }

  // Identifies the login in LoginMemory. It changes when the stored hash changes.
  [[nodiscard]] std::array<char, 16> digest(LoginMemory& memory) const;
  // True if the result stays the same until the stored hash changes. The result for a token, or
  // from an HTTP service, may differ next time.
  [[nodiscard]] bool is_cacheable() const { return std::holds_alternative<PasswordEntry>(source_); }

  // Slow: never on a core or net thread. For an unknown user it takes as long, and grants nothing.
  CheckResult run() const;

 private:
  struct Token {
    std::shared_ptr<const TokenRules> rules;
    std::string user_name;  // Of the CONNECT; empty: none.
    Instant now;
  };
  CheckResult verify_token(const Token& token) const;

  std::variant<PasswordEntry, Token, RemoteLogin> source_;
  std::string password_;
  std::optional<PasswordEntry> decoy_;
};

struct Login {
  enum class Kind : std::uint8_t {
    granted,          // As `user`.
    bad_credentials,  // CONNACK 0x86, for MQTT 3 code 4.
    not_authorized,   // CONNACK 0x87, for MQTT 3 code 5.
    must_verify,      // Run `check` elsewhere; what it does not grant is bad_credentials.
  };
  Kind kind = Kind::not_authorized;
  std::string user;                    // With granted; empty: anonymous.
  std::string reason;                  // With a refusal: why, for log and Reason String.
  std::optional<PasswordCheck> check;  // With must_verify.
};

class Access {
 public:
  explicit Access(Policy policy);

  // If a client's certificate or pre-shared key names a user, the client is that user. The user
  // name and password in its CONNECT are ignored.
  // A password that looks like a token has to be a valid one if there are keys for tokens.
  // A client without a user name is anonymous, and so is one with an empty user name where
  // anonymous clients are allowed. If no password can be checked, every client is anonymous: the
  // user name then proves nothing and gives no rights.
  Login decide_login(const LoginRequestView& request) const;

  // Whether a login can supply roles. They belong to the connection, so they are unknown while the
  // client is offline.
  [[nodiscard]] bool logins_supply_roles() const;
  // The roles that the ACL does not define.
  std::vector<std::string> unknown_roles(const std::vector<std::string>& roles,
                                         std::uint16_t listener) const;

  // For ScramServer; null if the listener has no file, and then AUTH is not offered.
  [[nodiscard]] const PasswordFile* passwords(std::uint16_t listener) const {
    return rules_of(listener).passwords.get();
  }

  [[nodiscard]] PasswordWork password_work() const;  // Of all password files together.

  // False: every client may do everything, so no check is needed.
  [[nodiscard]] bool has_rules() const {
    return rules_differ() || offline_rules_.front() != nullptr;
  }
  // True: what a client may do depends on the listener of its connection.
  [[nodiscard]] bool rules_differ() const { return offline_rules_.size() > 1; }
  // An operator may do everything. Receiving a dead letter requires the right to receive the
  // original message.
  Verdict check(const PrincipalView& client, Action action, std::string_view topic) const;
  bool may_publish(const PrincipalView& client, std::string_view topic) const;
  bool may_receive(const PrincipalView& client, std::string_view topic) const;
  // Checks an offline client. It may reconnect to any listener, so one listener that allows the
  // action is enough. If logins supply roles, only a deny rule refuses. Messages that pass are
  // checked again at delivery.
  bool may_while_offline(const PrincipalView& client, Action action, std::string_view topic) const;
  // Null: every client may do everything.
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
  [[nodiscard]] bool allows_anonymous(const LoginRequestView& request) const;
  [[nodiscard]] Verdict check_with(const Acl* acl, const PrincipalView& client, Action action,
                                   std::string_view topic) const;
  [[nodiscard]] std::string_view topic_of_dead_letter(std::string_view topic) const;

  Policy policy_;
  std::vector<Rules> rules_;               // Of the node, then of each listener.
  std::vector<const Acl*> offline_rules_;  // Of all listeners, each once; null: one has none.
};

}  // namespace tandemq
