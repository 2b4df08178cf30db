#include "broker/telemetry/sys.hpp"

#include "base/fmt.hpp"
#include "base/version.hpp"
#include "broker/messages/deliver.hpp"
#include "broker/messages/route.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <numeric>
#include <utility>

namespace tandemq {
namespace {

using Form = SysTopic::Form;

template <class Counts>
std::uint64_t sum(const Counts& counts) {
  return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
}

// Most of these functions serve two topics, a total and its rate.
std::uint64_t connections(const BrokerContext& context) {
  return context.telemetry.counters.connections_accepted;
}
std::uint64_t sockets(const BrokerContext& context) {
  return context.telemetry.counters.connections_opened;
}
std::uint64_t bytes_received(const BrokerContext& context) {
  return context.telemetry.sys.traffic().bytes_received;
}
std::uint64_t bytes_sent(const BrokerContext& context) {
  return context.telemetry.sys.traffic().bytes_sent;
}
std::uint64_t packets_received(const BrokerContext& context) {
  return context.telemetry.counters.packets_received;
}
std::uint64_t packets_sent(const BrokerContext& context) {
  return context.telemetry.sys.traffic().packets_sent;
}
std::uint64_t publishes_received(const BrokerContext& context) {
  return sum(context.telemetry.counters.messages_received);
}
std::uint64_t publishes_sent(const BrokerContext& context) {
  return sum(context.telemetry.counters.messages_sent);
}
std::uint64_t publishes_dropped(const BrokerContext& context) {
  return context.telemetry.drops.total();
}
std::uint64_t clients(const BrokerContext& context) {
  return context.clients.admission.clients();
}
std::uint64_t clients_away(const BrokerContext& context) {
  return context.state.session_count() -
         std::min(context.state.session_count(), std::size_t{clients(context)});
}
std::uint64_t messages_stored(const BrokerContext& context) {
  return context.state.message_count();
}

constexpr SysTopic kSysTopics[] = {
    {"version", "`tandemq` and its version", "", Form::text},
    {"uptime", "how long this node has been serving, such as `3600 seconds`", "", Form::text},
    {"bytes/received", "bytes received from clients, in packets of any type", "", Form::number,
     bytes_received},
    {"bytes/sent", "bytes sent to clients", "", Form::number, bytes_sent},
    {"clients/connected", "connected clients", "connections", Form::number, clients},
    {"clients/disconnected", "sessions of offline clients", "", Form::number, clients_away},
    {"clients/total", "sessions of connected and offline clients", "sessions", Form::number,
     [](const BrokerContext& context) -> std::uint64_t { return context.state.session_count(); }},
    {"clients/maximum", "highest number of simultaneously connected clients", "", Form::number,
     [](const BrokerContext& context) -> std::uint64_t {
       return context.telemetry.sys.clients_max;
     }},
    {"clients/expired", "sessions that have expired", "sessions_expired_total", Form::number,
     [](const BrokerContext& context) { return context.telemetry.counters.sessions_expired; }},
    {"messages/received", "packets of any type from clients", "packets_received_total",
     Form::number, packets_received},
    {"messages/sent", "packets of any type to clients", "", Form::number, packets_sent},
    {"messages/stored", "the same as `store/messages/count`", "", Form::number, messages_stored},
    {"publish/messages/received", "PUBLISH packets from clients", "messages_received_total",
     Form::number, publishes_received},
    {"publish/messages/sent", "PUBLISH packets to clients", "messages_sent_total", Form::number,
     publishes_sent},
    {"publish/messages/dropped", "messages dropped instead of being delivered",
     "messages_dropped_total", Form::number, publishes_dropped},
    {"publish/bytes/received", "payload bytes of PUBLISH packets from clients",
     "received_bytes_total", Form::number,
     [](const BrokerContext& context) { return context.telemetry.counters.bytes_received; }},
    {"publish/bytes/sent", "payload bytes of PUBLISH packets to clients", "sent_bytes_total",
     Form::number,
     [](const BrokerContext& context) { return context.telemetry.counters.bytes_sent; }},
    {"retained messages/count", "retained messages", "retained_messages", Form::number,
     [](const BrokerContext& context) -> std::uint64_t {
       return context.state.retained_topics().size();
     }},
    {"store/messages/count", "retained and queued messages", "stored_messages", Form::number,
     messages_stored},
    {"store/messages/bytes", "memory used by these messages, excluding those that are only on disk",
     "", Form::number, [](const BrokerContext& context) { return context.state.body_bytes(); }},
    {"subscriptions/count", "subscriptions", "subscriptions", Form::number,
     [](const BrokerContext& context) -> std::uint64_t {
       return context.state.subscriptions().size();
     }},
    {"load/sockets", "new connections", "", Form::per_minute, sockets},
    {"load/connections", "accepted clients", "", Form::per_minute, connections},
    {"load/bytes/received", "`bytes/received`", "", Form::per_minute, bytes_received},
    {"load/bytes/sent", "`bytes/sent`", "", Form::per_minute, bytes_sent},
    {"load/messages/received", "`messages/received`", "", Form::per_minute, packets_received},
    {"load/messages/sent", "`messages/sent`", "", Form::per_minute, packets_sent},
    {"load/publish/received", "`publish/messages/received`", "", Form::per_minute,
     publishes_received},
    {"load/publish/sent", "`publish/messages/sent`", "", Form::per_minute, publishes_sent},
    {"load/publish/dropped", "`publish/messages/dropped`", "", Form::per_minute, publishes_dropped},
};

std::vector<std::pair<std::string, std::string>> values(const Step& step) {
  const BrokerContext& context = step.context;
  std::vector<std::pair<std::string, std::string>> values;
  for (std::size_t i = 0; i < std::size(kSysTopics); ++i) {
    const SysTopic& topic = kSysTopics[i];
    const std::string name = fmt::format("$SYS/broker/{}", topic.name);
    if (topic.form == Form::number) {
      values.emplace_back(name, std::to_string(topic.count(context)));
    } else if (topic.form == Form::per_minute) {
      const SysState::Load load = i < context.telemetry.sys.loads.size()
                                      ? context.telemetry.sys.loads[i]
                                      : SysState::Load{};
      for (std::size_t k = 0; k < SysState::kMinutes.size(); ++k)
        values.emplace_back(fmt::format("{}/{}min", name, SysState::kMinutes[k]),
                            fmt::format("{:.2f}", load.per_minute[k]));
    } else if (topic.name == "version") {
      values.emplace_back(name, fmt::format("tandemq {}", kVersion));
    } else {
      const Milliseconds uptime = step.now - context.telemetry.started_at;
      values.emplace_back(name, fmt::format("{} seconds", uptime / 1s));
    }
  }
  return values;
}

// Updates the exponential moving averages, which work like Mosquitto's and the Unix load average.
void measure(Step& step) {
  SysState& sys = step.context.telemetry.sys;
  sys.clients_max = std::max(sys.clients_max, step.context.clients.admission.clients());
  const Instant before = sys.loads_at.ms == 0 ? step.context.telemetry.started_at : sys.loads_at;
  const double minutes = to_seconds(step.now - before) / 60;
  if (minutes <= 0) return;
  sys.loads_at = step.now;
  sys.loads.resize(std::size(kSysTopics));
  for (std::size_t i = 0; i < std::size(kSysTopics); ++i) {
    if (kSysTopics[i].form != Form::per_minute) continue;
    SysState::Load& load = sys.loads[i];
    const std::uint64_t total = kSysTopics[i].count(step.context);
    const double now = static_cast<double>(total - std::min(total, load.before)) / minutes;
    load.before = total;
    for (std::size_t k = 0; k < SysState::kMinutes.size(); ++k)
      load.per_minute[k] =
          now + std::exp(-minutes / SysState::kMinutes[k]) * (load.per_minute[k] - now);
  }
}

Message message_of(const Step& step, const std::pair<std::string, std::string>& value) {
  Message message;
  message.topic = value.first;
  message.payload = value.second;
  message.published_at = step.now;
  return message;
}

}  // namespace

std::span<const SysTopic> sys_topics() {
  return kSysTopics;
}

void schedule_sys(Step& step) {
  const Seconds interval = step.context.policy.config.mqtt.sys_interval;
  if (interval > 0s) step.watch(step.now + interval, {Due::Kind::sys, 0, {}});
}

void publish_sys(Step& step) {
  if (step.context.policy.config.mqtt.sys_interval == 0s) return;  // A reload has switched it off.
  schedule_sys(step);
  measure(step);
  auto current = values(step);
  for (std::size_t i = 0; i < current.size(); ++i) {
    const auto& before = step.context.telemetry.sys.published;
    const bool same = i < before.size() && before[i].second == current[i].second;
    if (same) continue;
    step.run_or_defer([value = current[i]](Step& later) {
      Publication publication{std::make_shared<Message>(message_of(later, value))};
      route(later, publication);
    });
  }
  step.context.telemetry.sys.published = std::move(current);
}

void send_sys(Step& step, Connection& connection, std::string_view filter,
              const Subscription& subscription) {
  if (!filter.starts_with("$SYS") || step.context.policy.config.mqtt.sys_interval == 0s) return;
  for (const auto& value : values(step)) {
    if (!matches(filter, value.first) ||
        !step.context.policy.access->may_receive(connection.identity(), value.first))
      continue;
    assign(step, *step.state.session(connection.session),
           std::make_shared<const Message>(message_of(step, value)),
           {mqtt::QoS::at_most_once, true, 0, subscription_ids_of(subscription)});
  }
}

}  // namespace tandemq
