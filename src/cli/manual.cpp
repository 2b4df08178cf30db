#include "cli/manual.hpp"

#include "admin/commands/command.hpp"
#include "base/fmt.hpp"
#include "base/wrap.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>

namespace tandemq {
namespace {

constexpr std::size_t kHelpColumns = 80;
constexpr std::string_view kHead =
    "Usage: tandemqctl [--socket=PATH] [--json] COMMAND [ARGUMENT...]\n"
    "Inspects and operates tandemqd. To find a fault, run: tandemqctl problems\n\n"
    "Commands by group ('tandemqctl GROUP --help' or 'COMMAND --help' shows more):\n";
constexpr std::string_view kOptions =
    "\nOptions, which may appear anywhere:\n"
    "  --socket=PATH  the admin socket; by default $TANDEMQ_SOCKET if it is set,\n"
    "                 otherwise /run/tandemq/admin.sock\n"
    "  --json         print JSON; lists have one object per line\n"
    "  --version      print the version; with --verbose, also the libraries\n"
    "\nExit status: 0 success, 1 refused or failed, 2 usage error or no broker.\n";

struct GroupHelp {
  Command::Group group;
  std::string_view name;
  std::string_view title;
};
constexpr GroupHelp kGroups[] = {
    {Command::Group::monitoring, "monitoring", "Status and health"},
    {Command::Group::diagnosis, "diagnosis", "Finding the cause of a problem"},
    {Command::Group::connections, "connections", "Clients, their sessions and their queues"},
    {Command::Group::messages, "messages", "Messages and topics"},
    {Command::Group::bridges, "bridges", "Bridges to other brokers"},
    {Command::Group::security, "security", "Users, access rules and certificates"},
    {Command::Group::settings, "settings", "Configuration and logging"},
    {Command::Group::setup, "setup", "Setting up and changing a pair"},
    {Command::Group::failover, "failover", "Changing the primary"},
    {Command::Group::data, "data", "Backups, export and import"}};

constexpr std::string_view kManHead =
    ".\\\" Generated from the command table: make docs\n"
    ".TH TANDEMQCTL 1 \"\" tandemq \"User commands\"\n"
    ".SH NAME\n"
    "tandemqctl \\- inspect and operate the MQTT broker tandemqd\n"
    ".SH SYNOPSIS\n"
    ".B tandemqctl\n"
    "[\\-\\-socket=PATH] [\\-\\-json] COMMAND ...\n"
    ".SH DESCRIPTION\n"
    "Talks to the broker over its admin socket, and prints tables for people or, with\n"
    ".BR \\-\\-json ,\n"
    "JSON for programs: one object, or for lists and streams one object a line. Times in JSON are\n"
    "milliseconds since 1970 UTC. A payload that is not text is given in base64 under\n"
    ".IR payload_base64 .\n"
    ".PP\n"
    "Write access to the socket gives full control of the broker.\n"
    "The socket belongs to the broker's user and group\n"
    "and has the mode 0660.\n"
    ".PP\n"
    "The commands with\n"
    ".B \\-\\-data\\-dir\n"
    "do not use the socket. They work on the files of a stopped broker, and must be run by\n"
    "its user or by root.\n"
    ".SH OPTIONS\n"
    "Options may appear anywhere; \\-\\- ends them.\n"
    "Put it before an argument that begins with a dash and a letter.\n"
    ".TP\n.BI \\-\\-socket= PATH\n"
    "The admin socket: admin.socket in the configuration of the broker.\n"
    ".TP\n.B \\-\\-json\n"
    "Print JSON. An error is an object with the key error, on the standard error.\n"
    ".TP\n.B \\-\\-help\n"
    "List the groups of commands. After a group or a command, describe that.\n"
    ".TP\n.B \\-\\-version\n"
    "Print the version. With \\-\\-verbose, also list the libraries and their licences.\n"
    ".SH COMMANDS\n";
constexpr std::string_view kManTail =
    ".SH EXIT STATUS\n"
    "0: success, also if a list or a search is empty.\n"
    "1: the command was refused or failed, the object that it names does not exist,\n"
    "or it found damaged data.\n"
    "2: the command line is wrong, or no broker responds.\n"
    ".SH ENVIRONMENT\n"
    ".TP\n.B TANDEMQ_SOCKET\n"
    "The admin socket, unless \\-\\-socket is given.\n"
    ".TP\n.BI TANDEMQ_ KEY\n"
    "Settings of the broker, for commands that read its configuration; see tandemqd(8).\n"
    ".TP\n.B container\n"
    "host, container or kubernetes: the platform to give advice for, instead of the detected one.\n"
    ".SH FILES\n"
    ".TP\n.I /run/tandemq/admin.sock\n"
    "The default admin socket.\n"
    ".TP\n.I $HOME/.local/state/tandemq/admin.sock\n"
    "The socket of a broker that you run without root. It is used if the default one is missing\n"
    "or closed to you.\n"
    ".SH EXAMPLES\n"
    ".nf\n"
    "tandemqctl clients list\n"
    "tandemqctl subscribe \\(aq#\\(aq\n"
    "tandemqctl drops \\-\\-client meter\\-7 \\-\\-follow\n"
    "tandemqctl \\-\\-json clients list \\-\\-sessions |\n"
    "  jq \\(aqselect(.queued > 1000) | .client\\(aq\n"
    "tandemqctl backup schedule /mnt/nas/mq \\-\\-keep=7d,4w\n"
    "tandemqctl backup create /mnt/nas/monday.tar\n"
    "tandemqctl backup restore /mnt/nas/monday.tar \\-\\-replace \\e\n"
    "  \\-\\-archive=/var/lib/tandemq/archive \\-\\-until=2026\\-11\\-21T10:00:00Z\n"
    ".fi\n"
    ".SH SEE ALSO\n"
    ".BR tandemq.conf (5)\n";

std::string summary_of(std::string_view description) {
  return std::string(
      description.substr(0, std::min(description.find(". "), description.size() - 1) + 1));
}

// Returns a line of two columns. The second one is wrapped, and begins after `indent` characters.
std::string help_row(std::string_view name, std::string_view text, std::size_t indent) {
  return fmt::format("  {:<{}}  {}\n", name, indent - 4, wrap(text, kHelpColumns, indent));
}

std::string overview() {
  std::string text(kHead);
  for (const GroupHelp& group : kGroups) {
    std::string words = " ";  // The first word of each command, once.
    for (const Command& command : public_commands()) {
      const std::string word = std::string(command.name.substr(0, command.name.find(' '))) + " ";
      if (command.group == group.group && words.find(" " + word) == std::string::npos)
        words += word;
    }
    text += help_row(group.name, words.substr(1, words.size() - 2), 15);
  }
  return text.append(kOptions);
}

std::string details_of(const Command& command) {
  std::string text =
      fmt::format("{}\n{}\n", wrap("Usage: tandemqctl " + usage_of(command), kHelpColumns),
                  wrap(command.description, kHelpColumns));
  for (const CommandArgument& argument : command.arguments)
    if (!argument.api_only) text += help_row(name_of(argument), argument.description, 20);
  for (const auto& form : forms_of(command)) text += "\n" + details_of(*form.second);
  return text;
}

std::string roff(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\' || c == '-') out += '\\';
    out += c == '\\' ? 'e' : c;
  }
  if (out.starts_with('.') || out.starts_with('\'')) out.insert(0, "\\&");
  return out;
}

std::string man_entry(const Command& command) {
  const auto item = [](const std::string& name, std::string_view text) {
    return fmt::format(".TP\n.B {}\n{}\n", roff(name), roff(text));
  };
  std::string arguments;
  for (const CommandArgument& argument : command.arguments)
    if (!argument.api_only) arguments += item(name_of(argument), argument.description);
  // A form is listed among the options of its command, followed by its own arguments.
  if (!command.typed_as.empty()) return item(usage_of(command), command.description) + arguments;
  for (const auto& form : forms_of(command)) arguments += man_entry(*form.second);
  return item(usage_of(command), command.description) +
         (arguments.empty() ? "" : fmt::format(".RS\n{}.RE\n", arguments));
}

}  // namespace

std::string help_text(std::string_view topic) {
  if (topic.empty()) return overview();
  const auto* const group = std::ranges::find(kGroups, topic, &GroupHelp::name);
  const bool is_group = group != std::end(kGroups);
  std::string list;
  for (const Command& command : public_commands())
    if (is_group ? command.group == group->group
                 : command.name.starts_with(std::string(topic) + " "))
      list += help_row(command.name, summary_of(command.description), 22);
  if (const Command* command = find_command(topic))
    return details_of(*command) + (list.empty() ? "" : "\nSee also:\n" + list);
  if (list.empty()) return {};
  return fmt::format("{}:\n{}\nFor details, run: tandemqctl COMMAND --help\n",
                     is_group ? group->title : "Commands", list);
}

std::string man_page() {
  std::string page(kManHead);
  for (const GroupHelp& group : kGroups) {
    page += fmt::format(".SS {} ({})\n", group.title, group.name);
    for (const Command& command : public_commands())
      if (command.group == group.group) page += man_entry(command);
  }
  return page.append(kManTail);
}

}  // namespace tandemq
