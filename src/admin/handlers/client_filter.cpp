#include "admin/handlers/client_filter.hpp"

#include "base/excerpt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"
#include "broker/diagnostics/problem_watch.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace tandemq {
namespace {

bool is_at(std::string_view address, const ClientFilter& filter) {
  const std::string_view host = host_of(address);
  if (!filter.network) return host.starts_with(filter.address);
  const auto parsed = parse_ip_address(host);
  return parsed && filter.network->contains(*parsed);
}

bool subscribes(const BrokerContext& context, const std::string& client_id,
                std::string_view topic) {
  const Session* session = context.state.find_session(client_id);
  return session != nullptr && subscribes_to(*session, topic);
}

}  // namespace

Result<ClientFilter> ClientFilter::from(const Json& arguments) {
  ClientFilter filter;
  filter.user = arguments.value("user", std::string());
  filter.address = arguments.value("address", std::string());
  filter.topic = arguments.value("topic", std::string());
  filter.without_will = arguments.value("without_will", false);
  if (!filter.topic.empty() && !is_valid_name(filter.topic))
    return failure("'{}' is not a topic name.", filter.topic);
  const std::string& address = filter.address;
  if (!address.empty() && address != "unix" && !address.ends_with('.') && !address.ends_with(':')) {
    const auto network = parse_ip_network(address);
    if (!network) return failure(network.error().text + ".");
    filter.network = *network;
  }
  if (!arguments.contains("idle")) return filter;
  const TRY(idle, parse_age(arguments.value("idle", std::string())));
  filter.idle = *idle;
  return filter;
}

bool ClientFilter::accepts(const BrokerContext& context, const ClientReport& client,
                           Instant now) const {
  return (user.empty() || client.user_name == user) &&
         (address.empty() || is_at(client.address, *this)) &&
         (!without_will || client.will_topic.empty()) &&
         // A busy client has sent something after `now`, which is when the list was begun.
         std::max(0ms, now - client.received_at) >= idle &&
         (topic.empty() || subscribes(context, client.client_id, topic));
}

bool ClientFilter::accepts(const BrokerContext& context, const SessionReport& session,
                           Instant now) const {
  if (const auto client = inspect_client(context, session.client_id))
    return accepts(context, *client, now);
  ClientReport away;
  away.client_id = session.client_id;
  away.user_name = session.user_name;
  away.received_at = std::min(session.suspended_at, now);
  if (visits) {
    const auto visit = visits->find(excerpt(session.client_id));
    if (visit != visits->end()) away.address = visit->second.address;
  }
  return accepts(context, away, now);
}

void TopRows::add(Json row) {
  constexpr std::size_t kSpare = 1'000;
  KeyedRow& added = rows_.emplace_back();
  const Json value = row.value(column_, Json());
  if (value.is_string()) added.name = to_lower(value.get<std::string>());
  if (value.is_number()) added.number = value.get<std::uint64_t>();
  added.has_column = !value.is_null();
  added.row = std::move(row);
  if (rows_.size() >= rows_max_ + kSpare) cut();
}

std::vector<Json> TopRows::take() {
  cut();
  std::vector<Json> rows;
  for (KeyedRow& kept : rows_) rows.push_back(std::move(kept.row));
  rows_.clear();
  return rows;
}

void TopRows::cut() {
  std::stable_sort(rows_.begin(), rows_.end(), [this](const KeyedRow& a, const KeyedRow& b) {
    if (a.has_column != b.has_column) return a.has_column;
    if (a.number != b.number) return is_reversed_ ? a.number < b.number : a.number > b.number;
    const int order = ::strverscmp(a.name.c_str(), b.name.c_str());
    return is_reversed_ ? order > 0 : order < 0;
  });
  if (rows_.size() > rows_max_) rows_.resize(rows_max_);
}

}  // namespace tandemq
