#include "config/renames.hpp"

namespace tandemq {
namespace {

constexpr Rename kRenames[] = {
    // Commands of tandemqctl.

    // Options of tandemqctl.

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
