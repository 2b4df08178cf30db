// Bridges: the links of this node to other sites, on a thread of their own. A node has them while
// it serves clients. Without bridges there is no thread.
// Owned by MqttServer; core thread, but for status().
#pragma once

#include "bridge/bridge_link.hpp"
#include "broker/bridging/demand.hpp"
#include "broker/step.hpp"
#include "core/clock.hpp"
#include "core/log.hpp"
#include "core/runner.hpp"
#include "os/worker_thread.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/steady_timer.hpp>

namespace tandemq {

// Of data that come from a backup: the broker that they are a copy of may still be connected, and
// both have the same client id. Returns their names.
std::vector<std::string> pause_bridges(Step& step, const std::string& cluster);

class Bridges {
 public:
  // `open_here`: see BridgeCallbacks.
  Bridges(Runner& runner, const Clock& clock, std::shared_ptr<spdlog::logger> log,
          std::uint32_t packet_size_max, std::function<Result<int>()> open_here);
  ~Bridges();

  // Starts new bridges, and restarts changed ones; stops the others.
  void apply(const State& state, const std::string& cluster);
  // Sets limits.max_packet_size. If it differs, the links reconnect to announce it.
  void set_packet_size_max(std::uint32_t bytes);
  // An operator has paused or resumed it. Any thread.
  void on_pause_changed(const std::string& name);
  // Ends all of them and does not wait: the destructor does, a second at most.
  void stop();

  // Any thread. An error: the thread of the bridges has not answered within a second.
  [[nodiscard]] Result<std::vector<BridgeStatus>> status();

 private:
  using Links = std::vector<std::unique_ptr<BridgeLink>>;

  void update_links(std::vector<BridgeSettings> settings);
  void retire(std::unique_ptr<BridgeLink> link);
  void watch_demand();  // The links have changed.
  void scan(std::uint64_t number, DemandCursor cursor);
  void want(const std::vector<std::string>& filters, bool ends_scan);
  void watch();  // Reports bridges without a connection, and refused messages, as problems.
  void report_orphans(const State& state) const;

  Runner& runner_;
  BridgeCallbacks callbacks_;
  WorkerThread worker_;
  asio::steady_timer watch_timer_{worker_.io()};
  asio::steady_timer scan_timer_{worker_.io()};
  std::uint64_t scans_ = 0;           // The number of the series of scans that goes on. Others end.
  Links links_;                       // The thread's own.
  Links stopping_;                    // The same; they say goodbye.
  std::atomic<bool> running_{false};  // The thread does.
};

}  // namespace tandemq
