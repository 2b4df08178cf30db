#include "broker/bridging/demand.hpp"

#include "broker/operate.hpp"
#include "mqtt/topic/name.hpp"
#include "mqtt/via.hpp"

namespace tandemq {
namespace {

bool is_demand(const State& state, const Session& session, const std::string& filter) {
  return !session.client_id.starts_with(kBridgePrefix) &&
         state.subscriptions().find(filter, session.id)->identifier != mqtt::kDemandIdentifier;
}

}  // namespace

void note_demand(const Step& step, SessionId session, const std::string& filter) {
  const auto& demanded = step.context.sites.demanded;
  if (demanded && is_demand(step.state, *step.state.session(session), filter)) demanded(filter);
}

std::vector<std::string> scan_demand(const State& state, DemandCursor& cursor) {
  std::vector<std::string> filters;
  for (std::size_t i = 0; i < kOperatePage && cursor.session < state.session_slots(); ++i) {
    const Session* const session = state.session(static_cast<SessionId>(cursor.session));
    if (session == nullptr || session->filters.empty() ||
        *session->filters.rbegin() <= cursor.filter) {
      cursor = {cursor.session + 1, ""};
      continue;
    }
    cursor.filter = *session->filters.upper_bound(cursor.filter);
    if (is_demand(state, *session, cursor.filter)) filters.push_back(cursor.filter);
  }
  cursor.done = cursor.session >= state.session_slots();
  return filters;
}

}  // namespace tandemq
