// ScramServer is the server's side of SCRAM-SHA-256 (RFC 5802, RFC 7677) for MQTT 5 AUTH. It copies
// the one entry that it needs, so the password file may be replaced between two steps. A step costs
// only a few HMACs, because the client does the slow work. Owned by a connection; core thread.
//
// No channel binding is offered: the client's flags "n" and "y" are accepted, and "p=" is refused.
// An authorization identity must be absent or equal to the user name. Names and passwords are
// compared as bytes, without SASLprep, which makes no difference for ASCII.
#pragma once

#include "access/password_file.hpp"

#include <string>
#include <string_view>

namespace tandemq {

constexpr std::string_view kScramMethod = "SCRAM-SHA-256";

class ScramServer {
 public:
  struct Reply {
    enum class Kind {
      challenge,  // Send data in AUTH 0x18, expect one more message.
      success,    // Send data in CONNACK or AUTH 0x00; `user` is authenticated.
      failure,    // Send data ("e=...") or nothing, and refuse with 0x87.
    };
    Kind kind = Kind::failure;
    std::string data;
    std::string user;  // The authenticated user, on success.
  };

  // Begins an exchange. `nonce` must be new for each one: at least 18 random printable ASCII
  // characters, without ','.
  explicit ScramServer(std::string nonce);

  // Processes the client's next message and returns the reply. Only the first step reads the
  // password file. After a success or a failure, every further step fails.
  Reply step(const PasswordFile& passwords, std::string_view client_data);

  // Returns the user that the client claims to be while its proof is awaited, and "" otherwise.
  [[nodiscard]] std::string_view user() const {
    return phase_ == Phase::awaits_final ? std::string_view(entry_.user) : std::string_view{};
  }
  // Returns the entry that the first step has copied.
  [[nodiscard]] const PasswordEntry& entry() const { return entry_; }

 private:
  enum class Phase {
    awaits_first,  // No message has arrived yet.
    awaits_final,  // The challenge has been sent, and the proof is awaited.
    finished,      // The exchange has succeeded or failed.
  };

  Reply first(const PasswordFile& passwords, std::string_view message);
  Reply final(std::string_view message);

  Phase phase_ = Phase::awaits_first;
  std::string nonce_;         // Our nonce; after the first step, the client's followed by ours.
  std::string gs2_header_;    // The header of the first message, which the client must repeat.
  std::string auth_message_;  // client-first-message-bare "," server-first-message.
  PasswordEntry entry_;
};

}  // namespace tandemq
