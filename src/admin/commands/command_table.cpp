#include "admin/commands/command_table.hpp"

#include "admin/commands/response_schemas.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace tandemq {
namespace {

// The fields and types that several responses share, and the bodies that belong to no command.
constexpr char kSharedResponses[] = R"schemas(
common:
  client: text The client id.
  user: text The user name. It is empty for an anonymous client.
  address: text The client's address and port.
  connected: boolean Whether the client is connected.
  topic: text The topic name.
  filter: text The topic filter.
  qos: integer The QoS: 0, 1 or 2.
  retain: boolean The RETAIN flag.
  packet_id: integer The Packet Identifier.
  no_local: boolean The subscription option No Local.
  retain_as_published: boolean The subscription option Retain As Published.
  retain_handling: integer The subscription option Retain Handling: 0, 1 or 2.
  message: integer The broker's number for the message.
  publisher: text The client id of the publisher.
  payload_bytes: bytes The size of the whole payload.
  published_at: time When the message was published.
  expires_at: time When the message expires.
  expiry_s: seconds The Session Expiry Interval; 4294967295 means never.
  inflight: integer The number of messages that were sent and are not yet acknowledged.
  queued: integer The number of queued messages.
  queued_bytes: bytes The size of the queued messages.
  subscriptions: integer The number of subscriptions.
  in_per_s: integer Messages published per second.
  bytes_per_s: integer Payload bytes per second.
  at: time When this happened.
  node: text The node's name (node.id).
  term: integer The term, which grows with each new primary.
  lsn: integer The position in the log.
  first_lsn: integer The position of the first record.
  last_lsn: integer The position of the last record.
  lag_records: integer The number of records that the other node lacks.
  lag_bytes: bytes The size of the records that the other node lacks.
  lag_ms: ms The age of the oldest record that the other node lacks.
  seen_ms_ago: ms The time since the last sign of life.
  problem: text A description of the current fault, if there is one.

Note:
  note: text A line for people. Its wording may change.
  about?: text Only from explain: problem for an open problem, or search for the searched period.
Omitted:
  omitted: integer The number of items that were left out at this point.
Change:
  change: text One line of the difference, for people.
  version?: integer In the last row of an edit: the version that is in effect afterwards.
  changed?: boolean In the last row of an edit: whether it differs from the previous version.
StreamError:
  error: text Why the response ends early. No row follows.
Error:
  error: object Why the request was refused, or has failed.
    code: text A stable name for the cause, such as bad_request, forbidden or failed.
    text: text A message for people.

MergedCommand:
  command: text The name of a live command that only reads, such as 'topics follow'.
  arguments?: {any} Its arguments.
MergedRows:
  stream: integer The index of the command in the request.
  rows: [any] The command's next rows. An empty list says that the command has begun.
  ended?: boolean True in the command's last item.

Login:
  user?: text The name of an account.
  password?: text The password of that account.
  code?: text Instead of both: the one-time code that 'tandemqctl console' prints.
ConsoleSession:
  user: text The name that the audit trail shows.
  role: (viewer|operator|admin) The rights of the session.
  account: boolean Whether the session began with the password of an account.
  sso?: boolean Whether a proxy has named the user (single sign-on).
  expires_at?: time When the session ends. An API token may have no expiry.
PasswordChange:
  old: text The account's current password.
  new: text The new password, with at least 12 characters.

AccountsChange:
  ...Change
  token?: text In the last row of 'token add': the token. It is never shown again.

CommandDescription:
  name: text The command's name, such as "clients list".
  description: text The help text.
  response: (record|rows|live) One object, one object per line, or lines as events happen.
  changes: boolean Whether the command may change something.
  role: (viewer|operator|admin) The lowest role that may run the command.
  asks_password: boolean Whether the session of an account must add its own "password".
  arguments: [object] The members of the request's body.
    name: text The key in the body.
    kind: (word|words|option|flag) The form on the command line. "words" is a list of strings.
    type: (text|number|boolean|path|time) The type of the value. A path or a time is a string.
    required: boolean Whether the argument must be given.
    description: text The help text.
    secret?: boolean Whether the value is hidden from the audit trail.
    max?: integer The maximum of a number. The minimum is 0.
    allowed?: [text] The only values that are accepted.
  columns: [object] How to display the response.
    key: text The field. "drops.expired" names a nested one.
    title: text The heading.
    show: (text|count|bytes|time|age|duration|seconds|payload) The format of the value.
    minor: integer If above 0, a narrow screen omits the column, the highest number first.
)schemas";

std::vector<command_table::TablePart> command_table_parts() {
  using namespace command_table;
  return {node_commands(),  pair_commands(),   bridge_commands(), client_commands(),
          store_commands(), access_commands(), config_commands()};
}

bool is_public_command(const Command& command) {
  return command.group != Command::Group::internal && !command.api_only && command.typed_as.empty();
}

}  // namespace

std::span<const Command> commands() {
  static const std::vector<Command> all = [] {
    std::vector<Command> joined;
    for (const command_table::TablePart& part : command_table_parts())
      joined.insert(joined.end(), part.entries.begin(), part.entries.end());
    std::stable_partition(joined.begin(), joined.end(), is_public_command);
    return joined;
  }();
  return all;
}

std::span<const Command> public_commands() {
  const auto all = commands();
  return all.first(
      static_cast<std::size_t>(std::count_if(all.begin(), all.end(), is_public_command)));
}

ResponseSchemas response_schemas() {
  std::string all = kSharedResponses;
  for (const command_table::TablePart& part : command_table_parts()) all += part.responses;
  return parse_response_schemas(all);
}

}  // namespace tandemq
