#include "cli/manual.hpp"

#include "admin/commands/command.hpp"
#include "base/wrap.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>

namespace tandemq {
namespace {

constexpr std::size_t kHelpColumns = 80;
constexpr std::string_view kHead =
    "Usage: tandemqctl [--socket=PATH] [--json] COMMAND ...\n"
    "Shows what a running tandemqd does, and operates it; restores its data.\n"
    "If something does not work, begin with: tandemqctl problems\n\n";
constexpr std::string_view kOptions =
    "\nOptions may stand anywhere:\n"
    "  --socket=PATH  the broker's admin.socket; otherwise $TANDEMQ_SOCKET, or\n"
    "                 /run/tandemq/admin.sock\n"
    "  --json         print JSON: one object, or one object a line for lists\n"
    "  --help         this text, or that of a command: tandemqctl COMMAND --help\n"
    "  --version      the version of tandemqctl; with --verbose, also its libraries\n"
    "\nExit status: 0 done, 1 the broker says no, 2 wrong usage or no broker.\n"
    "Offline, with --data-dir: 1 the data are damaged, or it was not possible.\n";

constexpr std::string_view kManHead =
    ".\\\" Generated from the command table: make docs\n"
    ".TH TANDEMQCTL 1 \"\" tandemq \"User commands\"\n"
    ".SH NAME\n"
    "tandemqctl \\- look at a running MQTT broker tandemqd, and operate it\n"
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
    "Options may stand anywhere; a \\-\\- ends them.\n"
    ".TP\n.BI \\-\\-socket= PATH\n"
    "The socket, admin.socket in the configuration of the broker.\n"
    ".TP\n.B \\-\\-json\n"
    "Print JSON.\n"
    ".TP\n.B \\-\\-help\n"
    "Print all commands, or with a COMMAND what it takes.\n"
    ".TP\n.B \\-\\-version\n"
    "Print the version. With \\-\\-verbose, also list the libraries and their licences.\n"
    ".SH COMMANDS\n";
constexpr std::string_view kManTail =
    ".SH EXIT STATUS\n"
    "0: done. 1: the broker refused it, or found nothing; offline, the data are damaged, or it "
    "was\n"
    "not possible. 2: the command line is wrong, or no broker answers.\n"
    ".SH ENVIRONMENT\n"
    ".TP\n.B TANDEMQ_SOCKET\n"
    "The socket, where \\-\\-socket does not name it.\n"
    ".SH FILES\n"
    ".TP\n.I /run/tandemq/admin.sock\n"
    "The socket, where nothing else names it.\n"
    ".SH EXAMPLES\n"
    ".nf\n"
    "tandemqctl clients list\n"
    "tandemqctl subscribe \\(aq#\\(aq\n"
    "tandemqctl drops \\-\\-client meter\\-7 \\-\\-follow\n"
    "tandemqctl \\-\\-json sessions list | jq \\(aqselect(.queued > 1000) | .client\\(aq\n"
    "tandemqctl backup schedule /mnt/nas/mq \\-\\-keep=7d,4w\n"
    "tandemqctl backup create /mnt/nas/monday.tar\n"
    "tandemqctl backup restore /mnt/nas/monday.tar \\-\\-replace \\e\n"
    "  \\-\\-archive=/var/lib/tandemq/archive \\-\\-until=2026\\-11\\-21T10:00:00Z\n"
    ".fi\n"
    ".SH SEE ALSO\n"
    ".BR tandemq.conf (5)\n";

std::string first_sentence(std::string_view about) {
  return std::string(about.substr(0, std::min(about.find(". "), about.size() - 1) + 1));
}

// The groups of the help, with the first words of their commands. A command without one is last.
struct Group {
  std::string_view title;
  std::string_view words;  // Each between blanks.
};
constexpr Group kGroups[] = {
    {"What is wrong, and why",
     " status problems explain doctor findings drops events history watch trace health console "},
    {"Clients, sessions and messages",
     " find clients sessions subscriptions topics queue retained publish subscribe sparkplug "
     "bridge "},
    {"Users, rights and settings", " passwd acl tls config log "},
    {"The pair",
     " pair switchover promote demote restart verify drill wait fence witness diverged "
     "vip site keepalived-config "},
    {"Data", " backup store export import "},
    {"Other", " "}};

std::size_t group_of(const Command& command) {
  const std::string word = " " + std::string(command.name.substr(0, command.name.find(' '))) + " ";
  std::size_t group = 0;
  while (group + 1 < std::size(kGroups) &&
         kGroups[group].words.find(word) == std::string_view::npos)
    ++group;
  return group;
}

// "  clients list        Lists the clients that are connected."
std::string line_of(const Command& command) {
  constexpr std::size_t kNameColumns = 22;
  std::string name = "  " + std::string(command.name);
  name.resize(std::max(kNameColumns, name.size() + 2), ' ');
  return name + wrap(first_sentence(command.about), kHelpColumns, kNameColumns) + "\n";
}

std::string name_of(const CommandArgument& argument) {
  std::string name = option_of(argument.name);
  const bool plain =
      argument.kind == CommandArgument::Kind::word || argument.kind == CommandArgument::Kind::words;
  if (!plain) return name;
  name.erase(0, 2);
  std::transform(name.begin(), name.end(), name.begin(),
                 [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  return name;
}

std::string details_of(const Command& command) {
  std::string text = wrap("Usage: tandemqctl " + usage_of(command), kHelpColumns) + "\n" +
                     wrap(command.about, kHelpColumns) + "\n";
  for (const CommandArgument& argument : command.arguments) {
    constexpr std::size_t kWidth = 18;
    std::string name = name_of(argument);
    name.resize(std::max(kWidth, name.size() + 2), ' ');
    text.append("  ").append(name).append(
        wrap(argument.about, kHelpColumns, std::min(name.size(), kWidth) + 2));
    text += "\n";
  }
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

}  // namespace

std::string help_text(std::string_view topic) {
  if (const Command* command = find_command(topic)) return details_of(*command);
  std::string text;
  for (std::size_t group = 0; group < std::size(kGroups); ++group) {
    std::string lines;
    for (const Command& command : commands())
      if (group_of(command) == group &&
          (topic.empty() || command.name.starts_with(std::string(topic) + " ")))
        lines += line_of(command);
    if (lines.empty()) continue;
    if (topic.empty())
      text += (text.empty() ? "" : "\n") + std::string(kGroups[group].title) + ":\n";
    text += lines;
  }
  if (text.empty()) return {};
  return std::string(kHead) + text + std::string(kOptions);
}

std::string man_page() {
  std::string page(kManHead);
  for (const Command& command : commands()) {
    page += ".TP\n.B " + roff(usage_of(command)) + "\n" + roff(command.about) + "\n";
    if (std::empty(command.arguments)) continue;
    page += ".RS\n";
    for (const CommandArgument& argument : command.arguments)
      page += ".TP\n.B " + roff(name_of(argument)) + "\n" + roff(argument.about) + "\n";
    page += ".RE\n";
  }
  return page.append(kManTail);
}

}  // namespace tandemq
