// Command: what can be asked of a running broker or done with its data, in one table that the
// server, tandemqctl, its help and its manual page share: names, arguments, and how a person wants
// to see the answer. Pure values, any thread. The entries are in *_commands.cpp.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

namespace tandemq {

struct CommandArgument {
  enum class Kind : std::uint8_t {
    word,    // By its place: CLIENT
    words,   // All that is left, at least one if required: FILTER...
    option,  // --name=VALUE
    flag,    // --name
  };
  enum class Type : std::uint8_t {
    text,
    number,
    boolean,
    path,  // A text; tandemqctl makes it absolute, for the broker stands in another directory.
  };

  std::string_view name;  // The key in the request; with '-' for '_' on a command line.
  Kind kind = Kind::word;
  Type type = Type::text;
  bool required = false;
  std::uint32_t max = 0;                      // Of a number; 0 is the least.
  std::span<const std::string_view> allowed;  // Of a text; empty: any.
  std::string_view description;
  bool local = false;  // For tandemqctl alone; a request does not have it.

  [[nodiscard]] bool is_positional() const { return kind == Kind::word || kind == Kind::words; }
};

// How a value of the answer is shown to a person.
struct CommandColumn {
  enum class Show : std::uint8_t {
    text,      // Also numbers and true or false, as they are.
    count,     // 1,234,567
    bytes,     // 1.2 MB
    time,      // Milliseconds since the epoch, as UTC.
    age,       // The same, as how long ago: 3 h 12 min.
    duration,  // Milliseconds, as 3 h 12 min.
    seconds,   // Seconds, as 3 h 12 min; 4294967295 is "never" ending.
    payload,   // The text of a payload, or that it is binary.
  };

  // Not string_view, because g++ 12 cannot construct one in a constexpr initializer_list.
  const char* key = "";  // "drops.expired" is expired in drops.
  const char* title = "";
  Show show = Show::text;
  std::uint8_t minor = 0;  // A terminal that is too narrow leaves it out, the highest number first.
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
    rows,    // Any number of objects, a line each.
    live,    // The same, each when it happens; there may be no end.
  };
  enum class Effect : std::uint8_t {
    reads,  // Changes nothing, shows no payloads and no settings: viewers of the console may.
    reads_sensitive,  // Changes nothing, and may show them.
    changes,          // Changes something.
    grants_access,    // Gives access to others: only over admin.socket.
  };
  enum class Place : std::uint8_t {
    primary,   // The primary responds. A standby forwards the command to it.
    node,      // Each node responds itself: the command is about its role, files or process.
    offline,   // tandemqctl does it itself, on a data.dir that no broker uses.
    either,    // Offline if data_dir is given, otherwise like `node`.
    assisted,  // tandemqctl does it, and sends other commands to a running broker.
  };

  std::string_view name;  // "clients list"
  Group group;
  std::string_view description;  // The help text. Its first sentence is the summary.
  Effect effect = Effect::changes;
  Place place = Place::primary;
  Response response = Response::record;
  // Only the entries of the table keep these lists alive: do not build a Command elsewhere.
  std::initializer_list<CommandArgument> arguments{};
  std::initializer_list<CommandColumn> columns{};
};

// Returns all commands in the order of the table, but with the internal ones last.
std::span<const Command> commands();
std::span<const Command> public_commands();          // Returns the commands that are not internal.
const Command* find_command(std::string_view name);  // Null: there is no such command.
// Returns null if the command has no such argument.
const CommandArgument* find_argument(const Command& command, std::string_view name);
bool is_for_broker(const Command& command);  // tandemqctl does the others.
// Whether a standby forwards the command to its primary. The others are about one node.
bool is_for_primary(const Command& command);

// Whether these arguments, an object, are what the command takes. The error says what is wrong.
Result<void> check_arguments(const Command& command, const Json& arguments);

std::string usage_of(const Command& command);  // "clients list [--limit=NUMBER]"
// Returns the name on a command line: CLIENT if the argument is positional, otherwise --limit.
std::string name_of(const CommandArgument& argument);
std::string option_of(std::string_view name);  // "session_expiry" is --session-expiry.

}  // namespace tandemq
