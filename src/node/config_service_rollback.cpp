// ConfigService: carries out a RollbackRequest.
#include "admin/forwarding.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "broker/clients/removed_users.hpp"
#include "net/change_harm.hpp"
#include "node/config_service.hpp"
#include "node/node.hpp"
#include "settings/managed_items.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kRollbackRetryAfter = 2s;

}  // namespace

// An edit of this start stays, because it may restrict access.
ConfigService::FirstChanges ConfigService::with_rollback(FirstChanges first) {
  if (!configuration_.rollback) return first;
  const RollbackRequest request = *configuration_.rollback;
  BuiltConfig& in_force = configuration_.in_force;
  const auto stays = [&](const ItemEdit& edit) {
    const bool is_edited = std::ranges::count(lead_edits_, edit.name, &ItemEdit::name) > 0;
    const std::string note =
        is_edited ? edit.name + " has been edited." : owner_note(in_force.local->config, edit.name);
    if (!note.empty()) parts_.log->warn("not rolled back: {}", note);
    return !note.empty();
  };
  const ConfigHistory history(parts_.entries, in_force.contents);
  ConfigEntries entries = parts_.entries;
  for (const ConfigPut& put : first.puts) entries.apply(put);
  auto proposal = rollback_edits(request, history).and_then([&](std::vector<ItemEdit> edits) {
    std::erase_if(edits, stays);
    return propose_config({std::move(edits), request.author, parts_.runner.clock().now()},
                          in_force.local, ConfigHistory(entries, in_force.contents), in_force);
  });
  if (proposal && !request.force) {  // Messages may have arrived since the request.
    ChangeHarm harm(in_force.settings.config, proposal->built.settings.config, proposal->bridges);
    if (!harm.count_all(parts_.state).empty()) proposal = failure(join(harm.sentences(), " "));
  }
  if (!proposal) {
    end_rollback(proposal.error().text);
    return first;
  }
  std::swap(in_force, proposal->built);
  parts_.node.apply_new_config(nullptr);
  for (const auto* const part : {&proposal->change.blocks, &proposal->change.commit})
    first.puts.insert(first.puts.end(), part->begin(), part->end());
  if (!proposal->removed_users.empty())
    first.puts.push_back(begin_removal(entries, proposal->removed_users, false));
  lead_audits_.push_back(parts_.node.audit_of(*proposal));
  if (proposal->bridges) first.bridges = std::move(proposal->bridges);
  return first;
}

// If the primary does not respond, the request stays for the next attempt or for a takeover.
void ConfigService::send_rollback() {
  rollback_at_ = Instant::never();
  const auto job = [this,
                    request = *configuration_.rollback](const View& view) -> Result<std::string> {
    if (!view.in_force.settings.config.follower.of.empty()) return "This node is a follower.";
    const auto edits = rollback_edits(request, view.history);
    if (!edits) return edits.error().text;
    if (edits->empty()) return "";
    Json arguments{{"version", request.version},
                   {"if_version", view.history.number()},
                   {"author", request.author}};
    if (request.force) arguments["force"] = true;
    const auto rows =
        forward_for_all_rows(parts_.node.pair()->forwarder(), "config rollback", arguments);
    if (rows) return "";
    if (is_refusal(rows.error())) return rows.error().text;
    return tl::unexpected(rows.error());
  };
  post<std::string>(job, [this](const Result<std::string>& refusal) {
    if (refusal) return end_rollback(*refusal);
    parts_.log->warn("the requested rollback is tried again: {}", refusal.error().text);
    rollback_at_ = parts_.runner.clock().now() + kRollbackRetryAfter;
  });
}

void ConfigService::end_rollback(const std::string& refusal) {
  const auto request = std::exchange(configuration_.rollback, std::nullopt);
  if (!request) return;
  if (refusal.empty()) {
    parts_.log->info("the rollback to version {} is done", request->version);
  } else {
    configuration_.refusal.reason =
        fmt::format("The rollback to version {} was cancelled. {}", request->version, refusal);
    configuration_.refusal.is_about_copies = false;
    parts_.log->error("{}", configuration_.refusal.reason);
  }
  worker_.post([this, path = configuration_.in_force.local->config.data_dir + kRollbackFile] {
    std::error_code error;
    std::filesystem::remove(path, error);
    if (error) parts_.log->error("{} cannot be deleted: {}", path, error.message());
  });
}

}  // namespace tandemq
