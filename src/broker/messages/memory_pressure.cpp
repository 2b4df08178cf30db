#include "broker/messages/memory_pressure.hpp"

#include "broker/step.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

// Percent of memory.max_bytes.
constexpr std::uint64_t kMeasureFrom = 70;
constexpr std::uint64_t kHoldFrom = 80;
constexpr std::uint64_t kHoldUntil = 75;
constexpr std::uint64_t kRefuseFrom = 90;
constexpr std::uint64_t kRefuseUntil = 85;
// The fraction of memory.max_bytes that is negligible in half a second: an hour at this rate is
// less than the gap between pausing publishers and refusing clients.
constexpr std::uint64_t kNegligible = 100'000;

}  // namespace

std::string_view name(Pressure pressure) {
  constexpr std::string_view kNames[] = {"none", "publishers", "connections"};
  return kNames[static_cast<std::size_t>(pressure)];
}

bool MemoryPressure::update(std::uint64_t resident_bytes, std::uint64_t max_bytes) {
  resident_bytes_ = resident_bytes;
  max_bytes_ = max_bytes;
  const auto above = [&](std::uint64_t percent) {
    return max_bytes > 0 && resident_bytes / percent >= max_bytes / 100;
  };
  const Pressure before = pressure_;
  const bool refuses = above(refuses_connections() ? kRefuseUntil : kRefuseFrom);
  const bool holds = above(holds_publishers() ? kHoldUntil : kHoldFrom);
  pressure_ = refuses ? Pressure::connections : holds ? Pressure::publishers : Pressure::none;
  measures_ = above(kMeasureFrom);
  return pressure_ != before;
}

std::vector<ConnectionId> heaviest(std::vector<PublisherLoad> publishers, std::uint64_t max_bytes) {
  std::uint64_t left = 0;
  for (const PublisherLoad& one : publishers) left += one.bytes;
  if (left < max_bytes / kNegligible) return {};
  left = (left + 1) / 2;
  std::sort(publishers.begin(), publishers.end(), [](const auto& a, const auto& b) {
    return a.bytes != b.bytes ? a.bytes > b.bytes : a.id < b.id;
  });
  std::vector<ConnectionId> chosen;
  for (const PublisherLoad& one : publishers) {
    if (left == 0 || one.bytes == 0) break;
    chosen.push_back(one.id);
    left -= std::min(left, one.bytes);
  }
  return chosen;
}

namespace {

std::vector<PublisherLoad> measure(BrokerContext& context) {
  std::vector<PublisherLoad> publishers;
  context.clients.connections.for_each([&](Connection& one) {
    const auto received = static_cast<std::uint32_t>(one.received_bytes);
    const std::uint32_t bytes = received - std::exchange(one.measured_bytes, received);
    if (one.phase == ConnectionPhase::ready && !one.held && bytes > 0)
      publishers.push_back({one.id, bytes});
  });
  return publishers;
}

void release_all(Step& step) {
  for (const ConnectionId id : std::exchange(step.context.backpressure.held, {})) {
    Connection& connection = *step.context.clients.connections.find(id);
    connection.held = false;
    if (connection.phase != ConnectionPhase::ready) continue;
    connection.received_at = step.now;  // The broker did not read from it meanwhile.
    if (!connection.read_paused) step.send(connection, ReadFrom{true});
  }
}

}  // namespace

bool apply_memory_pressure(Step& step, std::uint64_t resident_bytes, std::uint64_t max_bytes) {
  BrokerContext& context = step.context;
  const bool measured = context.backpressure.memory.measures();
  const bool changed = context.backpressure.memory.update(resident_bytes, max_bytes);
  if (!context.backpressure.memory.holds_publishers()) release_all(step);
  if (!context.backpressure.memory.measures()) return changed;
  const std::vector<PublisherLoad> publishers = measure(context);
  // The first measurement covers everything since the start, so it blames no client.
  if (!measured || !context.backpressure.memory.holds_publishers()) return changed;
  for (const ConnectionId id : heaviest(publishers, max_bytes)) {
    Connection& connection = *context.clients.connections.find(id);
    connection.held = true;
    context.backpressure.held.push_back(id);
    context.telemetry.limit_hits.add(Limit::memory_publishers, connection.client_id);
    if (!connection.read_paused) step.send(connection, ReadFrom{false});
  }
  return changed;
}

}  // namespace tandemq
