// command_handlers: the functions with which a server executes and reports commands, so that it
// needs to know none by name. They are called concurrently on the servers' threads.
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

// Executes a command whose arguments have passed check_arguments(), and returns its record.
using RecordHandler = std::function<Result<Json>(const Json& arguments)>;

// Appends the next rows, waiting at most kRowsWait for new events. Returns false after the last
// row. A row {"error": ...} means that the stream failed. The source is destroyed when either side
// ends the stream.
using RowSource = std::function<bool(std::vector<Json>& rows)>;
using RowsHandler = std::function<Result<RowSource>(const Json& arguments)>;
inline constexpr Milliseconds kRowsWait = 200ms;

// On a standby, replaces the handlers of the commands that need the primary.
struct CommandForwarding {
  template <class Value>
  using Forward = std::function<Result<Value>(std::string_view command, const Json& arguments,
                                              const AdminCall& caller)>;

  std::function<bool()> applies;  // Returns true while commands are forwarded. Null without a peer.
  Forward<Json> record;
  Forward<RowSource> rows;
};

// A handler for each command that a broker executes, by name.
struct CommandHandlers {
  std::map<std::string, RecordHandler, std::less<>> records;
  std::map<std::string, RowsHandler, std::less<>> rows;
  CommandForwarding forwarding{};
};

// Receives each finished call, on the thread that executed it.
using CallReport = std::function<void(AdminCall&&)>;

}  // namespace tandemq
