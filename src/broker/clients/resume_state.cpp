#include "broker/clients/resume_state.hpp"

#include "broker/bridging/site.hpp"
#include "broker/clients/login_notes.hpp"
#include "broker/clients/will.hpp"
#include "broker/messages/retain.hpp"
#include "broker/messages/sink_position.hpp"
#include "broker/messages/subscribe.hpp"
#include "broker/sparkplug/sparkplug.hpp"
#include "broker/sparkplug/sparkplug_takeover.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace tandemq {
namespace {

constexpr std::size_t kPage = 2'048;

void note_invalid_data(Step& step, std::string_view subject, std::string_view detail) {
  step.record_problem({ProblemKind::invalid_data, subject, {}, detail});
}

void remove_overlong_filters(Step& step, const Session& session) {
  if (session.filter_bytes <= UINT16_MAX) return;
  for (auto next = session.filters.begin(); next != session.filters.end();) {
    const std::string& filter = *next++;
    if (filter.size() <= UINT16_MAX) continue;
    note_invalid_data(step, session.client_id, "a subscription of more than 65,535 bytes");
    step.apply(Unsubscribed{session.id, filter});
  }
}

void remove_reserved(Step& step, const Message& retained) {
  note_invalid_data(step, retained.topic, "a retained message with this reserved topic");
  step.note_drop(DropReason::reserved_topic, 1, retained.client_id(), retained.topic);
  step.apply(RetainedCleared{retained.topic});
}

void resume_session(Step& step, SessionId id) {
  const Session* session = step.state.session(id);
  if (session == nullptr || step.connection_of(session->client_id) != nullptr) return;
  remove_overlong_filters(step, *session);
  expand_stored_queues(step, id);
  if (session->connected()) {
    step.record_event(HistoryKind::suspended, id, mqtt::ReasonCode::server_shutting_down,
                      "the broker stopped");
    step.apply(SessionSuspended{id, session->expiry_s, step.now});
  }
  step.watch(step.state.session(id)->expires_at(), {Due::Kind::session, index(id), {}});
  step.context.telemetry.queue_levels.note(*session, queue_limits(step.context, *session), 0);
}

void resume_will(Step& step, const std::string& client_id) {
  const auto found = step.state.wills().find(client_id);
  if (found == step.state.wills().end() || step.connection_of(client_id) != nullptr) return;
  const StoredWill& stored = found->second;
  // A session that was not persistent has ended with the process, and its Will Delay with it.
  const bool has_session = step.state.find_session(client_id) != nullptr;
  const Instant delayed = has_session ? step.now + Seconds(stored.will.delay_s) : step.now;
  schedule_will(step, client_id,
                std::max(stored.at.is_never() ? delayed : stored.at,
                         step.context.deadlines.wills_wait_until));
}

// The next three functions each do as much work as the budget allows.
void resume_wills(Step& step, StateResumption& resumption, std::size_t& budget) {
  std::vector<std::string> clients;
  auto will = step.state.wills().lower_bound(resumption.will_from);
  for (; will != step.state.wills().end() && budget > 0; ++will, --budget)
    clients.push_back(will->first);
  resumption.wills_done = will == step.state.wills().end();
  if (!resumption.wills_done) resumption.will_from = will->first;
  // The grace period restarts with each page, so that many wills do not fall due at once.
  if (!clients.empty())
    step.context.deadlines.wills_wait_until = step.now + step.context.policy.config.mqtt.will_grace;
  for (const std::string& client_id : clients)
    step.run_or_defer([client_id](Step& later) { resume_will(later, client_id); });
}

void resume_sessions(Step& step, StateResumption& resumption, std::size_t& budget) {
  const std::size_t end = std::min(resumption.session + budget, step.state.session_slots());
  budget -= end - resumption.session;
  for (; resumption.session < end; ++resumption.session)
    resume_session(step, static_cast<SessionId>(resumption.session));
}

void resume_retained(Step& step, StateResumption& resumption, std::size_t budget) {
  std::vector<TopicTree::Found> page;
  step.state.retained_topics().walk(resumption.retained, budget, page);
  for (const TopicTree::Found& found : page) {
    const Message& message = *step.state.retained(found.value);
    note_sparkplug_retained(step, message);
    if (is_reserved(found.topic) && birth_of_certificate(found.topic).empty() &&
        !is_sink_position(message)) {
      remove_reserved(step, message);
    } else {
      watch_retained(step, message);
    }
  }
}

}  // namespace

void resume_state(Step& step) {
  // Retained messages need the name before any bridge connects.
  if (step.state.site()) name_site(step, {});
  step.context.logins.has_topic_rules = !step.state.entry_group(EntryGroup::login_notes).empty();
  sweep_login_notes(step);
  resume_sparkplug(step);
  begin_waiting_wills(step);
  step.context.ongoing.resumption.emplace();
  step.context.ongoing.resumption->session = 1;
  resume_page(step);
}

void resume_page(Step& step) {
  StateResumption& resumption = *step.context.ongoing.resumption;
  std::size_t budget = kPage;
  if (!resumption.wills_done) resume_wills(step, resumption, budget);
  if (resumption.wills_done) resume_sessions(step, resumption, budget);
  if (budget > 0) resume_retained(step, resumption, budget);
  if (resumption.retained.done) return step.context.ongoing.resumption.reset();
  step.context.deadlines.timers.set(step.now + 1ms, {Due::Kind::resumption, 0, {}});
}

void resume_client(Step& step, std::string_view client_id) {
  if (!step.context.ongoing.resumption) return;
  resume_will(step, std::string(client_id));
  const Session* session = step.state.find_session(client_id);
  if (session != nullptr) resume_session(step, session->id);
}

}  // namespace tandemq
