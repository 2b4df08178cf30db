#include "broker/messages/fetch.hpp"

#include "broker/messages/deliver.hpp"
#include "broker/messages/retain.hpp"
#include "config/buffer_sizes.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kAhead = 64;                // Deliveries that should be in memory.
constexpr std::size_t kScannedMax = 256;          // The deliveries scanned for one request.
constexpr std::uint64_t kRequestBytes = 512'000;  // The size of one connection's request.
constexpr Milliseconds kFetchRetryMin = 100ms;
constexpr Milliseconds kFetchRetryMax = 2s;

std::uint64_t bodies_bytes_max(const Step& step) {
  return buffer_sizes(step.context.policy.config.memory).bodies_bytes;
}

// Returns whether the next request of the connection could include one of these messages.
bool needs_any(const Outgoing& outgoing, std::size_t next, const std::set<MessageId>& ids) {
  const std::size_t end = std::min(next + kScannedMax, outgoing.size());
  for (std::size_t i = next; i < end; ++i)
    if (outgoing[i].on_disk() && ids.contains(outgoing[i].message_id())) return true;
  return false;
}

// Schedules a retry if the connection needs one of the failed messages, and returns whether it
// does.
bool back_off(Step& step, const Connection& connection, MessageId shared,
              const std::set<MessageId>& failed) {
  if (failed.empty() || connection.phase != ConnectionPhase::ready) return false;
  const Outgoing& outgoing = step.state.session(connection.session)->outgoing;
  const bool awaits_shared = failed.contains(shared);
  if (!awaits_shared && !needs_any(outgoing, connection.resent, failed)) return false;
  OngoingWork::FetchRetry& retry = step.context.ongoing.fetch_retry;
  if (retry.connections.empty()) {
    const bool failed_recently = step.now <= retry.at + kFetchRetryMax;
    retry.delay =
        std::clamp(failed_recently ? 2 * retry.delay : 0ms, kFetchRetryMin, kFetchRetryMax);
    retry.at = step.now + retry.delay;
  }
  retry.connections.push_back(connection.id);
  const std::string waiting =
      std::to_string(awaits_shared ? 1 : outgoing.size() - connection.resent);
  step.record_problem({ProblemKind::unreadable_message, connection.client_id, {}, waiting});
  return true;
}

// Requests bodies from index `next` on. With `shared`, only those of that delivery's group.
void request_bodies(Step& step, Connection& connection, const Outgoing& outgoing, std::size_t next,
                    std::uint64_t bytes_max, const Delivery* shared) {
  std::uint64_t bytes = 0;
  const std::size_t end = std::min(next + kScannedMax, outgoing.size());
  for (std::size_t i = next; i < end && bytes < bytes_max; ++i) {
    const Delivery delivery = outgoing[i];
    if (!delivery.on_disk() || (shared != nullptr && delivery.share != shared->share)) continue;
    step.effects.body_requests.push_back(delivery.message_id());
    bytes += delivery.size();
  }
  if (bytes == 0) return;
  connection.fetching = true;
  step.context.ongoing.fetching.push_back(
      {connection.id, step.context.ongoing.next_fetch,
       shared != nullptr ? shared->message_id() : MessageId::none});
}

}  // namespace

void fetch_ahead(Step& step, Connection& connection, bool window_has_room) {
  const Outgoing& outgoing = step.state.session(connection.session)->outgoing;
  const std::size_t next = connection.resent;
  if (connection.fetching || next >= outgoing.size()) return;
  const bool here = !outgoing[next].on_disk();
  if (here && !outgoing[std::min(next + kAhead, outgoing.size() - 1)].on_disk()) return;
  // Bodies that must leave memory again before they are sent would be requested without end.
  const std::uint64_t in_memory = step.state.body_bytes() + kRequestBytes;
  if (!window_has_room && in_memory > bodies_bytes_max(step)) return;
  request_bodies(step, connection, outgoing, next, kRequestBytes, nullptr);
}

void fetch_shared(Step& step, Connection& connection, const Outgoing& holder, const Delivery& first,
                  std::size_t holder_count) {
  const std::uint64_t part = bodies_bytes_max(step) / (4 * holder_count);
  request_bodies(step, connection, holder, holder.first_from(first.sequence),
                 std::clamp<std::uint64_t>(part, 1, kRequestBytes), &first);
}

void receive_bodies(Step& step, std::uint64_t request, const std::vector<MessageRef>& bodies,
                    const std::vector<MessageId>& failed) {
  for (const MessageRef& body : bodies) step.context.state.restore_body(body);
  const std::set<MessageId> failed_ids(failed.begin(), failed.end());
  std::vector<OngoingWork::Fetch> completed;
  std::erase_if(step.context.ongoing.fetching, [&](const OngoingWork::Fetch& fetch) {
    if (step.context.clients.connections.find(fetch.connection) == nullptr) return true;
    if (fetch.request != request) return false;
    completed.push_back(fetch);
    return true;
  });
  for (const OngoingWork::Fetch& fetch : completed) {
    Connection* connection = step.context.clients.connections.find(fetch.connection);
    connection->fetching = back_off(step, *connection, fetch.shared, failed_ids);
    pump(step, *connection);
    continue_retained(step, *connection);
  }
  step.context.state.keep_bodies_within(bodies_bytes_max(step));
}

void retry_fetches(Step& step) {
  if (step.now < next_fetch_retry(step.context)) return;
  OngoingWork& ongoing = step.context.ongoing;
  for (const ConnectionId id : std::exchange(ongoing.fetch_retry.connections, {})) {
    Connection* connection = step.context.clients.connections.find(id);
    if (connection == nullptr) continue;
    connection->fetching = false;
    send_in_next_tick(step.context, *connection);  // That makes the request.
  }
}

Instant next_fetch_retry(const BrokerContext& context) {
  const OngoingWork::FetchRetry& retry = context.ongoing.fetch_retry;
  return retry.connections.empty() ? Instant::never() : retry.at;
}

}  // namespace tandemq
