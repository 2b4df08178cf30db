// Node: what `tandemqctl pair push` copies, as the node that sends it and as the one that takes it.
#include "config/files.hpp"
#include "node/node.hpp"
#include "pair/pushed_folder.hpp"

#include <utility>

namespace tandemq {

namespace {

// As a start with them would do it: also of what is in force only after a restart.
Result<void> check_settings(const LoadedConfig& loaded) {
  if (any_error(loaded.findings)) return failure(report_of(loaded.findings));
  if (auto settings = load_settings(loaded.config); !settings)
    return tl::unexpected(std::move(settings.error()));
  return Certificates().load(loaded.config);
}

Result<void> keep_settings(const PushedFiles& pushed, const Reread& reread) {
  if (auto checked = check_pushed(pushed); !checked) return checked;
  const LoadedConfig own = reread("");
  if (any_error(own.findings)) return failure(report_of(own.findings));
  return replace_pushed(own.config.data_dir, kept_of(pushed, own.config, read_text_file),
                        [&](const std::string& folder) { return check_settings(reread(folder)); });
}

}  // namespace

// Another thread calls the first two, so they have no part of the node but a copy of reread().
SettingsPush::Callbacks Node::settings_callbacks() {
  return {[reread = reader_.reread()] {
            return pushed_files(reread(kPushedFolder).config, read_text_file);
          },
          [reread = reader_.reread()](const PushedFiles& pushed) {
            return keep_settings(pushed, reread);
          },
          [this](SettingsPush::Answered answered) {
            reload([this, answered = std::move(answered)](const SettingsPush::Answer& lines) {
              if (lines)
                for (const std::string& line : *lines) log_->info("pair push: {}", line);
              answered(lines);
            });
          },
          [reread = reader_.reread()] {
            return followers_files(reread(kPushedFolder).config, read_text_file);
          }};
}

std::vector<std::string> Node::lines_of_replaced(const Result<std::vector<std::string>>& replaced) {
  if (replaced) return *replaced;
  log_->error("{}", replaced.error().text);
  return {};
}

// Empty: the nodes have the same.
std::string Node::push_hint() const {
  const std::optional<PairStatus> pair = status().pair;
  std::string keys;
  if (pair)
    for (const std::string& key : pair->peer.different_settings)
      keys += (keys.empty() ? "" : ", ") + key;
  if (keys.empty()) return keys;
  return "the other node has other values of " + keys +
         ": 'tandemqctl pair push' copies those of this node";
}

}  // namespace tandemq
