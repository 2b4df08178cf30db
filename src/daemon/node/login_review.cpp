#include "daemon/node/login_review.hpp"

#include "base/fmt.hpp"

namespace tandemq {
namespace {

std::vector<std::string> revocation_lines(const RevocationCounts& counts) {
  std::vector<std::string> lines;
  const auto add = [&lines](const char* label, std::size_t count) {
    if (count > 0) lines.push_back(fmt::format("{}: {}", label, count));
  };
  add("clients with a revoked login disconnected", counts.disconnected);
  add("clients with a revoked login kept by auth.keep_connections", counts.kept);
  add("sessions of removed users ended", counts.sessions);
  add("sessions of removed users kept (see 'sessions delete')", counts.kept_sessions);
  return lines;
}

}  // namespace

LoginReview::LoginReview(const ConfigProposal* proposal) {
  if (proposal == nullptr) return;
  *removed_ = proposal->removed_users;
  discards_queues_ = proposal->discards_queues;
  keeps_passwords_ = removed_->empty() && proposal->changed_users.empty();
}

void LoginReview::start(Primary& primary, Instant now, bool only_users) const {
  if (only_users && keeps_passwords_) return skip();
  Step step(primary.broker().context(), now, primary.effects());
  if (!removed_->empty())
    step.apply(begin_removal(step.state.config(), *removed_, discards_queues_));
  revoke_logins(step, [reply = reply_](RevocationCounts counts) { reply(counts); });
}

std::vector<std::string> LoginReview::wait(const asio::io_context& core) const {
  const Result<RevocationCounts> counts = reply_.wait(core);
  if (!counts) return {"the check of the connected clients has not finished"};
  return revocation_lines(*counts);
}

void finish_open_removal(BrokerContext& context, Logger& log) {
  if (!has_open_removal(context.state)) return;
  context.ongoing.deferred.emplace_back([&log](Step& step) {
    revoke_logins(step, [&log](RevocationCounts counts) {
      for (const std::string& line : revocation_lines(counts)) log.info("start: {}", line);
    });
  });
}

}  // namespace tandemq
