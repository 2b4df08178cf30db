// src/admin/commands describes every tandemqctl command as data: its name, arguments, help text and
// output columns. The servers, tandemqctl, its help, its manual page and the web console all read
// this one table, so they cannot disagree. The entries are in *_commands.cpp. Constants and pure
// functions; any thread.
#pragma once

#include "base/console_role.hpp"
#include "base/json.hpp"
#include "base/result.hpp"

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace tandemq {

struct CommandArgument {
  enum class Kind : std::uint8_t {
    word,    // Positional: CLIENT
    words,   // All remaining words, at least one if required: FILTER...
    option,  // --name=VALUE
    flag,    // --name
  };
  enum class Type : std::uint8_t {
    text,
    number,
    boolean,
    path,  // Text that tandemqctl makes absolute, because the broker runs in another directory.
    time,  // Text for parse_moment(), which tandemqctl interprets in its own time zone.
  };

  std::string_view name;  // The JSON key. The command line has '-' for '_'.
  Kind kind = Kind::word;
  Type type = Type::text;
  bool required = false;
  std::uint32_t max = 0;                      // The maximum of a number. The minimum is 0.
  std::span<const std::string_view> allowed;  // The allowed texts, or empty for any.
  std::string_view description;
  bool local = false;   // True if tandemqctl handles it and never sends it.
  bool secret = false;  // True if the audit trail must not get the value, such as a password.
  // True if the command line lacks it, because tandemqctl reads it from the terminal or a file.
  bool api_only = false;

  [[nodiscard]] bool is_positional() const { return kind == Kind::word || kind == Kind::words; }
  // Returns true if callers of the HTTP API may give it. The server sets the author itself.
  [[nodiscard]] bool is_in_api() const { return !local && type != Type::path && name != "author"; }
};

// A value of the response, and how to display it.
struct CommandColumn {
  enum class Show : std::uint8_t {
    text,      // Unformatted; also for numbers and booleans.
    count,     // 1,234,567
    bytes,     // 1.2 MB
    time,      // Milliseconds since the epoch, as UTC.
    age,       // A time, as the duration since then: 3 h 12 min.
    duration,  // Milliseconds, as 3 h 12 min.
    seconds,   // Seconds, as 3 h 12 min; 4294967295 is "never".
    payload,   // The payload as text, or in base64.
  };

  // Not string_view, because g++ 12 cannot construct one in a constexpr initializer_list.
  const char* key = "";  // The JSON key. "drops.expired" names a nested one.
  const char* title = "";
  Show show = Show::text;
  std::uint8_t minor = 0;  // If not 0, a narrow terminal omits the column, highest first.
};

struct Command {
  // The section of the help and of the manual page.
  enum class Group : std::uint8_t {
    monitoring,
    diagnosis,
    connections,
    messages,
    bridges,
    security,
    settings,
    setup,
    failover,
    data,
    internal,  // Only other commands and systemd units run it, so help and completion omit it.
  };
  enum class Response : std::uint8_t {
    record,  // One object.
    rows,    // Any number of objects, one per line.
    live,    // Like rows, but sent as events happen; may never end.
  };
  enum class Effect : std::uint8_t {
    reads,            // Read-only, without payloads or settings. Allowed for console viewers.
    reads_sensitive,  // Read-only, but may show payloads or settings.
    changes,          // Changes something. This and reads_sensitive need an operator.
    configures,       // Touches users, rules, keys, settings or failover safety. For admins.
    grants_access,    // Can grant access, so it is allowed only on admin.socket.
  };
  enum class Place : std::uint8_t {
    primary,   // The primary responds. A standby forwards the command to it.
    node,      // Each node responds itself: the command is about its role, files or process.
    offline,   // tandemqctl runs it on the data.dir of a stopped broker.
    either,    // Offline if data_dir is given, otherwise like `node`.
    assisted,  // tandemqctl runs it, and may send other commands to the broker.
  };

  std::string_view name;  // "clients list"
  // If not empty, this entry is a form of another command: tandemqctl selects it with a flag, as in
  // "clients list --queues". The API, the audit trail and the peer use `name`, so that a form has
  // a role and a response of its own.
  std::string_view typed_as{};
  bool api_only = false;  // True if tandemqctl does not offer the command.
  Group group;
  std::string_view description;  // The help text. Its first sentence is the summary.
  Effect effect = Effect::changes;
  Place place = Place::primary;
  Response response = Response::record;
  // True if a caller who has logged in with an account must send that account's password as the
  // argument "password". The HTTP server checks and removes it, so `arguments` does not list it.
  // The admin socket, login links and API tokens have no password, and are not asked.
  bool asks_password = false;
  // Only the entries of the table keep these lists alive: do not build a Command elsewhere.
  std::initializer_list<CommandArgument> arguments{};
  std::initializer_list<CommandColumn> columns{};
  // The JSON key under which the response counts deleted messages, for the timeline.
  const char* deleted_key = "deleted_messages";
};

// Returns all commands in the order of the table, but with the public ones first.
std::span<const Command> commands();
// Returns the commands that the help lists: not the internal ones, forms, or those only in the API.
std::span<const Command> public_commands();
// Returns the forms of a command by their flags, such as "--queues"; see Command::typed_as.
std::map<std::string, const Command*> forms_of(const Command& command);
// Returns the words with which tandemqctl runs the command.
std::string_view typed_name(const Command& command);
// Returns the error for an old command, which gives the new one, or "" if `name` is not old.
std::string old_command_error(std::string_view name);
// Returns the command with this name, such as "clients list", or null if there is none.
const Command* find_command(std::string_view name);
// Returns the command's argument with this JSON key, or null if there is none.
const CommandArgument* find_argument(const Command& command, std::string_view name);
// Returns true if the broker executes the command, and false if tandemqctl runs it itself.
bool is_for_broker(const Command& command);
// Returns true if a standby forwards the command to its primary.
bool is_for_primary(const Command& command);
// Returns the lowest role that may run the command on admin.http, or nothing if no role may.
std::optional<ConsoleRole> lowest_role(const Command& command);

// Only a command line has the `local` arguments, and only a request has those that are `api_only`.
enum class ArgumentSource : std::uint8_t { request, command_line };
// Checks the names, types and ranges of `arguments`, a JSON object. The error is for the operator.
Result<void> check_arguments(const Command& command, const Json& arguments,
                             ArgumentSource source = ArgumentSource::request);

// Returns the command's synopsis, such as "clients list [--limit=NUMBER]".
std::string usage_of(const Command& command);
// Returns the name on a command line: CLIENT if the argument is positional, otherwise --limit.
std::string name_of(const CommandArgument& argument);
// Returns the command-line option for a JSON key: "--session-expiry" for "session_expiry".
std::string option_of(std::string_view name);

// The error of `verify` if the comparison advances, but outlasts the request.
inline constexpr std::string_view kStillComparing =
    "The comparison is still running. Repeat the request to wait for its result.";

}  // namespace tandemq
