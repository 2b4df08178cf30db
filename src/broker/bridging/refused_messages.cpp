#include "broker/bridging/refused_messages.hpp"

#include "base/fmt.hpp"
#include "broker/messages/deliver.hpp"
#include "broker/messages/queue_room.hpp"
#include "broker/operate.hpp"
#include "broker/telemetry/queue_levels.hpp"

namespace tandemq {
namespace {

constexpr std::size_t kDisplacedMax = 16;  // Old messages that one new message may displace.

void queue(Step& step, const Session& session, const Delivery& delivery) {
  Queued queued;
  queued.session = session.id;
  queued.sequence = session.outgoing.next_sequence();
  queued.message = delivery.message_id();
  queued.qos = delivery.qos;
  queued.retain = delivery.retain;
  step.apply(queued);
}

}  // namespace

std::string refused_session_of(std::string_view bridge) {
  return std::string(bridge) + "/refused";
}

void keep_refused(Step& step, const Session& bridge, const Delivery& delivery,
                  std::string_view cause) {
  if (delivery.message_id() == MessageId::none) return;  // PUBREC has released the body.
  const std::string topic = delivery.message() ? delivery.message()->topic : "";
  step.record_problem({ProblemKind::not_bridged, bridge.client_id, {}, cause, topic});
  const std::string client_id = refused_session_of(bridge.client_id);
  if (step.state.find_session(client_id) == nullptr) prepare_session(step, client_id, {});
  const Session& kept = *step.state.find_session(client_id);
  const QueueLimits limits = queue_limits(step.context, bridge);
  const auto has_room = [&] {
    return kept.outgoing.size() < limits.messages &&
           kept.outgoing.queued_bytes() + delivery.size() <= limits.bytes;
  };
  for (std::size_t i = 0; i < kDisplacedMax && kept.outgoing.size() > 0 && !has_room(); ++i)
    discard(step, kept, kept.outgoing[0], DropReason::not_bridged);
  if (!has_room()) return step.drop(DropReason::not_bridged, client_id, delivery.message());
  queue(step, kept, delivery);
}

void note_not_carried(Step& step, const std::string& bridge, const std::string& topic,
                      std::string_view cause, std::uint32_t count) {
  step.note_drop(DropReason::not_bridged, count, bridge, topic);
  step.record_problem({ProblemKind::not_bridged, bridge, {}, cause, topic, count});
}

void report_refused(BrokerContext& context, const std::string& bridge, Instant now) {
  const Session* const kept = context.state.find_session(refused_session_of(bridge));
  if (kept == nullptr || kept->outgoing.size() == 0)
    return context.telemetry.notes.problems.resolve(ProblemKind::not_bridged,
                                                    refused_session_of(bridge));
  const MessageRef newest = kept->outgoing[kept->outgoing.size() - 1].message();
  const std::string topic = newest ? newest->topic : "(a topic on the disk)";
  const std::string cause =
      fmt::format("{} are kept until you send them again or delete them", kept->outgoing.size());
  context.telemetry.notes.problems.record(
      {ProblemKind::not_bridged, kept->client_id, {}, cause, topic}, now);
}

std::size_t count_refused(const State& state, const std::string& bridge) {
  const Session* const kept = state.find_session(refused_session_of(bridge));
  return kept == nullptr ? 0 : kept->outgoing.size();
}

std::size_t retry_refused(Step& step, const std::string& bridge) {
  const Session* const kept = step.state.find_session(refused_session_of(bridge));
  const Session* const session = step.state.find_session(bridge);
  if (kept == nullptr || session == nullptr) return 0;
  const QueueLimits limits = queue_limits(step.context, *session);
  const auto has_room = [&] {
    return 2 * session->outgoing.queued_count() < limits.messages &&
           2 * session->outgoing.queued_bytes() < limits.bytes;
  };
  std::size_t moved = 0;
  for (; moved < kOperatePage && kept->outgoing.size() > 0 && has_room(); ++moved) {
    const Delivery oldest = kept->outgoing[0];
    queue(step, *session, oldest);
    step.apply(Discarded{kept->id, oldest.sequence});
  }
  if (Connection* const connection = step.context.clients.connections.of(session->id))
    pump(step, *connection);
  return moved;
}

}  // namespace tandemq
