// Bridges runs this node's links to other sites while the node serves clients. The links have their
// own thread, which starts with the first bridge. Owned by MqttServer; core thread, except where a
// method says otherwise.
#pragma once

#include "base/os/worker_thread.hpp"
#include "bridge/bridge_link.hpp"
#include "broker/bridging/demand.hpp"
#include "broker/step.hpp"
#include "server/core/clock.hpp"
#include "server/core/log.hpp"
#include "server/core/runner.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/steady_timer.hpp>

namespace tandemq {

// Pauses all bridges and returns their names. Call it for data restored from a backup: the original
// broker may still be connected to the other sites, with the same client ids.
std::vector<std::string> pause_bridges(Step& step, const std::string& cluster);

class Bridges {
 public:
  // Creates the object without links. `open_here` returns a socket that connects a link to this
  // broker.
  Bridges(Runner& runner, const Clock& clock, std::shared_ptr<Logger> log,
          std::uint32_t packet_size_max, std::function<Result<int>()> open_here);
  ~Bridges();

  // Starts new bridges, restarts changed ones, and stops those that are no longer in force.
  void apply(const State& state, const std::string& cluster);
  // Sets limits.max_packet_size. If it differs, the links reconnect to announce it.
  void set_packet_size_max(std::uint32_t bytes);
  // Tells a link that an operator has paused or resumed its bridge. Any thread.
  void on_pause_changed(const std::string& name);
  // Stops all links without waiting. The destructor waits for them, for at most a second.
  void stop();

  // Returns the status of each link. Fails if their thread does not respond in a second. Any
  // thread.
  [[nodiscard]] Result<std::vector<BridgeStatus>> status();

 private:
  using Links = std::vector<std::unique_ptr<BridgeLink>>;

  void update_links(std::vector<BridgeSettings> settings);
  void retire(std::unique_ptr<BridgeLink> link);
  void watch_demand();  // Restarts the scans for subscribers' demand after the links have changed.
  void scan(std::uint64_t number, DemandCursor cursor);
  void want(const std::vector<std::string>& filters, bool ends_scan);
  void watch();  // Reports bridges without a connection, and refused messages, as problems.
  void report_orphans(const State& state) const;

  Runner& runner_;
  BridgeCallbacks callbacks_;
  WorkerThread worker_;
  asio::steady_timer watch_timer_{worker_.io()};
  asio::steady_timer scan_timer_{worker_.io()};
  // The number of the current series of scans. Scans of older series stop.
  std::uint64_t scans_ = 0;
  Links links_;                       // The active links; only the worker thread uses them.
  Links stopping_;                    // The links that are disconnecting; worker thread only.
  std::atomic<bool> running_{false};  // Whether the worker thread serves links.
};

}  // namespace tandemq
