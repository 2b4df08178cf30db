#include "node/configuration.hpp"

#include "os/files.hpp"

#include <filesystem>
#include <system_error>
#include <utility>

#include <fmt/core.h>

namespace tandemq {

Result<void> Configuration::open(const Config& config, const ConfigEntries& entries,
                                 spdlog::logger& log) {
  path_ = config.data_dir + "/config.bases";
  if (std::error_code error; std::filesystem::exists(path_, error) || error) {
    auto text = read_file(path_);
    if (!text) return tl::unexpected(std::move(text.error()));
    saved_ = std::move(*text);
    copies_ = LocalCopies(saved_);
  }
  const LocalConfigRef local = read_local_config(config);
  const ConfigHistory history(entries.snapshot());
  const std::vector<LocalCopy> reviewed = review(*local, history);
  const auto edits = edits_of(reviewed, history, false);
  auto built = build_config(local, history, in_force);
  // A new setting of this node, such as a listener, may work only together with the edits.
  if (!built && edits)
    built =
        propose_config({*edits, {}, {}}, local, history, in_force).map([](ConfigProposal proposal) {
          return std::move(proposal.built);
        });
  if (!built) return tl::unexpected(std::move(built.error()));
  in_force = std::move(*built);
  if (history.newest() == nullptr) return save();
  for (const LocalCopy& copy : reviewed)
    if (const std::string note = outdated_note(copy, history); !note.empty()) log.warn("{}", note);
  has_start_edits = !edits || !edits->empty();
  if (!edits) refusal = {edits.error().text, true};
  return save();
}

std::vector<LocalCopy> Configuration::review(const LocalConfig& local,
                                             const ConfigHistory& history) {
  std::vector<LocalCopy> reviewed = local.copies;
  const std::lock_guard lock(mutex_);
  copies_.review(reviewed, history);
  return reviewed;
}

void Configuration::note_committed(const std::vector<ItemEdit>& edits, std::uint64_t version) {
  const std::lock_guard lock(mutex_);
  copies_.note_committed(edits, version);
}

std::vector<LocalCopy> Configuration::offer(const std::vector<LocalCopy>& reviewed,
                                            const ConfigHistory& history, bool discard) {
  const std::lock_guard lock(mutex_);
  return copies_.offer(reviewed, history, discard);
}

Result<void> Configuration::save() {
  std::unique_lock lock(mutex_);
  std::string text = copies_.to_text();
  lock.unlock();
  if (text == saved_) return {};
  return replace_file(path_, text).map([&] { saved_ = std::move(text); });
}

std::string outdated_note(const LocalCopy& reviewed, const ConfigHistory& history) {
  if (reviewed.state != LocalCopy::State::outdated) return {};
  const ItemKind kind = kind_of_item(reviewed.name);
  const std::string version = fmt::format("version {}", history.number());
  if (kind == ItemKind::value)
    return fmt::format("{} = {} of this node is outdated; {} has {}", reviewed.name,
                       *reviewed.content, version, *history.content(reviewed.name));
  if (kind == ItemKind::list)
    return fmt::format("{} of this node is outdated; 'tandemqctl config show' shows {}",
                       reviewed.name, version);
  if (reviewed.path.empty())
    return fmt::format("{} of {} is in effect, though this node names no such file", reviewed.name,
                       version);
  if (!needs_pull(reviewed, history))
    return fmt::format("{} is not used: {} has no {}", reviewed.path, version, reviewed.name);
  return fmt::format(
      "{} is outdated, and {} is in effect; 'tandemqctl config pull' updates the file",
      reviewed.path, version);
}

}  // namespace tandemq
