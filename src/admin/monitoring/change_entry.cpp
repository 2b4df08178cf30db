#include "admin/monitoring/change_entry.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/options/options.hpp"
#include "server/shared_config/config_items.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kChangedItemsShown = 20;
// The commands that need the rights for a change, but make none that deserves an entry of its own.
constexpr std::string_view kUnrecordedCommands[] = {
    "alert test",      "backup download", "backup stream",  "bridge try",       "config items",
    "config outdated", "config values",   "console",        "diverged deliver", "export",
    "trace stop",      "verify",          "witness request"};
// Operators do not type the internal commands, so the entries say what these do.
constexpr std::pair<std::string_view, std::string_view> kInternalActions[] = {
    {"import lines", "Ran an import"},
    {"site handover", "Ran 'site switchover'"},
    {"witness suspend", "Began to change the witness"}};

bool is_recorded_change(const Command& command, const Json& arguments) {
  if (command.name == "publish") return arguments.value("retain", false);
  if (command.name == "import lines") return arguments.value("last", false);
  if (command.name == "log level") return arguments.contains("level");
  return command.effect >= Command::Effect::changes && !is_routine(command) &&
         find_argument(command, "author") == nullptr && !arguments.value("dry_run", false) &&
         std::ranges::count(kUnrecordedCommands, command.name) == 0;
}

// Returns the call as an operator would type it, but without numbers and bulk data.
std::string recorded_command_line(const Command& command, const Json& arguments) {
  std::string line(command.name);
  for (const CommandArgument& argument : command.arguments) {
    const auto value = arguments.find(std::string(argument.name));
    if (value == arguments.end()) continue;
    const bool is_set = value->is_boolean() ? value->get<bool>() : value->is_string();
    if (is_set && !argument.is_positional()) line += " " + name_of(argument);
    if (value->is_string()) line += " " + value->get<std::string>();
  }
  return line;
}

std::string action_of(const Command& command, const Json& arguments) {
  for (const auto& [name, action] : kInternalActions)
    if (name == command.name)
      return std::string(action) + (arguments.value("replace", false) ? " with --replace" : "");
  return fmt::format("Ran '{}'", recorded_command_line(command, arguments));
}

}  // namespace

std::optional<timeline::Entry> change_entry(const AdminCall& call, Instant at) {
  const Command* const command = find_command(call.command);
  if (command == nullptr || !call.error.empty() || call.is_forwarded ||
      (call.deleted_messages.value_or(0) == 0 && !is_recorded_change(*command, call.arguments)))
    return std::nullopt;
  std::string person = call.console.empty() ? call.user : console_author(call.user);
  if (person.empty() && call.peer) person = fmt::format("user {}", call.peer->uid);
  const std::string loss =
      call.deleted_messages ? ", which deleted " + plural(*call.deleted_messages, "message") : "";
  return timeline::Entry{
      .at = at,
      .kind = timeline::Kind::change,
      .subject = change_for_audit(person),
      .topic = text_of(call.arguments, call.arguments.contains("filter") ? "filter" : "topic"),
      .code = call.command,
      .text = fmt::format("{}{}.", action_of(*command, call.arguments), loss)};
}

std::optional<timeline::Entry> change_entry(std::string_view author, std::uint64_t version,
                                            const std::vector<std::string>& lines, Instant at) {
  std::vector<std::string> items;
  for (std::string_view summary : lines) {
    const std::string_view item = take_until(summary, ':');
    const ItemKind kind = kind_of_item(item);
    // The other lines are details and warnings.
    if (kind == ItemKind::unknown && item != kAccountsItem && find_option(item) == nullptr)
      continue;
    std::string& text = items.emplace_back(item);
    if (kind == ItemKind::users || kind == ItemKind::rules || kind == ItemKind::bridges)
      text += fmt::format(" ({})", change_for_audit(trim(summary)));
  }
  if (items.empty() || version == 1) return std::nullopt;
  return timeline::Entry{
      .at = at,
      .kind = timeline::Kind::change,
      .subject = change_for_audit(author),
      .code = "config",
      .text = fmt::format(
          "Changed {} {}.", join(items, ", ", kChangedItemsShown),
          version == 0 ? "on this node" : fmt::format("in configuration version {}", version))};
}

}  // namespace tandemq
