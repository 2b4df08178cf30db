// Node: how bridge.file gets into the log. The file is applied at startup and on a reload, but only
// if it has changed since this node last saw it. A standby marks its file as seen without applying
// it. So an old file cannot restore old settings, either at a failover or on an unrelated reload.
// A managed file is different: its text comes from the log, so it is always the one to apply.
#include "base/shell_word.hpp"
#include "net/bridge_session.hpp"
#include "node/node.hpp"
#include "settings/config_items.hpp"

#include <utility>

#include <fmt/core.h>

namespace tandemq {

// A log that never had a bridge has no settings that the file could replace.
std::vector<std::string> Node::apply_bridge_file(Instant now) {
  const bool changed = is_managed(config_, kBridgesItem) ||
                       (file_text_of(settings_.bridges) != data_.bridge_file && !data_.restored);
  if (config_.bridge_file.empty() || !(changed || data_.state->bridges().empty())) return {};
  Step step(primary_->broker().context(), now, primary_->effects());
  return set_bridges(step, settings_.bridges);
}

std::vector<std::string> Node::apply_managed_bridges(Instant now) {
  if (!is_managed(config_, kBridgesItem) || !bridge_file_differs()) return {};
  std::vector<std::string> changes = apply_bridge_file(now);
  admin_->streams().when_committed(*primary_, [this] {
    note_bridge_file_seen();
    start_bridges();
  });
  return changes;
}

void Node::note_bridge_file_seen() {
  const auto kept = save_bridge_file(data_, config_.data_dir, file_text_of(settings_.bridges));
  if (!kept) log_->error("{}", kept.error().text);
}

void Node::skip_bridge_file() {
  if (pair_ && (pair_->end().lsn != data_.position.lsn || pair_->status().peer.in_sync))
    note_bridge_file_seen();
}

bool Node::bridge_file_differs() const {
  return !config_.bridge_file.empty() && !are_in_force(*data_.state, settings_.bridges);
}

void Node::start_bridges() {
  if (server_->serves() && stop_at_.is_never())
    server_->bridges().apply(*data_.state, config_.cluster_id);
}

void Node::reload_bridges(std::vector<std::string> lines, Reloaded reloaded) {
  // During a switchover the log must not grow.
  const bool leads = server_->serves() && !switches_over();
  const auto respond = [this, leads, reloaded = std::move(reloaded)](std::vector<std::string> all) {
    if (bridge_file_differs())
      all.push_back(
          fmt::format("bridge.file differs from the active bridges, and was not applied: {}: "
                      "tandemqctl bridge apply {}",
                      leads ? "it has not changed since this node last read it. Run"
                            : "this node is not the primary. On the primary, run",
                      shell_argument(config_.bridge_file)));
    reloaded(all);
  };
  if (!leads) {
    if (!runner_.leads()) skip_bridge_file();
    return respond(std::move(lines));
  }
  runner_.run([&](Primary& primary, Instant now) {
    const std::vector<std::string> changes = apply_bridge_file(now);
    lines.insert(lines.end(), changes.begin(), changes.end());
    const auto finish = [this, respond, lines] {
      note_bridge_file_seen();
      start_bridges();
      respond(lines);
    };
    if (changes.empty()) return finish();
    admin_->streams().when_committed(primary, finish);
  });
}

}  // namespace tandemq
