#include "daemon/node/configuration.hpp"

#include "admin/commands/harm.hpp"
#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/text.hpp"
#include "daemon/node/first_users.hpp"
#include "server/net/change_harm.hpp"
#include "server/shared_config/managed_items.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

// Returns why this node's line of an outdated setting has no effect, or "" if it has no such line.
std::string unused_line_note(const LocalCopy& setting, const ConfigHistory& history) {
  if (setting.place.empty()) return {};
  std::string line(shown_item_name(setting.name));
  std::string active = "the values that 'tandemqctl config show' lists";
  if (kind_of_item(setting.name) == ItemKind::value) {
    const ConfigOption& option = *find_option(setting.name);
    line += fmt::format(" = {}", shown_value(option, *setting.content));
    active = shown_value(option, *history.content(setting.name));
  }
  const ItemChange change = changes_of(history, {setting.name}).back();
  if (!change.has_author || !change.node.empty())
    return fmt::format("{} of this node is outdated; version {} has {}", line, history.number(),
                       active);
  return fmt::format("{} ({}) is overridden by a command: version {}, by {}, has {}", line,
                     setting.place, change.version, history.find(change.version)->author, active);
}

}  // namespace

Result<void> Configuration::open(const Config& config, std::string_view users,
                                 const ConfigEntries& entries, Logger& log) {
  node_ = {config.node_id, !has_remote_node(config), !config.follower.of.empty()};
  path_ = config.data_dir + "/config.bases";
  if (std::error_code error; std::filesystem::exists(path_, error) || error) {
    TRY(text, read_file(path_));
    saved_ = std::move(*text);
    copies_ = LocalCopies(saved_);
    managed_copies_ = ManagedCopies(saved_);
    std::vector<std::string> groups;
    for (const auto& group : managed_groups(config)) groups.push_back(group.first);
    managed_copies_.set_groups(groups);
  }
  if (const std::string path = config.data_dir + kRollbackFile; !is_missing(path)) {
    const auto request = read_file(path).and_then(decode_rollback);
    if (!request) return failure("{}: {} Delete the file.", path, request.error().text);
    rollback = *request;
  }
  const LocalConfigRef local = read_local_config(config);
  const ConfigHistory history(entries.snapshot());
  if (history.newest() == nullptr && !config.zero_keys.empty())
    return failure(ambiguous_zero_error(config.zero_keys.front()));
  if (auto prepared = prepare_first_users(config, users, history, log); !prepared) return prepared;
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
  // This log may be behind the primary's, so compare the variables again when it has caught up.
  has_start_edits = !node_.is_alone && std::ranges::any_of(reviewed, &LocalCopy::is_variable);
  if (history.newest() == nullptr) return save();
  for (const LocalCopy& copy : reviewed)
    if (const std::string note = outdated_note(copy, history); !note.empty()) log.warn("{}", note);
  has_start_edits = has_start_edits || !edits || !edits->empty();
  if (!edits) refusal = {edits.error().text, true};
  return save();
}

Result<void> Configuration::prepare_first_users(const Config& config, std::string_view users,
                                                const ConfigHistory& history, Logger& log) {
  const std::string sources = first_users_sources(config, users);
  if (sources.empty()) return {};
  const bool has_version = history.newest() != nullptr;
  if (has_version && !manages_plain_users(config)) {
    log.info(
        "the users in {} are ignored, because the log already has a configuration; change users "
        "with 'tandemqctl passwd set'",
        sources);
    return {};
  }
  if (has_version && (node_.is_follower || history.content(kPasswordItem))) return {};
  const auto plain = read_first_users(config, users);
  if (!plain && has_version) return {};  // review() reports the file, which then denies.
  if (!plain) return tl::unexpected(plain.error());
  log.info("hashing the passwords of {} in {}", plural(plain->size(), "user"), sources);
  return managed.hash_users(*plain, SIZE_MAX).map([this](std::optional<std::string> text) {
    first_users_ = make_content(std::move(*text));
  });
}

Result<std::vector<ItemEdit>> Configuration::own_edits(const std::vector<LocalCopy>& reviewed,
                                                       const ConfigHistory& history,
                                                       bool force) const {
  auto edits = edits_of(reviewed, history, force);
  if (edits && history.newest() == nullptr)
    for (ItemEdit& edit : *edits)
      if (edit.name == kPasswordItem && !edit.content) edit.content = first_users_;
  return edits;
}

