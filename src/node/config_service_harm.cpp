// ConfigService: finds the harm that a new version would do (admin/commands/harm.hpp).
#include "admin/commands/harm.hpp"
#include "admin/handlers/ask.hpp"
#include "net/change_harm.hpp"
#include "node/config_service.hpp"
#include "node/node.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// Returns the users whose queues revoke_logins() would discard.
std::set<std::string> users_losing_queues(const ConfigProposal& proposal) {
  const NodeSettings& next = proposal.built.settings;
  const AuthConfig& auth = next.config.auth;
  std::set<std::string> users;
  if (!proposal.discards_queues || auth.keep_connections || !auth.sessions_by_user) return users;
  for (const std::string& user : proposal.removed_users)
    if (!next.access->lists_user(user)) users.insert(user);
  return users;
}

bool has_newer_hashes(const BuiltConfig& built) {
  const Policy& policy = built.settings.access->policy();
  if (policy.passwords && policy.passwords->has_newer_kinds()) return true;
  return std::ranges::any_of(policy.listeners, [](const ListenerPolicy& own) {
    return own.passwords && *own.passwords && (*own.passwords)->has_newer_kinds();
  });
}

}  // namespace

Result<ConfigService::Lines> ConfigService::count_harm(const View& view,
                                                       const ConfigProposal& proposal) {
  Config before = view.in_force.settings.config;
  const auto check_peer = [this]() -> Result<void> {
    PairService* const pair = parts_.node.pair();
    if (pair == nullptr || !pair->peer_status().peer_is_first_release()) return {};
    return failure(
        "The other node runs an earlier version that cannot read bcrypt or mosquitto-go-auth "
        "hashes, so it could not take over. Upgrade that node first.");
  };
  if (!proposal.edits.empty() && has_newer_hashes(proposal.built) &&
      !has_newer_hashes(view.in_force) && before.follower.of.empty())
    if (auto able = ask_core(parts_.io, check_peer); !able) return tl::unexpected(able.error());
  // A standby may not have put its newest version into effect yet.
  if (view.history.stamp() != view.in_force.stamp)
    if (const auto newest = build_config(view.in_force.local, view.history, view.in_force))
      before = newest->settings.config;
  const auto harm = std::make_shared<ChangeHarm>(before, proposal.built.settings.config,
                                                 proposal.bridges, users_losing_queues(proposal));
  if (proposal.edits.empty() || harm->is_done()) return proposal.trust_harm;
  if (!view.leads && !view.has_caught_up)
    return Lines{"This node is not in sync, so it cannot count the messages that would be lost."};
  const auto count_page = [this, harm] {
    harm->count_page(parts_.state);
    return Result<void>();
  };
  while (!harm->is_done())
    if (auto counted = ask_core(parts_.io, count_page); !counted)
      return tl::unexpected(std::move(counted.error()));
  Lines sentences = harm->sentences();
  sentences.insert(sentences.end(), proposal.trust_harm.begin(), proposal.trust_harm.end());
  return sentences;
}

Result<ConfigProposal> ConfigService::check_file_edits(const View& view, ConfigProposal proposal,
                                                       bool force) {
  const auto harm = count_harm(view, proposal);
  if (!harm) return tl::unexpected(harm.error());
  if (!harm->empty() && !force) return harmful_edits(*harm);
  for (const std::string& sentence : *harm) proposal.file_lines.push_back(harm_line(sentence));
  return proposal;
}

Result<ConfigService::Lines> ConfigService::harm_of_reload(const View& view,
                                                           const std::vector<LocalCopy>& reviewed) {
  auto edits = edits_of(reviewed, view.history, true).value_or(std::vector<ItemEdit>());
  std::erase_if(edits, [](const ItemEdit& edit) { return !may_do_harm(edit.name); });
  if (edits.empty() || view.history.newest() == nullptr) return Lines();
  const auto proposal =
      propose_config({edits, {}, view.now}, view.in_force.local, view.history, view.in_force);
  return proposal ? count_harm(view, *proposal) : Lines();  // A reload refuses invalid edits.
}

}  // namespace tandemq
