#include "broker/clients/login_notes.hpp"

#include "access/digest.hpp"
#include "base/wire.hpp"
#include "broker/step.hpp"
#include "mqtt/topic/name.hpp"

namespace tandemq {
namespace {

std::string_view login_note_of(const State& state, std::string_view client_id) {
  const ConfigEntries& notes = state.entry_group(EntryGroup::login_notes);
  if (notes.empty()) return {};
  const ConfigPut* const note =
      notes.find(client_note_key(EntryGroup::login_notes, sha256(client_id)));
  return note == nullptr ? std::string_view() : note->value;
}

bool needs_login_note(const State& state, std::string_view client_id) {
  const Session* const session = state.find_session(client_id);
  return (session != nullptr && session->persistent) || state.wills().contains(client_id);
}

}  // namespace

void update_login_note(Step& step, const Connection& connection) {
  const std::string& rules = connection.login_details().topic_rules;
  std::string note;
  if (!rules.empty() && needs_login_note(step.state, connection.client_id)) {
    Writer writer(note);
    writer.varint_bytes(connection.client_id);
    writer.varint_bytes(connection.user_name);
    writer.u64(static_cast<std::uint64_t>(step.state.session(connection.session)->opened_at.ms));
    writer.bytes(rules);
  }
  if (note != login_note_of(step.state, connection.client_id))
    step.apply(
        ConfigPut{client_note_key(EntryGroup::login_notes, sha256(connection.client_id)), note});
}

void release_login_note(Step& step, std::string_view client_id) {
  if (!login_note_of(step.state, client_id).empty() && !needs_login_note(step.state, client_id))
    step.apply(ConfigPut{client_note_key(EntryGroup::login_notes, sha256(client_id)), {}});
}

void sweep_login_notes(Step& step, std::string after) {
  const ConfigEntries& notes = step.state.entry_group(EntryGroup::login_notes);
  while (const ConfigPut* const note = notes.next_after(after)) {
    after = note->key;
    if (!needs_login_note(step.state, Reader(note->value).varint_bytes()))
      step.apply(ConfigPut{after, {}});
    if (step.must_yield())
      return step.run_or_defer([after](Step& later) { sweep_login_notes(later, after); });
  }
}

PrincipalView offline_identity(const State& state, std::string_view client_id,
                               std::string_view user) {
  PrincipalView client{client_id, user, {}, client_id.starts_with(kBridgePrefix)};
  Reader note(login_note_of(state, client_id));
  if (note.done() || note.varint_bytes() != client_id || note.varint_bytes() != user) return client;
  const Instant opened_at{static_cast<std::int64_t>(note.u64())};
  const Session* const session = state.find_session(client_id);
  if (session == nullptr || session->opened_at == opened_at) client.topic_rules = note.remaining();
  return client;
}

bool may_publish_will(const BrokerContext& context, const WillSet& will) {
  PrincipalView author = offline_identity(context.state, will.client_id, will.user_name);
  author.variants = packet_variant(will.message->qos, will.message->retain);
  return context.policy.access->may_while_offline(author, Action::publish, will.message->topic);
}

}  // namespace tandemq
