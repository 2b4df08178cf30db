#include "broker/diagnostics/traffic.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace tandemq {

std::vector<TrafficReport> list_traffic(const BrokerContext& context, SessionCursor& cursor) {
  constexpr std::size_t kCopyCost = kPageVisits / kPageRows;  // The cost of a row, in visits.
  std::vector<TrafficReport> reports;
  const std::size_t end = context.state.session_slots();
  for (std::size_t visits = 0; visits < kPageVisits && cursor.next < end; ++visits) {
    const auto id = static_cast<SessionId>(cursor.next++);
    const Connection* connection = context.clients.connections.of(id);
    if (connection == nullptr || connection->origin->admin) continue;
    visits += page_weight(kCopyCost * connection->client_id.size()) - 1;
    reports.push_back({connection->client_id, connection->origin->address,
                       connection->origin->opened_at, connection->received_count,
                       connection->sent_count, connection->received_bytes + connection->sent_bytes,
                       connection->extras().received_qos2});
  }
  cursor.done = cursor.next >= end;
  return reports;
}

std::vector<TrafficReport> list_topic_traffic(const BrokerContext& context, SessionCursor& cursor) {
  const TopicMeter& meter = context.telemetry.topic_meter;
  std::vector<TrafficReport> reports;
  const std::size_t end = std::min(meter.nodes().size(), cursor.next + kPageRows);
  for (; cursor.next < end; ++cursor.next) {
    const TopicMeter::Node& node = meter.nodes()[cursor.next];
    if (node.at == Instant()) continue;
    reports.push_back({std::string(cursor.next == 0 ? "(others)" : meter.name_of(node)),
                       {},
                       {},
                       node.messages,
                       node.deliveries,
                       node.bytes,
                       0});
  }
  cursor.done = cursor.next >= meter.nodes().size();
  return reports;
}

std::vector<TrafficRate> rates_of(const std::vector<TrafficReport>& before,
                                  const std::vector<TrafficReport>& after, Milliseconds elapsed) {
  std::unordered_map<std::string_view, const TrafficReport*> known;
  for (const TrafficReport& one : before) known.emplace(one.name, &one);
  const double seconds = to_seconds(std::max(elapsed, 1ms));
  std::vector<TrafficRate> rates;
  double all = 0;
  for (const TrafficReport& one : after) {
    const auto found = known.find(one.name);
    // A client that has connected again is counted from zero.
    const bool same = found != known.end() && found->second->since == one.since;
    const TrafficReport was = same ? *found->second : TrafficReport{};
    const auto rate = [seconds](std::uint64_t is, std::uint64_t earlier) {
      return static_cast<double>(is - std::min(is, earlier)) / seconds;  // A count may wrap.
    };
    TrafficRate next{one.name,
                     one.address,
                     rate(one.messages_in, was.messages_in),
                     rate(one.messages_out, was.messages_out),
                     rate(one.bytes, was.bytes),
                     rate(one.qos2, was.qos2),
                     0};
    all += next.in_s + next.out_s;
    if (next.in_s + next.out_s > 0) rates.push_back(std::move(next));
  }
  for (TrafficRate& one : rates) one.share = (one.in_s + one.out_s) / all;
  std::sort(rates.begin(), rates.end(),
            [](const TrafficRate& a, const TrafficRate& b) { return a.share > b.share; });
  return rates;
}

}  // namespace tandemq
