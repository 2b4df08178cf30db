#include "broker/clients/removed_users.hpp"

#include "base/text.hpp"
#include "base/wire.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

std::string_view note_text(const ConfigEntries& entries, ConfigNote note) {
  const ConfigPut* const put = entries.find(config_note_key(note));
  return put == nullptr ? std::string_view() : put->value;
}

// Does a binary search.
bool has_sorted_line(std::string_view lines, std::string_view wanted) {
  while (!lines.empty()) {
    const std::size_t feed = lines.substr(0, lines.size() / 2).rfind('\n');
    const std::size_t begin = feed == std::string_view::npos ? 0 : feed + 1;
    const std::size_t end = std::min(lines.find('\n', begin), lines.size());
    const std::string_view line = lines.substr(begin, end - begin);
    if (line == wanted) return true;
    lines = wanted < line ? lines.substr(0, begin) : lines.substr(std::min(end + 1, lines.size()));
  }
  return false;
}

void replace_note(Step& step, ConfigNote note, std::string text) {
  if (text != note_text(step.state.config(), note))
    step.apply(ConfigPut{config_note_key(note), std::move(text)});
}

bool names_users_by_tls(const ListenerConfig& listener) {
  const auto& tls = listener.tls;
  return listener.proxy_user ||
         (tls && tls->user_from != UserFrom::none &&
          (tls->client_cert != ClientCertificate::none || !tls->psk.empty()));
}

}  // namespace

ConfigPut begin_removal(const ConfigEntries& entries, const UserNames& users,
                        bool discards_queues) {
  const ConfigNote note = discards_queues ? ConfigNote::deleted_users : ConfigNote::removed_users;
  const std::vector<std::string_view> earlier = split_lines(note_text(entries, note));
  std::vector<std::string_view> all;
  std::set_union(earlier.begin(), earlier.end(), users.begin(), users.end(),
                 std::back_inserter(all));
  return {config_note_key(note), join(all, "\n")};
}

void end_removal(Step& step, const UserNames& kept_users) {
  std::string kept;
  if (!kept_users.empty()) Writer(kept).u64(static_cast<std::uint64_t>(step.now.ms));
  replace_note(step, ConfigNote::kept_users, kept + join(kept_users, "\n"));
  replace_note(step, ConfigNote::removed_users, {});
  replace_note(step, ConfigNote::deleted_users, {});
}

bool has_open_removal(const State& state) {
  return !note_text(state.config(), ConfigNote::removed_users).empty() ||
         !note_text(state.config(), ConfigNote::deleted_users).empty();
}

bool is_in_removal(const State& state, std::string_view user) {
  return has_sorted_line(note_text(state.config(), ConfigNote::removed_users), user) ||
         loses_queues(state, user);
}

bool is_user_gone(const BrokerContext& context, std::string_view user) {
  return !user.empty() && is_in_removal(context.state, user) &&
         !context.policy.access->lists_user(user);
}

bool loses_queues(const State& state, std::string_view user) {
  return has_sorted_line(note_text(state.config(), ConfigNote::deleted_users), user);
}

bool has_outlived_user(const BrokerContext& context, const Session& session) {
  const std::string_view kept = note_text(context.state.config(), ConfigNote::kept_users);
  Reader reader(kept);
  const Instant removed_at{static_cast<std::int64_t>(reader.u64())};
  return reader.ok() && session.suspended_at <= removed_at &&
         has_sorted_line(kept.substr(sizeof(std::uint64_t)), session.user_name) &&
         !context.policy.access->lists_user(session.user_name);
}

bool needs_listed_user(const BrokerPolicy& policy) {
  const Policy& logins = policy.access->policy();
  return policy.config.auth.sessions_by_user && !logins.tokens && !logins.uses_http &&
         std::ranges::none_of(policy.config.listeners, names_users_by_tls);
}

std::string removal_text(const State& state) {
  return std::string(note_text(state.config(), ConfigNote::removed_users))
      .append("\n\n")
      .append(note_text(state.config(), ConfigNote::deleted_users));
}

}  // namespace tandemq
