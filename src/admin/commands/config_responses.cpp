// The responses about settings, users, access rules and certificates.
#include "admin/commands/response_schemas.hpp"

namespace tandemq::command_table {

const char kConfigResponses[] = R"schemas(
config reload: Change
config set, config unset, config rollback, tls set, passwd import: Change

passwd set, passwd delete:
  ...Change
  user?: text In the last row: the user name.
  done?: (added|replaced|unchanged|deleted) In the last row: what happens to the user.
  kind?: text In the last row: the type of the new hash.

passwd generate: object | Change
  user: text The user name.
  password: text The new password. It is shown only here, and not in a dry run.

UserTotals:
  total: integer The number of users in the password file.
  matching: integer The number of users that match the search, without the limit.
  item: text The name of the password file, such as passwd.
  items: [text] The names of all shared password files.
  managed?: text Where to change the users, if config.managed lists the file.
passwd list: object | UserTotals
  user: text The user name.
  kind: text The hash type: argon2id, scram-sha-256, bcrypt, pbkdf2-sha256, pbkdf2-sha512 or sha512.
  clients?: integer The number of its connected clients. A follower leaves it out.

acl test:
  allowed: boolean Whether the action is allowed.
  user?
  roles?: text The roles of the login, separated by commas.
  login?: text For a client without a session: which login was tested, for people.
  listener?: text The listener whose rules apply.
  rule?: text The deciding rule.
  section?: text The user, group or role that the rule belongs to.
  line?: integer The line of the rule.
  reason: text An explanation for people.
  uses_draft?: boolean With a draft: whether the draft applies to the listener.

acl show:
  item: text The name of these rules.
  version: integer The number of the current version, for the argument if_version.
  set: boolean False if there are no rules, so that every client may do everything.
  items: [text] The names of all rules that can be edited.
  rules: text The text of the rules.
  managed?: text Why commands cannot change these rules.

acl check: object | Note
  line: integer The line, or 0 if the message is about the whole draft.
  severity: (error|warning) Rules with an error cannot be saved.
  message: text What is wrong.

RulePreviewExample:
  effect: (stops|less|differs|more|starts|will_refused|publish_refused) What would happen.
  client, connected, user?, filter?
  topic: text A topic that is lost, or else gained. + stands for a level that no rule names.
RulePreviewNote:
  ...Note
  effect?: (stops|less|differs|more|starts|will_refused|publish_refused) The effect of a total.
  count?: integer The number of subscriptions, wills or topics with that effect.
  clients?: integer The number of their clients.
  warning?: boolean True if the note is a warning.
  checked?: integer In the last row: the number of subscriptions that were checked.
  complete?: boolean In the last row: false if some subscriptions were not checked.
acl preview: RulePreviewExample | RulePreviewNote

acl set: Change

config show:
  key: text The name of the setting.
  value: text The current value.
  default: text The default value.
  changed: boolean Whether the two differ.
  overrides?: text The place, such as FILE:LINE, where this node sets another value in vain.
  values?: [text] Each value of a setting that can be repeated.
  description: text The explanation from the manual.
  allowed: text The allowed values, for people.
  choices?: [text] The allowed values, if they are a few words.
  scope: (shared|pair|node) Whether it is in the log, needed alike on both nodes, or node-local.
  needs_restart: boolean Whether a new value takes effect only after a restart.
  managed: boolean Whether an environment variable owns this shared setting.
  editable: boolean Whether config set can change it.
  reason?: text Where to change it, if it is not editable.
  hidden?: boolean Whether a part of the value is left out, because it may be a secret.

config version:
  version: integer The number of the current version, for the argument if_version.
  managed: [text] The items in config.managed, which commands cannot change.

config diff: object | Note
  item: text The name of the item, such as passwd.
  state: text How this node's file relates to the current version.
  change: text One line of the difference, for people.

config history: object | Change
  version: integer The number of the version.
  at
  author: text Who made the change.
  change: text A summary of the change.

backup status:
  node
  connected: boolean False if this is the last report of a node that is away.
  state: (ok|pending|failed|overdue|unscheduled|container|unknown) The state of its backups.
  reason?: text Why the last backup has failed, or why its result is unknown.
  attempted_at?: time When the last backup began, or when the schedule was set.
  succeeded_at?: time When the last successful backup began.
  bytes?: bytes The size of that backup.
  directory?: text The directory of the backups.
  keep?: text The days, weeks and months to keep, such as 7d,4w.

backup download:
  state: (copying|ready|sending|done) The stage of the download.
  progress?: text While copying, the current step.
  url?: text When ready, the path to GET from this node while this response is still open.
  file?: text When ready, a name for the file.
  bytes?: bytes The size of the file.
  sent?: bytes The part that has been sent.

tls list:
  listener: text The listener that uses the certificate.
  certificate: text The path of the certificate.
  key: text The path of its private key.
  expires_at: time When the certificate expires.
  lifetime_s?: seconds The length of its period of validity.
  valid: boolean Whether the certificate is within its period of validity.
  port: integer The listener's port.
  subject: text The subject, as in RFC 2253.
  names: [text] The host names and IP addresses for which it is valid.
  issuer: text The subject of the CA that has signed it.
  fingerprint: text Its SHA-256 hash, in hexadecimal digits with colons.
  has_ca: boolean Whether the file includes the root CA, which tls ca returns.
  warnings: [text] Problems with the listener's files, such as an incomplete chain.
  item?: text The name of the shared file, such as 8883.cert. Without it, tls set has no effect.
  managed?: text Where to change the certificate, if config.managed lists it.

tls ca:
  listener: text The listener whose certificate this CA has signed.
  subject: text The subject of the CA.
  fingerprint: text The SHA-256 hash of its certificate.
  pem: text The certificate of the CA.

admin add, admin set, admin delete, token add, token delete: AccountsChange

admin list:
  name: text The name of the account.
  role: (viewer|operator|admin) Its rights.
  changed_at: time When its password or role was last set.

token list:
  name: text The name of the token.
  role: (viewer|operator|admin) Its rights.
  created_at: time When the token was created.
  expires_at?: time When the token expires, if it does.
  author: text Who created the token.

AlertChannel:
  type: (channel) The row describes a channel.
  name: (webhook|mail|heartbeat) The channel.
  server: text The host and port of its server.
  state: (working|failing|untested) The outcome of the last attempt.
  queued: integer The number of messages that wait for delivery.
  delivered: integer The number of messages delivered since the process started.
  failures: integer The number of failed attempts.
  dropped: integer The number of messages that were pushed out of the full queue.
  last_success_at?: time When the last message was delivered.
  last_error_at?: time When the last attempt failed.
  last_error?: text Why that attempt failed.
  at?: time When the attempt that decides the state ended.
  text: text A summary for people.

Alert:
  type: (alert) The row describes an alert.
  name: text The same as event.
  text: text The same as title.
  event: (failover|whole|problem|resolved|test|outage) The occasion of the alert.
  kind?: text The kind of problem, as in the command problems.
  subject: text The node, client or address that the alert is about.
  title: text A short line for people.
  finding: text A description for people.
  remedy: text Advice for people; it may be empty.
  at

alert list: AlertChannel | Alert | Note

alert set: Change

alert test:
  channel: (webhook|mail|heartbeat) The channel.
  result: (ok|failed) Whether the server has accepted the test.
  server: text The host and port of the server.
  reason: text Why the test failed; empty if it did not.

log level:
  level: text The current level, such as info.
)schemas";

}  // namespace tandemq::command_table
