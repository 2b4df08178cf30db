// Node: audits changes of the configuration, which need not come from a command.
#include "admin/commands/audit_rules.hpp"
#include "admin/monitoring/change_entry.hpp"
#include "config/reload.hpp"
#include "node/node.hpp"
#include "settings/item_changes.hpp"

#include <utility>

namespace tandemq {

std::function<void()> Node::audit_of(const ConfigProposal& proposal) {
  std::vector<std::string> lines = proposal.setting_lines;
  lines.insert(lines.end(), proposal.file_lines.begin(), proposal.file_lines.end());
  return [this, author = proposal.author, version = proposal.version, lines = std::move(lines)] {
    note_changes(author, version, lines);
  };
}

void Node::note_changes(std::string_view author, std::uint64_t version,
                        const std::vector<std::string>& lines) {
  admin_->audit().put_changes(author, version, lines);
  if (auto entry = change_entry(author, version, lines, clock_.wall()))
    timeline_.add(std::move(*entry));
}

void Node::audit_signal(bool has_reloaded) {
  AdminCall call;
  call.at = clock_.now();
  call.command = "config reload";
  call.is_signal = true;
  if (!has_reloaded) call.error = kRefusedForAudit;
  admin_->audit().put(std::move(call));
}

// Shared settings are audited with their version, by the primary.
void Node::audit_own_settings(const Config& before) {
  std::vector<std::string> lines;
  for (const ReloadChange& change : compare(before, config_))
    if (!is_setting(kind_of_item(change.key))) lines.push_back(describe_change(change));
  note_changes(author_of(NodeChangeKind::reload, config_.node_id), 0, lines);
}

}  // namespace tandemq