Restrictions Configuration::restrictions(const BuiltConfig& last, const ConfigHistory& history) {
  return restrictions_of(review(*last.local, history), history, [&](const auto& edits) {
    const auto proposal = propose_config({edits, {}, {}}, last.local, history, last);
    return proposal && proposal->trust_harm.empty();
  });
}

Result<ConfigProposal> Configuration::propose_at_lead(const ConfigHistory& history,
                                                      const State& state, Instant now,
                                                      Logger& log) {
  const auto propose = [&](const std::vector<ItemEdit>& edits) {
    return propose_config({edits, author_of(NodeChangeKind::start, node_.id), now}, in_force.local,
                          history, in_force);
  };
  if (!has_start_edits && history.newest() != nullptr) {
    std::erase_if(refusal.denials, [&history](const ItemEdit& edit) {
      return history.content(edit.name) && !is_setting(kind_of_item(edit.name));
    });
    return propose(refusal.denials);
  }
  const auto edits = own_edits(review(*in_force.local, history), history, false);
  auto proposal = edits.and_then(propose);
  if (proposal && !proposal->trust_harm.empty()) proposal = harmful_edits(proposal->trust_harm);
  if (proposal && history.newest() != nullptr) {
    Config before = in_force.settings.config;  // open() may have built it with the edits.
    FileContents unused;
    const auto applied =
        history.contents(*history.newest()).and_then([&](const ItemContents& items) {
          return apply_items(items, before, unused);
        });
    ChangeHarm harm(applied ? before : in_force.settings.config, proposal->built.settings.config,
                    proposal->bridges);
    if (!harm.count_all(state).empty()) proposal = harmful_edits(harm.sentences());
  }
  refusal = {proposal ? "" : proposal.error().text, !edits || !edits->empty()};
  if (proposal || history.newest() == nullptr) return proposal;
  log.error("only edits that restrict access are applied: {}", refusal.reason);
  Restrictions found = restrictions(in_force, history);
  found.edits.insert(found.edits.end(), found.denials.begin(), found.denials.end());
  return propose(found.edits);
}

ManagedState Configuration::review(const std::string& group, const std::vector<ItemEdit>& files,
                                   const ConfigHistory& history, Instant now) {
  const std::lock_guard lock(mutex_);
  return managed_copies_.review(group, files, history, node_, now);
}

std::vector<LocalCopy> Configuration::review(const LocalConfig& local,
                                             const ConfigHistory& history) {
  std::vector<LocalCopy> reviewed = local.copies;
  const std::lock_guard lock(mutex_);
  copies_.review(reviewed, history, node_);
  for (LocalCopy& copy : reviewed) {
    // A managed users.file that was never accepted must not wait for its first poll.
    if (copy.name == kPasswordItem && copy.is_managed && copy.state == LocalCopy::State::current &&
        !copy.content && first_users_ && !node_.is_follower) {
      copy.content = first_users_;
      copy.state = LocalCopy::State::edited;
    }
    const bool is_new =
        copy.state == LocalCopy::State::edited || copy.state == LocalCopy::State::conflict;
    if (!is_new || std::ranges::count(local.config.zero_keys, copy.name) == 0) continue;
    copy.state = LocalCopy::State::unreadable;
    copy.error = ambiguous_zero_error(copy.name);
  }
  return reviewed;
}

void Configuration::note_committed(std::vector<ItemEdit> edits, std::uint64_t version) {
  // This node has no file for the first users. With them as its base, that would count as an edit.
  std::erase_if(edits,
                [this](const ItemEdit& one) { return one.content && one.content == first_users_; });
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
  std::string text = copies_.to_text() + managed_copies_.to_text();
  lock.unlock();
  if (text == saved_) return {};
  return replace_file(path_, text).map([&] { saved_ = std::move(text); });
}

std::string outdated_note(const LocalCopy& reviewed, const ConfigHistory& history) {
  if (reviewed.state != LocalCopy::State::outdated || reviewed.inherited) return {};
  if (is_setting(kind_of_item(reviewed.name))) return unused_line_note(reviewed, history);
  const std::string version = fmt::format("version {}", history.number());
  if (reviewed.path.empty() && reviewed.base.empty()) return {};
  if (reviewed.path.empty())
    return fmt::format(
        "{} stays in effect without a file on this node; 'tandemqctl config unset {}' removes it",
        reviewed.name, setting_of_item(reviewed.name));
  if (!needs_pull(reviewed, history))
    return fmt::format("{} is not used: {} has no {}", reviewed.path, version, reviewed.name);
  return fmt::format(
      "{} is outdated, and {} is in effect; 'tandemqctl config pull' updates the file",
      reviewed.path, version);
}

}  // namespace tandemq
