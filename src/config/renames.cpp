#include "config/renames.hpp"

namespace tandemq {
namespace {

constexpr Rename kRenames[] = {
    // Commands of tandemqctl.
    {NameKind::command, "acl preview", "acl check --preview"},
    {NameKind::command, "alert set", "config set --alerts"},
    {NameKind::command, "backup download", "backup create"},
    {NameKind::command, "bridge apply", "config apply --bridges"},
    {NameKind::command, "bridge remove", "bridge delete"},
    {NameKind::command, "bridge settings", "bridge show --settings"},
    {NameKind::command, "bridge try", "bridge test --draft"},
    {NameKind::command, "config changes", "config history"},
    {NameKind::command, "config version", "config history --current"},
    {NameKind::command, "devices list", "clients list --all"},
    {NameKind::command, "find", "clients list --all --search=TEXT"},
    {NameKind::command, "findings", "problems"},
    {NameKind::command, "pair add-follower", "pair add follower"},
    {NameKind::command, "pair add-witness", "pair add witness"},
    {NameKind::command, "pair follower-key", "pair key follower"},
    {NameKind::command, "pair plan", "pair create --plan"},
    {NameKind::command, "pair remove-witness", "witness delete --both"},
    {NameKind::command, "pair replace", "pair add node"},
    {NameKind::command, "pair witness-key", "pair key witness"},
    {NameKind::command, "queue list", "clients list --queues"},
    {NameKind::command, "queue show", "clients show"},
    {NameKind::command, "sessions list", "clients list --sessions"},
    {NameKind::command, "sessions show", "clients show"},
    {NameKind::command, "tls reload", "config reload"},
    {NameKind::command, "token create", "token add"},
    {NameKind::command, "token revoke", "token delete"},
    {NameKind::command, "topics follow", "subscribe"},
    {NameKind::command, "topics values", "subscribe"},
    {NameKind::command, "topics watch", "topics list"},
    {NameKind::command, "trace start", "trace"},
    {NameKind::command, "trace stop", "trace --stop"},
    {NameKind::command, "vip remove", "vip delete"},
    {NameKind::command, "watch", "status --follow"},
    {NameKind::command, "witness remove", "witness delete"},
    {NameKind::command, "witness repair", "witness init"},
    {NameKind::command, "witness show", "status --all"},

    // Options of tandemqctl.
    {NameKind::option, "--rows", "--limit", "history"},
    {NameKind::option, "--top", "--limit", "clients list"},
    {NameKind::option, "--top", "--limit", "clients list --queues"},

    // The rows above are refused, and the rows below are translated.

    // Settings.
    {NameKind::setting, "limits.queue_full", "queue_full"},

    // Values of settings.
    {NameKind::value, "standby", "written", "ack"},
    {NameKind::value, "standby_flushed", "flushed", "ack"},
};

}  // namespace

std::span<const Rename> renames() {
  return kRenames;
}

const Rename* find_rename(NameKind kind, std::string_view old_name, std::string_view scope) {
  for (const Rename& row : kRenames) {
    const bool in_scope = row.scope.empty() || row.scope == scope;
    if (row.kind == kind && row.old_name == old_name && in_scope) return &row;
  }
  return nullptr;
}

}  // namespace tandemq
