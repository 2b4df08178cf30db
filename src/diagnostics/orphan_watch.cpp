#include "diagnostics/orphan_watch.hpp"

#include "broker/clients/removed_users.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace tandemq {
namespace {

constexpr std::size_t kOrphanPage = 1'000;  // Sessions per poll.

// The password files also reveal removals that the log does not know, as after an import.
bool is_orphan(const BrokerContext& context, const Session* session) {
  if (session == nullptr || session->connected() || session->user_name.empty() ||
      session->outgoing.size() == 0)
    return false;
  return needs_listed_user(context.policy) ? !context.policy.access->lists_user(session->user_name)
                                           : has_outlived_user(context, *session);
}

}  // namespace

void OrphanWatch::poll(BrokerContext& context, Instant now) {
  constexpr ProblemKind kind = ProblemKind::orphaned_session;
  Problems& problems = context.telemetry.notes.problems;
  const std::vector<Problem> reported = problems.open(kind);
  for (const Problem& problem : reported)
    if (problem.subject.size() < Problems::kTextMax &&
        !is_orphan(context, context.state.find_session(problem.subject)))
      problems.resolve(kind, problem.subject);
  if (next_session_ >= context.state.session_slots()) next_session_ = 0;
  const std::size_t end = std::min(next_session_ + kOrphanPage, context.state.session_slots());
  for (std::size_t rows = reported.size(); next_session_ < end; ++next_session_) {
    const Session* const session = context.state.session(static_cast<SessionId>(next_session_));
    if (!is_orphan(context, session)) continue;
    // Further rows would push out open ones, which would then be logged again and again.
    if (!problems.is_open(kind, Problems::cut(session->client_id)) && ++rows > Problems::kRowsMax)
      continue;
    const std::string count = std::to_string(session->outgoing.size());
    problems.record({kind, session->client_id, {}, count, session->user_name, 0}, now);
  }
}

}  // namespace tandemq
