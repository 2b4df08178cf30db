#include "node/login_review.hpp"

#include "base/fmt.hpp"

#include <utility>

namespace tandemq {

LoginReview::LoginReview(const ConfigProposal* proposal) {
  if (proposal == nullptr) return;
  *removed_ = proposal->removed_users;
  discards_queues_ = proposal->discards_queues;
  keeps_passwords_ = removed_->empty() && proposal->changed_users.empty();
}

std::vector<std::string> outcome_lines(const std::vector<Json>& rows) {
  std::vector<std::string> lines;
  for (const Json& row : rows)
    if (const std::string line = text_of(row, "change");
        &row == &rows.back() || line.starts_with("clients with a revoked login") ||
        line.starts_with("sessions of removed users"))
      lines.push_back(line);
  return lines;
}

void LoginReview::start(Primary& primary, Instant now, bool only_users) const {
  if (only_users && keeps_passwords_) return skip();
  Step step(primary.broker().context(), now, primary.effects());
  revoke_logins(step, std::move(*removed_), discards_queues_,
                [reply = reply_](RevocationCounts counts) { reply(counts); });
}

std::vector<std::string> LoginReview::wait(const asio::io_context& core) const {
  const Result<RevocationCounts> counts = reply_.wait(core);
  if (!counts) return {"the check of the connected clients has not finished"};
  std::vector<std::string> lines;
  const auto add = [&lines](const char* label, std::size_t count) {
    if (count > 0) lines.push_back(fmt::format("{}: {}", label, count));
  };
  add("clients with a revoked login disconnected", counts->disconnected);
  add("clients with a revoked login kept by auth.keep_connections", counts->kept);
  add("sessions of removed users ended", counts->sessions);
  add("sessions of removed users kept for their messages (see 'sessions delete')",
      counts->kept_sessions);
  return lines;
}

}  // namespace tandemq
