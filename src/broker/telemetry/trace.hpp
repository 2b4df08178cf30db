// Trace reports protocol events as they happen, for `tandemqctl trace`. Each watch selects a
// client, a topic filter or an address. Without a watch, a step pays one comparison. Owned by
// BrokerContext; core thread.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct TraceEvent {
  Instant at;
  std::string client_id;
  std::string address;
  std::string topic;  // Empty for packets without one.
  std::string text;   // For example "PUBLISH in qos=1 id=7 bytes=104".
};

class Trace {
 public:
  enum class Subject : std::uint8_t { client, topic, address };
  using Listener = std::function<void(const TraceEvent&)>;

  // Starts calling `listener` for every matching event, and returns the number to pass to stop().
  std::uint64_t start(Subject subject, std::string value, Listener listener);
  void stop(std::uint64_t watch);
  [[nodiscard]] bool active() const { return !watches_.empty(); }
  // Passes an event, with excerpts of its texts, to the listeners of all matching watches.
  void report(Instant at, std::string_view client_id, std::string_view address,
              std::string_view topic, std::string_view text) const;

 private:
  struct Watch {
    std::uint64_t number;
    Subject subject;
    std::string value;
    Listener listener;
  };
  std::vector<Watch> watches_;
  std::uint64_t next_number_ = 1;
};

}  // namespace tandemq
