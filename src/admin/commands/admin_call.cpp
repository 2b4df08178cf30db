#include "admin/commands/admin_call.hpp"

namespace tandemq {
namespace {

constexpr std::string_view kConsoleAuthorEnd = ", console";

}  // namespace

void note_response(AdminCall& call, const Json& response) {
  const Command* const command = find_command(call.command);
  if (command == nullptr) return;
  const char* const key = command->deleted_key;
  if (const auto count = response.find(key); count != response.end() && count->is_number())
    call.deleted_messages = count->get<std::uint64_t>();
}

Result<void> check_role(const Command& command, const AdminCall& call) {
  if (!call.role) return {};
  const std::optional<ConsoleRole> needed = lowest_role(command);
  if (!needed) return failure("Run 'tandemqctl {}' on the node instead.", typed_name(command));
  if (*call.role >= *needed) return {};
  return failure("'{}' needs the role {}, and yours is {}.", command.name, name(*needed),
                 name(*call.role));
}

Result<void> restrict_arguments(const Command& command, const AdminCall& call, Json& arguments) {
  if (!call.role) return {};
  for (const CommandArgument& argument : command.arguments) {
    const std::string key(argument.name);
    if (argument.type == CommandArgument::Type::path && arguments.contains(key))
      return failure("'{}' is a path, which only tandemqctl on the node may give.", key);
    if (key == "author") arguments[key] = console_author(call.user);
  }
  return {};
}

std::string console_author(std::string_view user) {
  return std::string(user).append(kConsoleAuthorEnd);
}

bool is_console_author(std::string_view author) {
  return author.ends_with(kConsoleAuthorEnd);
}

}  // namespace tandemq
