#include "broker/diagnostics/devices.hpp"

#include "base/excerpt.hpp"
#include "broker/telemetry/client_events.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace tandemq {
namespace {

std::optional<DeviceReport> report_device(const BrokerContext& context, std::string client_id,
                                          const LastVisit* visit) {
  if (client_id.empty() || client_id.starts_with(kBridgePrefix)) return std::nullopt;
  const Session* const session = context.state.find_session(client_id);
  const Connection* const connection =
      session == nullptr ? nullptr : context.clients.connections.of(session->id);
  if (connection != nullptr && connection->origin->admin) return std::nullopt;
  DeviceReport device;
  device.client_id = std::move(client_id);
  if (connection != nullptr) {
    device.connected = true;
    device.address = connection->origin->address;
    device.since = connection->origin->opened_at;
    device.last_seen = std::max(connection->received_at, device.since);
  } else if (visit != nullptr) {
    device.address = visit->address;
    device.since = visit->left_at;
    device.last_seen = visit->seen_at;
    device.reason = visit->reason;
    // A broker that fails cannot record the end of its connections.
    if (device.reason.empty() && visit->seen_at < context.telemetry.started_at)
      device.reason = "The broker restarted or failed over";
  }
  if (session == nullptr) return device;
  device.user_name = session->user_name;
  device.persistent = session->persistent;
  device.queued_count = session->outgoing.queued_count();
  device.subscriptions = session->filters.size();
  if (connection == nullptr && !session->connected()) device.since = session->suspended_at;
  if (device.last_seen.is_never()) device.last_seen = device.since;
  return device;
}

}  // namespace

LastVisits last_visits(std::vector<timeline::Entry> entries) {
  for (timeline::Entry& entry : entries) entry.last = std::max(entry.at, entry.last);
  std::stable_sort(entries.begin(), entries.end(), [](const auto& a, const auto& b) {
    return std::pair(a.last, a.kind) < std::pair(b.last, b.kind);
  });
  LastVisits visits;
  for (const timeline::Entry& entry : entries) {
    if (entry.subject.empty()) continue;
    LastVisit& visit = visits[entry.subject];
    visit.seen_at = entry.last;
    const bool is_refused = entry.kind == timeline::Kind::refused;
    // Anybody can be refused under a device's client id.
    if (const auto details = visit_details(entry);
        details && (!is_refused || visit.address.empty()))
      visit.address = details->address;
    if (is_refused) {
      visit.reason = "It was refused: " + entry.text;
    } else if (entry.kind == timeline::Kind::connected || entry.code == "session_taken_over") {
      visit.left_at = Instant::never();
      visit.reason.clear();
    } else {
      visit.left_at = entry.last;
      visit.reason = entry.text;
    }
  }
  return visits;
}

std::vector<DeviceReport> list_devices(const BrokerContext& context, LastVisits& visits,
                                       DeviceCursor& cursor) {
  std::vector<DeviceReport> devices;
  const auto add = [&](std::string client_id, const LastVisit* visit) {
    if (auto device = report_device(context, std::move(client_id), visit))
      devices.push_back(std::move(*device));
  };
  if (!cursor.sessions.done) {
    for (SessionReport& one : list_sessions(context, cursor.sessions)) {
      const auto found = visits.find(excerpt(one.client_id));
      LastVisit* const visit = found == visits.end() ? nullptr : &found->second;
      const bool is_repeat = visit != nullptr && std::exchange(visit->is_listed, true);
      // Several long ids can have the same excerpt.
      if (!is_repeat || one.client_id.size() > kExcerptMax) add(std::move(one.client_id), visit);
    }
    return devices;
  }
  auto next = visits.upper_bound(cursor.last_visitor);
  for (std::size_t count = 0; next != visits.end() && count < kPageRows; ++next, ++count) {
    cursor.last_visitor = next->first;
    if (!next->second.is_listed) add(next->first, &next->second);
  }
  cursor.done = next == visits.end();
  return devices;
}

}  // namespace tandemq
