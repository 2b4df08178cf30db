// $SYS: what the broker publishes about itself, QoS 0, never in the log. Names, units and formats
// are those of Mosquitto, so that its dashboards work. sys_topics() is the table of all;
// docs/METRICS.md is made from it.
#pragma once

#include "base/time.hpp"
#include "topic/subscription.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

class Step;
struct BrokerContext;
struct Connection;

// Of all clients since the start.
struct Traffic {
  std::uint64_t bytes_received = 0;
  std::uint64_t bytes_sent = 0;
  std::uint64_t packets_sent = 0;
};

// What the next publication is compared with. Part of Telemetry; core thread.
struct SysState {
  static constexpr std::array kMinutes = {1, 5, 15};
  struct Load {
    std::uint64_t before = 0;
    std::array<double, kMinutes.size()> per_minute{};
  };

  std::function<Traffic()> traffic = [] { return Traffic{}; };
  std::vector<std::pair<std::string, std::string>> published;  // Topics and values.
  std::vector<Load> loads;                                     // In the order of sys_topics().
  Instant loads_at;                                            // Zero: never.
  std::uint32_t clients_max = 0;  // Connected at the same time, as seen at each publication.
};

struct SysTopic {
  enum class Form : std::uint8_t {
    number,
    text,
    per_minute,  // The average by minute, under NAME/1min, NAME/5min and NAME/15min.
  };
  std::string_view name;  // Behind "$SYS/broker/".
  std::string_view meaning;
  std::string_view metric;  // Of Prometheus, with the same source; empty: none.
  Form form = Form::number;
  std::uint64_t (*count)(const BrokerContext&) = nullptr;  // Null: a text.
};

std::span<const SysTopic> sys_topics();

// Publishes the values that have changed, and sets the timer for the next time.
void publish_sys(Step& step);
// Sets the next time, unless mqtt.sys_interval_s is 0.
void schedule_sys(Step& step);
// The current values, for a new subscriber.
void send_sys(Step& step, Connection& connection, std::string_view filter,
              const Subscription& subscription);

}  // namespace tandemq
