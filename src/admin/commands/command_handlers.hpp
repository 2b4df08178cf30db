// command_handlers: what a server calls to carry out the commands of the table, and to report them.
// The servers know no command by name. Plain values; called on the threads of the servers, several
// at a time.
#pragma once

#include "admin/commands/admin_call.hpp"
#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// The arguments are those that check_arguments() has let through.
using RecordHandler = std::function<Result<Json>(const Json& arguments)>;

// Appends the next rows; waits for them, but not longer than kRowsWait. False: these were the
// last. A row {"error": ...} says that the stream ended before its time. It is destroyed when the
// stream ends, from either side.
using RowSource = std::function<bool(std::vector<Json>& rows)>;
using RowsHandler = std::function<Result<RowSource>(const Json& arguments)>;
inline constexpr Milliseconds kRowsWait = 200ms;

// Takes the place of the handlers for commands that need the primary, while this node is a standby.
struct CommandForwarding {
  template <class Value>
  using Forward = std::function<Result<Value>(std::string_view command, const Json& arguments,
                                              const AdminCall& caller)>;

  std::function<bool()> applies;  // Null: this node has no peer.
  Forward<Json> record;
  Forward<RowSource> rows;
};

// One for each command of the table that a broker answers.
struct CommandHandlers {
  std::map<std::string, RecordHandler, std::less<>> records;
  std::map<std::string, RowsHandler, std::less<>> rows;
  CommandForwarding forwarding{};
};

// Gets every call when it is done, on the thread that has done it.
using CallReport = std::function<void(AdminCall&&)>;

}  // namespace tandemq
