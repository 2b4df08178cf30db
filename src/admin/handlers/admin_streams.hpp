// AdminStreams: the Runner's sink for admin commands. It hosts the in-process clients of
// `tandemqctl subscribe`, the running traces, and callbacks that wait for a commit. Owned by
// AdminService; core thread. Construct it before the core's loop runs.
#pragma once

#include "admin/handlers/stream_buffer.hpp"
#include "server/core/primary.hpp"
#include "server/core/runner.hpp"
#include "server/net/connection_slots.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class AdminStreams {
 public:
  explicit AdminStreams(Runner& runner);

  // Calls `done` when everything recorded so far is committed at `level`, by default the node's.
  // The callback waits at the Gate like any output. Call this inside a closure of Runner::post().
  void when_committed(Primary& primary, std::function<void()> done,
                      std::optional<CommitLevel> level = std::nullopt);

  // Connects an in-process client, subscribes it to `filters`, which must be valid, and returns its
  // id for end_subscription(). Its messages go to `buffer`.
  ConnectionId subscribe(Primary& primary, Instant now, const std::vector<std::string>& filters,
                         mqtt::QoS qos, std::shared_ptr<StreamBuffer> buffer);
  void end_subscription(Primary& primary, Instant now, ConnectionId id);

  // Starts a trace whose events go to `buffer`, and returns its id for end_trace().
  std::uint64_t start_trace(Primary& primary, Trace::Subject subject, const std::string& value,
                            std::shared_ptr<StreamBuffer> buffer);
  void end_trace(Primary& primary, std::uint64_t watch);
  // Ends the traces that match `subject` and `value`, where given, and returns their number.
  std::size_t end_traces(Primary& primary, std::optional<Trace::Subject> subject,
                         const std::optional<std::string>& value);

 private:
  struct RunningTrace {
    std::uint64_t watch;
    Trace::Subject subject;
    std::string value;
    std::shared_ptr<StreamBuffer> buffer;
  };

  void execute(const Outputs& outputs);
  void execute(ConnectionId id, StreamBuffer& buffer, const Output& output, const Outputs& outputs);
  void on_packet(StreamBuffer& buffer, const mqtt::Packet& packet);
  void close(ConnectionId id);
  [[nodiscard]] std::string free_client_id(const State& state);

  Runner& runner_;
  ConnectionSlots slots_;
  std::uint64_t last_client_ = 0;  // The number in the last generated client id.
  std::map<ConnectionId, std::shared_ptr<StreamBuffer>> subscribers_;
  std::map<ConnectionId, std::function<void()>> receipts_;
  std::vector<RunningTrace> traces_;
};

}  // namespace tandemq
