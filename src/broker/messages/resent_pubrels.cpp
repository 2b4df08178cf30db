#include "broker/messages/resent_pubrels.hpp"

#include "base/text.hpp"
#include "broker/messages/deliver.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace tandemq {
namespace {

constexpr Seconds kPubcompOverdue = 10s;

// Returns the number of open PUBRELs up to which none is given up.
std::size_t kept_pubrels_max(const Connection& connection) {
  return std::max<std::size_t>(inflight_max(connection), 1'000);
}

// Returns the number of PUBRELs that need no place in the window. Each reconnect can add a window
// of them to the kept ones. Together with the largest window, they must leave packet ids free.
std::size_t exempt_pubrels_max(const Connection& connection) {
  return std::min<std::size_t>(2 * kept_pubrels_max(connection), 20'000);
}

void recount_window(Connection& connection) {
  const std::size_t exempt =
      std::min(connection.extras().pubrels.packet_ids.size(), exempt_pubrels_max(connection));
  connection.outstanding = static_cast<std::uint16_t>(connection.resent - exempt);
}

}  // namespace

bool has_room_for_pubrel(const Connection& connection) {
  return !connection.origin->bridge &&
         connection.extras().pubrels.packet_ids.size() < exempt_pubrels_max(connection);
}

void resend_pubrel(Step& step, Connection& connection, std::uint16_t packet_id) {
  // The link of a bridge awaits each response of the remote broker, and has its own timeout.
  if (!connection.origin->bridge) {
    ResentPubrels& pubrels = connection.mutable_extras().pubrels;
    pubrels.packet_ids.push_back(packet_id);
    pubrels.report_at = step.now + kPubcompOverdue;
  }
  ++connection.resent;
  recount_window(connection);
  step.record_event(HistoryKind::pubrel_out, connection.session, {}, packet_id, MessageId::none);
  step.send(connection, mqtt::Ack{mqtt::PacketType::pubrel, packet_id, {}, {}});
}

void uncount_delivery(Connection& connection, std::uint16_t packet_id) {
  std::vector<std::uint16_t>& ids = connection.mutable_extras().pubrels.packet_ids;
  if (const auto found = std::ranges::find(ids, packet_id); found != ids.end()) ids.erase(found);
  --connection.resent;
  recount_window(connection);
}

void trim_resent_pubrels(Step& step, Connection& connection, std::uint64_t sequence) {
  const std::vector<std::uint16_t>& ids = connection.extras().pubrels.packet_ids;
  if (ids.size() <= kept_pubrels_max(connection)) return;
  const std::uint16_t packet_id = ids.front();
  const Outgoing& outgoing = step.state.session(connection.session)->outgoing;
  const auto oldest = outgoing.find_inflight(packet_id);
  if (!oldest || outgoing[*oldest].sequence > sequence) return;
  uncount_delivery(connection, packet_id);
  step.apply(Acknowledged{connection.session, packet_id});
  pump(step, connection);
}

void note_ignored_pubrels(BrokerContext& context, Connection& connection, Instant now) {
  if (!has_resent_pubrels(connection)) return;
  ResentPubrels& pubrels = connection.mutable_extras().pubrels;
  if (now < pubrels.report_at) return;
  const bool blocks = pubrels.packet_ids.size() > exempt_pubrels_max(connection);
  if (!blocks) pubrels.report_at = Instant::never();
  const std::string count = plural(pubrels.packet_ids.size(), "PUBREL packet");
  context.telemetry.notes.problems.record(
      {ProblemKind::pubrel_ignored, connection.client_id, connection.origin->address, count,
       blocks ? "So many hold up new messages" : "This does not hold up new messages"},
      now);
}

}  // namespace tandemq
