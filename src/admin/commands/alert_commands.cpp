// The commands about alerts.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr Command kAlertCommands[] = {
    {.name = "alert list",
     .group = Group::monitoring,
     .description = "Lists the alert channels and the recent alerts of this node. A channel shows "
                    "its last success or error; --json adds counters and the full alerts. The "
                    "counters start at zero when the process starts.",
     .effect = Effect::reads_sensitive,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {kLimit},
     .columns =
         {{"type", "TYPE"}, {"name", "NAME"}, {"at", "TIME", Show::time}, {"text", "DETAILS"}}},

    {.name = "alert set",
     .typed_as = "config set --alerts",
     .group = Group::settings,
     .description = "Changes several alert settings at once, on both nodes. Each option sets the "
                    "setting alert.NAME; an empty value clears it, and the others stay as they "
                    "are. See docs/guides/alerts.md.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {secret(text("webhook", "The URL to which alerts are posted.")),
                   secret(text("heartbeat_url", "The URL that the primary requests every minute.")),
                   secret(text("smtp", "The mail server: smtp://HOST:PORT or smtps://HOST:PORT.")),
                   text("smtp_tls", "Whether STARTTLS is required: auto, required or off."),
                   text(
                       "smtp_user",
                       "The user name for the mail server. tandemqctl then asks for the password."),
                   api_only(secret(text("smtp_password", "The password for the mail server."))),
                   text("from", "The sender's mail address."),
                   text("to", "The recipients' mail addresses, separated by commas."),
                   number("delay_s", UINT32_MAX, "How long a problem must last, in seconds."),
                   number("min_clients", UINT32_MAX,
                          "The number of clients that must have the same problem."),
                   kDryRun, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "alert test",
     .group = Group::monitoring,
     .description = "Sends a test alert from this node on each channel, and shows the results. Run "
                    "it on the standby too, because the standby reports a failover. Exits with 1 "
                    "if a channel fails.",
     .effect = Effect::changes,
     .place = Place::node,
     .response = Response::live,
     .columns = {{"channel", "CHANNEL"},
                 {"result", "RESULT"},
                 {"server", "SERVER"},
                 {"reason", "REASON"}}},
};

}  // namespace

std::span<const Command> alert_commands() {
  return kAlertCommands;
}

}  // namespace tandemq::command_table
